package dev.grapevine.rumor;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Address;
import dev.grapevine.core.GossipMode;
import dev.grapevine.core.TestRuns;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.protocol.Protocol.Effect;
import dev.grapevine.protocol.Protocol.Input;
import dev.grapevine.protocol.SequenceRange;
import dev.grapevine.rumor.RumorMessage.Digest;
import dev.grapevine.rumor.RumorMessage.Payload;
import dev.grapevine.rumor.RumorMessage.Payloads;
import dev.grapevine.rumor.RumorMessage.Range;
import dev.grapevine.rumor.RumorMessage.Request;
import dev.grapevine.rumor.RumorMessage.SourceRanges;
import dev.grapevine.wire.Encodable;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

class RumorProtocolTest {
    private static final long HOUR = 3_600_000_000_000L;
    private static final long SOURCE = 77;

    static LongStream seeds() {
        return TestRuns.seeds(10, 200);
    }

    // ---- single node: the exact effects of one input

    private final RumorNet threeNodes = new RumorNet(3, RumorNet.quietWhenIdle(), 7);
    private final Address peerB = threeNodes.net.address(1);
    private final Address peerC = threeNodes.net.address(2);

    private List<Effect<RumorMessage>> handle(Input<RumorMessage, PublishRumor> input) {
        List<Effect<RumorMessage>> effects = new ArrayList<>();
        threeNodes.net.node(0).handle(input, threeNodes.net.context(0), effects);
        return effects;
    }

    private List<Effect<RumorMessage>> receive(Address from, RumorMessage message) {
        return handle(new Input.Received<>(from, message));
    }

    private static Payload payload(long sequence, long ageMillis, int bytes) {
        return new Payload(SOURCE, sequence, ageMillis, 5, "x", new byte[bytes]);
    }

    private static List<SourceRanges> ranges(long first, long last) {
        return List.of(new SourceRanges(SOURCE, List.of(new Range(first, last))));
    }

    private static Digest digest(boolean pull, boolean push, boolean complete, List<SourceRanges> sources) {
        return new Digest(pull, push, complete, Long.MIN_VALUE, Long.MAX_VALUE, sources);
    }

    private static Effect<RumorMessage> send(Address to, RumorMessage message) {
        return new Effect.Send<>(to, message);
    }

    @Test
    void aRumorIsPublishedOnceWithItsSenderItsHopsAndTheTime() {
        threeNodes.net.run(42);
        Payload payload = payload(1, 0, 3);
        assertThat(receive(peerB, new Payloads(List.of(payload))))
                .containsExactly(new Effect.Publish<>(new Rumor("25#1", payload.payload(), "x", peerB, 6, 42)));
        assertThat(receive(peerC, new Payloads(List.of(payload)))).isEmpty();
        assertThat(threeNodes.net.node(0).metrics()).isEqualTo(new RumorProtocol.Metrics(2, 1));
    }

    /** Otherwise every probe would be a pull, and push would seem as fast as push-pull. */
    @Test
    void withContinuousGossipOnlyTheRoundsCarryARumorAndItNeverGoesCold() {
        RumorNet pushing = new RumorNet(2, RumorNet.settings(GossipMode.PUSH, 1, true), 7);
        pushing.publish(0, 3);
        pushing.net.inject(1, new Input.DigestMismatch<>(pushing.net.address(0)));
        pushing.net.inject(0, new Input.DigestMismatch<>(pushing.net.address(1)));
        pushing.net.run(RumorNet.INTERVAL / 20);
        assertThat(pushing.deliveries).isZero();

        pushing.net.partition(0, 1);
        pushing.runRounds(100);
        pushing.net.heal();
        pushing.runRounds(2);
        assertThat(pushing.deliveries).isOne();
    }

    @Test
    void anOfferedRumorIsRequestedOnceAndAgainIfItDoesNotArrive() {
        receive(peerB, new Payloads(List.of(payload(3, 0, 3))));
        RumorMessage request =
                new Request(List.of(new SourceRanges(SOURCE, List.of(new Range(1, 2), new Range(4, 5)))));
        assertThat(receive(peerB, digest(false, true, false, ranges(1, 5)))).containsExactly(send(peerB, request));
        assertThat(receive(peerC, digest(false, true, false, ranges(1, 5)))).isEmpty();
        assertThat(receive(peerC, digest(false, true, false, ranges(3, 3)))).isEmpty();
        threeNodes.runRounds(2);
        assertThat(receive(peerC, digest(false, true, false, ranges(1, 5)))).containsExactly(send(peerC, request));
    }

