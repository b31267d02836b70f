package dev.grapevine.topic;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Topics with up to 1,000 members, in virtual time. */
@Tag("nightly")
class LargeTopicClusterTest {
    private static final int SIZE = 1_000;

    /** A flood over five random links for each member needs 6.5 hops at this size. */
    private static final double MAX_LAST_HOP = 6.5 + 1;

    private final TopicChecks checks = new TopicChecks(3);

    @ParameterizedTest(name = "{0} publishers")
    @ValueSource(ints = {1, 10})
    void aMessageCostsOnePayloadPerDeliveryAndHardlyMoreHopsThanAFlood(int publishers) {
        checks.assertCost(SIZE, publishers, 6, MAX_LAST_HOP);
    }

    @ParameterizedTest(name = "{0} % stop at once")
    @ValueSource(ints = {50, 95})
    void survivorsOfACrashReceiveAllMessages(int percent) {
        checks.assertSurvivorsReceive(SIZE, percent);
    }

    @Test
    void aPartitionIsRepairedWithinTenSeconds() {
        checks.assertPartitionIsRepaired(100);
    }

    @Test
    void aStormOfMessagesArrivesInOrderAndOnce() {
        checks.assertStormArrivesOnceAndInOrder(20, 5, 3_000);
    }
}
