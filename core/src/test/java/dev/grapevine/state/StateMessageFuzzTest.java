package dev.grapevine.state;

import com.code_intelligence.jazzer.junit.FuzzTest;
import dev.grapevine.wire.MalformedPacketException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Fuzzes the state codec: an input is either rejected as malformed or is a message that can be forwarded. Its entries
 * must also survive {@link PackedEntry}, which validates nothing and so relies on the codec.
 */
@Tag("slow")
class StateMessageFuzzTest {
    static Stream<Arguments> seeds() {
        return StateMessageTest.messages().stream().map(sample -> Arguments.of(encode(sample)));
    }

    @MethodSource("seeds")
    @FuzzTest(maxDuration = "1m")
    void decodeRejectsOrRoundTrips(byte[] input) {
        StateMessage message;
        try {
            message = StateMessage.decode(ByteBuffer.wrap(input));
        } catch (MalformedPacketException expected) {
            return;
        }
        // Not compared with the input, because some messages have more than one encoding.
        byte[] encoded = encode(message);
        if (!Arrays.equals(encoded, encode(StateMessage.decode(ByteBuffer.wrap(encoded)))))
            throw new AssertionError("re-encoded differently: " + message);
        for (KeyedEntry keyed : entries(message)) pack(keyed.key(), keyed.entry());
    }

    private static List<KeyedEntry> entries(StateMessage message) {
        return switch (message) {
            case StateMessage.Entries entries -> entries.items();

            case StateMessage.Delta delta ->
                delta.segments().stream()
                        .flatMap(segment -> segment.items().stream())
                        .filter(item -> item.entry() != null)
                        .map(item -> new KeyedEntry(item.key(), item.requireEntry()))
                        .toList();
            default -> List.of();
        };
    }

    private static void pack(StateKey key, Entry entry) {
        if (!PackedEntry.canPack(key, entry)) return;
        byte[] packed = PackedEntry.pack(key.name(), entry);
        if (!PackedEntry.name(packed).equals(key.name())) throw new AssertionError("packing changed the key " + key);
        if (!PackedEntry.entry(packed, key.owner()).equals(entry)) throw new AssertionError("packing changed " + entry);
        if ((PackedEntry.latestValue(packed) != null) != entry.hasValue())
            throw new AssertionError("wrong latest value of " + entry);
    }

    private static byte[] encode(StateMessage message) {
        return StateMessage.Encoded.of(message).bytes();
    }
}