    @Test
    void aRequestReturnsTheStoredRumorsWithTheirAge() {
        receive(peerB, new Payloads(List.of(payload(1, 1_000, 3), payload(2, 1_000, 3))));
        threeNodes.net.run(5_000_000_000L);
        Effect<RumorMessage> response =
                receive(peerC, new Request(ranges(2, 900))).getFirst();
        assertThat(response)
                .isInstanceOfSatisfying(
                        Effect.Send.class,
                        send -> assertThat(send.message())
                                .isInstanceOfSatisfying(
                                        Payloads.class,
                                        batch -> assertThat(batch.payloads())
                                                .singleElement()
                                                .satisfies(payload -> {
                                                    assertThat(payload.sequence())
                                                            .isEqualTo(2);
                                                    assertThat(payload.ageMillis())
                                                            .isEqualTo(6_000);
                                                    assertThat(payload.hops()).isEqualTo(6);
                                                })));
        assertThat(receive(peerC, new Request(ranges(3, 900)))).isEmpty();
    }

    @Test
    void aPullIsOfferedRecentRumorsAndACompleteDigestAllRumors() {
        receive(peerB, new Payloads(List.of(payload(1, 0, 3), payload(2, 0, 3))));
        assertThat(receive(peerC, digest(true, false, false, List.of())))
                .containsExactly(send(peerC, digest(false, true, false, ranges(1, 2))));
        assertThat(receive(peerC, digest(true, false, false, ranges(1, 1))))
                .containsExactly(send(peerC, digest(false, true, false, ranges(2, 2))));
        assertThat(receive(peerC, digest(true, false, false, ranges(1, 2)))).isEmpty();
        assertThat(receive(peerC, new Digest(true, false, true, SOURCE + 1, Long.MAX_VALUE, List.of())))
                .isEmpty();
        threeNodes.runRounds(100);
        assertThat(receive(peerC, digest(true, false, false, List.of()))).isEmpty();
        assertThat(receive(peerC, digest(true, false, true, List.of())))
                .containsExactly(send(peerC, digest(false, true, false, ranges(1, 2))));
    }

    @Test
    void aLargeRumorGoesInOneMessageAndATooLargeOneIsRejectedWithTheLimit() {
        receive(peerB, new Payloads(List.of(payload(1, 0, 5_000))));
        assertThat(receive(peerC, new Request(ranges(1, 1))))
                .singleElement()
                .isInstanceOfSatisfying(
                        Effect.Send.class,
                        send -> assertThat(((Encodable) send.message()).sizeBytes())
                                .isGreaterThan(5_000));
        assertThat(threeNodes
                        .net
                        .submit(0, new PublishRumor(new byte[(1 << 20) + 1]))
                        .rejection())
                .isEqualTo("rumor payload is 1048577 bytes, the limit is 1048576 bytes");
    }

    @Test
    void aNodeInANewGenerationIsANewSource() {
        Object before = threeNodes.net.submit(0, new PublishRumor(new byte[1])).result();
        Member self = threeNodes.net.context(0).self();
        handle(new Input.MembershipChanged<>(new MembershipEvent.SelfChanged(self, self)));
        Object after = threeNodes.net.submit(0, new PublishRumor(new byte[1])).result();
        assertThat(after.toString()).endsWith("#1").isNotEqualTo(before);
    }

    @Test
    void aFullBufferRejectsRumorsUntilTheOldestHaveSpread() {
        PublishRumor large = new PublishRumor(new byte[1 << 20]);
        for (int i = 0; i < 63; i++) threeNodes.net.submit(0, large).result();
        assertThat(threeNodes.net.submit(0, large).rejection()).contains("are still spreading");
        threeNodes.runRounds(200);
        threeNodes.net.submit(0, large).result();
        threeNodes.runRounds(200);
        assertThat(threeNodes.receivedTwice).isEmpty();
        assertThat(threeNodes.deliveries).isEqualTo(2 * 64);
    }

