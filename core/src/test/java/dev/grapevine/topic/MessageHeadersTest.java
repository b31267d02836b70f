package dev.grapevine.topic;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.wire.Headers;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class MessageHeadersTest {
    private static final byte[] HEADERS = Headers.encode(Map.of("k", "v"));
    private static final Runs WITH = runs(HEADERS);
    private static final Runs WITHOUT = runs(Headers.NONE);
    static final TopicMessage SAMPLE = payload(WITH);

    private static Runs runs(byte[] headers) {
        Messages.Builder messages = new Messages.Builder(new byte[1], new byte[0]);
        messages.setHeaders(headers);
        messages.add(new byte[2]);
        messages.add(new byte[3]);
        messages.setHeaders(headers);
        return Runs.of(List.of(
                new Run("a", 1, messages.build()),
                new Run("b", 1, Messages.of(new byte[1])),
                new Run("c", 1, messages.build())));
    }

    private static TopicMessage payload(Runs runs) {
        return new TopicMessage.Payload(
                7, null, 0, 0, false, new Batch(new Position(1, 7, 500, TopicSummary.ALL), runs));
    }

    private static Runs only(Runs runs, String topic) {
        return runs.filter(bucket -> bucket == TopicFilter.bucket(topic));
    }

    private static byte[] encode(Runs runs) {
        return TopicMessageFuzzTest.encode(payload(runs));
    }

    private static Runs forwarded(Runs runs) {
        return ((TopicMessage.Payload) TopicMessage.decode(ByteBuffer.wrap(encode(runs))))
                .batch()
                .runs();
    }

    @Test
    void theyFollowEverythingThatAVersionWithoutThemReads() {
        assertThat(encode(WITH)).startsWith(encode(WITHOUT));
        assertThat(encode(only(WITH, "c"))).startsWith(encode(only(WITHOUT, "c")));
    }

    @Test
    void filteredCopiesWeighTheSameAndMergeIntoTheWhole() {
        Runs merged = forwarded(only(WITH, "b"));
        assertThat(merged.tables()).isEmpty();
        for (String topic : List.of("c", "a")) merged = merged.merge(forwarded(only(WITH, topic)));
        assertThat(merged).isEqualTo(WITH);
        assertThat(merged.fullBytes()).isEqualTo(WITH.fullBytes()).isEqualTo(WITH.presentBytes());
    }

    @Test
    void mergingWithACopyThatHasLostThemKeepsTheMessagesAndTheWeight() {
        assertThat(forwarded(only(WITH, "a").merge(WITHOUT))).isEqualTo(WITHOUT);
        assertThat(only(WITH, "a").merge(WITHOUT).fullBytes()).isEqualTo(WITH.fullBytes());
        assertThat(forwarded(only(WITHOUT, "a").merge(WITH))).isEqualTo(WITHOUT);
    }

    @Test
    void anyChangedByteIsRejectedOrCanBeRead() {
        for (int index = encode(WITHOUT).length; index < encode(WITH).length; index++)
            for (int value = 0; value < 256; value++) {
                byte[] bytes = encode(WITH);
                bytes[index] = (byte) value;
                new TopicMessageFuzzTest().decodeRejectsOrRoundTrips(bytes);
            }
    }
}
