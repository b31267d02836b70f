package dev.grapevine.topic;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Topics with up to 10,000 members, in virtual time. */
@Tag("long")
class LargeTopicClusterIT {
    private static final int SIZE = 10_000;

    /** A flood over five random links for each member needs 8.2 hops at this size. */
    private static final double MAX_LAST_HOP = 8.2 + 1;

    private final TopicChecks checks = new TopicChecks(Long.getLong("grapevine.seed", 1));

    @ParameterizedTest(name = "{0} publishers")
    @ValueSource(ints = {1, 10})
    void aMessageCostsOnePayloadPerDeliveryAndHardlyMoreHopsThanAFlood(int publishers) {
        checks.assertCost(SIZE, publishers, 20, MAX_LAST_HOP);
    }

    @ParameterizedTest(name = "{0} % stop at once")
    @ValueSource(ints = {10, 20, 30, 40, 50, 60, 70, 80, 90, 95})
    void survivorsOfACrashReceiveAllMessages(int percent) {
        checks.assertSurvivorsReceive(SIZE, percent);
    }

    @Test
    void aPartitionIsRepairedWithinTenSeconds() {
        checks.assertPartitionIsRepaired(200);
    }

    @Test
    void aStormOfMessagesArrivesInOrderAndOnce() {
        checks.assertStormArrivesOnceAndInOrder(50, 10, 10_000);
    }
}