    @Test
    void aDigestMismatchTriggersFullComparisonsWithBackoff() {
        receive(peerB, new Payloads(List.of(payload(1, 0, 3))));
        int comparisons = 0;
        for (int period = 0; period < 1024; period++) {
            threeNodes.runRounds(1);
            List<Effect<RumorMessage>> effects = handle(new Input.DigestMismatch<>(peerC));
            if (!effects.isEmpty())
                assertThat(effects).containsExactly(send(peerC, digest(true, true, true, ranges(1, 1))));
            comparisons += effects.size();
        }
        assertThat(comparisons).isBetween(16, 24);
    }

    @Test
    void aLargeDigestIsSplitIntoDatagramsThatCoverAllSources() {
        for (int source = 1; source <= 500; source++)
            receive(peerB, new Payloads(List.of(new Payload(source * 1_000_003L, 1, 0, 0, "x", new byte[1]))));
        threeNodes.runRounds(100);
        long low = Long.MIN_VALUE;
        int sources = 0;
        for (Effect<RumorMessage> effect : handle(new Input.DigestMismatch<>(peerB))) {
            Digest digest = (Digest) ((Effect.Send<RumorMessage>) effect).message();
            assertThat(digest.sizeBytes())
                    .isLessThanOrEqualTo(threeNodes.net.context(0).maxDatagramBytes());
            assertThat(digest.low()).isEqualTo(low);
            low = digest.high() + 1;
            sources += digest.sources().size();
        }
        assertThat(low).isEqualTo(Long.MIN_VALUE); // Long.MAX_VALUE + 1, so the whole id space is covered
        assertThat(sources).isEqualTo(500);
    }

    /** A burst in which every other datagram is lost. The gaps once counted as received beyond a thousand. */
    @Test
    void everyGapIsFilledHoweverManyThereAre() {
        int rumors = 6_000;
        threeNodes.net.partition(0, 1, 1);
        for (int sequence = 1; sequence <= rumors; sequence++) {
            Payloads copy = new Payloads(List.of(payload(sequence, 0, 1)));
            threeNodes.net.inject(sequence % 2, new Input.Received<>(peerC, copy));
        }
        assertThat(threeNodes.net.node(1).heldUpTo(new SequenceRange(SOURCE, 1, rumors)))
                .isOne();
        threeNodes.net.heal();
        threeNodes.runRounds(100);
        assertThat(threeNodes.deliveries).isEqualTo(3 * rumors);
        assertThat(threeNodes.receivedTwice).isEmpty();
    }

    @Test
    void onlyTheLastThousandGapsBeforeTheStoredRumorsAreRemembered() {
        for (int gap = 1; gap <= 1_500; gap++)
            receive(peerB, new Payloads(List.of(payload(2L * gap - 1, RumorNet.DAY / 1_000_000 - 1, 1))));
        threeNodes.net.partition(0, 1, 1);
        threeNodes.runRounds(1); // they expire
        receive(peerB, new Payloads(List.of(payload(3_001, 0, 1))));

        assertThat(receive(peerB, new Payloads(List.of(payload(2 * 500, 0, 1)))))
                .isEmpty();
        assertThat(receive(peerB, new Payloads(List.of(payload(2 * 501, 0, 1)))))
                .hasSize(1);
    }

    // ---- many nodes

    @ParameterizedTest(name = "-Dgrapevine.seed={0}")
    @MethodSource("seeds")
    @Tag("slow")
    void everyRumorIsDeliveredOnceAndThenTrafficStops(long seed) {
        RumorNet cluster = new RumorNet(100, RumorNet.quietWhenIdle(), seed);
        cluster.net.network().loss(0.1);
        for (int i = 0; i < 5; i++) cluster.publish(i * 7, 200);
        cluster.runRounds(200);
        long messages = cluster.net.messages();
        cluster.runRounds(200);
        assertThat(cluster.net.messages()).isEqualTo(messages);
        assertThat(cluster.receivedTwice).isEmpty();
        assertThat(cluster.deliveries).isEqualTo(5 * 99);
        // Each payload was requested once, except after a lost request or response.
        assertThat(cluster.payloadsSent / (5.0 * 99)).isBetween(1.0, 1.25);
    }

    @ParameterizedTest
    @EnumSource
    @Tag("slow")
    void aPayloadIsSentOncePerDeliveryWithoutLoss(GossipMode mode) {
        RumorNet cluster = new RumorNet(200, RumorNet.settings(mode, 3, true), 5);
        for (int i = 0; i < 10; i++) {
            cluster.publish(i, 1000);
            cluster.runRounds(3);
        }
        cluster.runRounds(100);
        assertThat(cluster.deliveries).isEqualTo(10 * 199);
        assertThat(cluster.payloadsSent).isEqualTo(10 * 199);
    }

    @Test
    @Tag("slow")
    void missedRumorsArriveAfterAPartitionHeals() {
        RumorNet cluster = new RumorNet(30, RumorNet.quietWhenIdle(), 3);
        cluster.net.partition(0, 0, 1);
        for (int i = 0; i < 300; i++) {
            cluster.publish(i % 30, 100);
            if (i % 10 == 0) cluster.runRounds(1);
        }
        cluster.net.run(10 * HOUR);
        assertThat(cluster.deliveries).isEqualTo(200 * 19 + 100 * 9);
        cluster.net.heal();
        cluster.net.run(60_000_000_000L);
        assertThat(cluster.deliveries).isEqualTo(300 * 29);
        assertThat(cluster.receivedTwice).isEmpty();
    }

    /**
     * Rumors flow for days while nodes join, restart and are suspended. Each process receives each rumor at most once.
     */
    @Test
    @Tag("slow")
    void noRumorIsDeliveredTwice() {
        RumorNet cluster = new RumorNet(5, RumorNet.quietWhenIdle(), 11);
        int rumors = TestRuns.size(6_000, 30_000);
        for (int i = 0; i < rumors; i++) {
            cluster.publish(i % 2, 20);
            if (i % 25 == 0) cluster.runRounds(1);
            if (i == rumors / 2) cluster.net.add();
        }
        cluster.runRounds(300);
        assertThat(cluster.deliveries)
                .isEqualTo(rumors * 5L); // the new node also receives the earlier rumors, which are retained for a day
        long before = cluster.deliveries;
        cluster.net.suspend(4, 72 * HOUR);
        for (int hour = 0; hour < 100; hour++) {
            cluster.net.run(HOUR);
            if (hour == 30) cluster.net.restart(3); // the rumors have expired meanwhile: it receives none
        }
        assertThat(cluster.deliveries).isEqualTo(before);
        for (int node = 0; node < 6; node++) cluster.publish(node, 20);
        cluster.runRounds(300);
        assertThat(cluster.deliveries).isEqualTo(before + 6 * 5);
        assertThat(cluster.receivedTwice).isEmpty();
        for (int node = 0; node < 6; node++)
            assertThat(cluster.net.node(node).digest(0))
                    .isEqualTo(cluster.net.node(0).digest(0));
    }

    @Test
    @Tag("slow")
    void nodesAgreeOnRumorExpiryDespiteWallClockJumps() {
        RumorNet cluster = new RumorNet(5, RumorNet.quietWhenIdle(), 3);
        for (int i = 0; i < 60; i++) {
            cluster.publish(i % 5, 30);
            cluster.runRounds(50);
        }
        cluster.net.skewClock(0, 100_000_000); // more than a day
        cluster.net.skewClock(1, 50_000_000);
        cluster.net.restart(2);
        for (int hour = 0; hour < 26; hour++) {
            cluster.net.run(HOUR);
            for (int node = 0; node < 5; node++)
                assertThat(cluster.net.node(node).digest(0))
                        .as("node %s after %s hours", node, hour)
                        .isEqualTo(cluster.net.node(4).digest(0));
            if (hour < 23) assertThat(cluster.net.node(0).digest(0)).isNotZero();
        }
        assertThat(cluster.net.node(0).digest(0)).isZero();
        assertThat(cluster.receivedTwice).isEmpty();
    }
}
