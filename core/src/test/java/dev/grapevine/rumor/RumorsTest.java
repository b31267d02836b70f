package dev.grapevine.rumor;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Address;
import dev.grapevine.core.GossipMode;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.protocol.Protocol.Effect;
import dev.grapevine.protocol.Protocol.Input;
import dev.grapevine.rumor.RumorMessage.Payloads;
import dev.grapevine.rumor.RumorMessage.Payload;
import dev.grapevine.rumor.RumorMessage.Digest;
import dev.grapevine.rumor.RumorMessage.SourceRanges;
import dev.grapevine.rumor.RumorMessage.Range;
import dev.grapevine.rumor.RumorMessage.Request;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

class RumorsTest {
    private static final long HOUR = 3_600_000_000_000L;
    private static final long SOURCE = 77;

    static LongStream seeds() {
        Long one = Long.getLong("grapevine.seed");
        return one == null ? LongStream.range(1, 21) : LongStream.of(one);
    }

    // ---- one node, one input, the exact effects

    private final RumorNet three = new RumorNet(3, RumorNet.quiet(), 7);
    private final Address b = three.net.address(1);
    private final Address c = three.net.address(2);

    private List<Effect<RumorMessage>> handle(Input<RumorMessage, PublishRumor> input) {
        List<Effect<RumorMessage>> effects = new ArrayList<>();
        three.net.node(0).handle(input, three.net.moment(0), effects);
        return effects;
    }

    private List<Effect<RumorMessage>> receive(Address from, RumorMessage message) {
        return handle(new Input.Received<>(from, message));
    }

    private static Payload copy(long sequence, long ageMillis, int bytes) {
        return new Payload(SOURCE, sequence, ageMillis, 5, "x", new byte[bytes]);
    }

    private static List<SourceRanges> lines(long first, long last) {
        return List.of(new SourceRanges(SOURCE, List.of(new Range(first, last))));
    }

    private static Digest digest(boolean asks, boolean offers, boolean complete, List<SourceRanges> lines) {
        return new Digest(asks, offers, complete, Long.MIN_VALUE, Long.MAX_VALUE, lines);
    }

    private static Effect<RumorMessage> send(Address to, RumorMessage message) {
        return new Effect.Send<>(to, message);
    }

    @Test
    void aRumorIsPublishedOnceWithItsSenderItsHopsAndTheTime() {
        three.net.run(42);
        Payload copy = copy(1, 0, 3);
        assertThat(receive(b, new Payloads(List.of(copy))))
                .containsExactly(new Effect.Publish<>(new Rumor("25#1", copy.payload(), "x", b, 6, 42)));
        assertThat(receive(c, new Payloads(List.of(copy)))).isEmpty();
        assertThat(three.net.node(0).metrics()).isEqualTo(new RumorProtocol.Metrics(2, 1));
    }

    @Test
    void anOfferedRumorIsRequestedOnceAndAgainIfItDoesNotArrive() {
        receive(b, new Payloads(List.of(copy(3, 0, 3))));
        RumorMessage wanted = new Request(List.of(new SourceRanges(SOURCE, List.of(new Range(1, 2), new Range(4, 5)))));
        assertThat(receive(b, digest(false, true, false, lines(1, 5)))).containsExactly(send(b, wanted));
        assertThat(receive(c, digest(false, true, false, lines(1, 5)))).isEmpty();
        assertThat(receive(c, digest(false, true, false, lines(3, 3)))).isEmpty();
        three.periods(2);
        assertThat(receive(c, digest(false, true, false, lines(1, 5)))).containsExactly(send(c, wanted));
    }

    @Test
    void aRequestIsAnsweredWithTheStoredRumorsAndTheirAge() {
        receive(b, new Payloads(List.of(copy(1, 1_000, 3), copy(2, 1_000, 3))));
        three.net.run(5_000_000_000L);
        Effect<RumorMessage> answer = receive(c, new Request(lines(2, 900))).getFirst();
        assertThat(answer)
                .isInstanceOfSatisfying(
                        Effect.Send.class,
                        send -> assertThat(send.message())
                                .isInstanceOfSatisfying(
                                        Payloads.class,
                                        copies -> assertThat(copies.payloads())
                                                .singleElement()
                                                .satisfies(copy -> {
                                                    assertThat(copy.sequence()).isEqualTo(2);
                                                    assertThat(copy.ageMillis()).isEqualTo(6_000);
                                                    assertThat(copy.hops()).isEqualTo(6);
                                                })));
        assertThat(receive(c, new Request(lines(3, 900)))).isEmpty();
    }

    @Test
    void aRequesterIsOfferedFreshRumorsOrAllThatItRequests() {
        receive(b, new Payloads(List.of(copy(1, 0, 3), copy(2, 0, 3))));
        assertThat(receive(c, digest(true, false, false, List.of())))
                .containsExactly(send(c, digest(false, true, false, lines(1, 2))));
        assertThat(receive(c, digest(true, false, false, lines(1, 1))))
                .containsExactly(send(c, digest(false, true, false, lines(2, 2))));
        assertThat(receive(c, digest(true, false, false, lines(1, 2)))).isEmpty();
        assertThat(receive(c, new Digest(true, false, true, SOURCE + 1, Long.MAX_VALUE, List.of())))
                .isEmpty();
        three.periods(100);
        assertThat(receive(c, digest(true, false, false, List.of()))).isEmpty();
        assertThat(receive(c, digest(true, false, true, List.of())))
                .containsExactly(send(c, digest(false, true, false, lines(1, 2))));
    }

    @Test
    void aLargeRumorGoesByStreamAndATooLargeOneIsRefusedWithTheLimit() {
        receive(b, new Payloads(List.of(copy(1, 0, 5_000))));
        assertThat(receive(c, new Request(lines(1, 1))))
                .singleElement()
                .isInstanceOfSatisfying(
                        Effect.Send.class, send -> assertThat(send.byStream()).isTrue());
        assertThat(three.net.ask(0, new PublishRumor(new byte[(1 << 20) + 1])).refusal())
                .isEqualTo("a rumor of 1048577 bytes is refused: the limit is 1048576 bytes");
    }

    @Test
    void aNodeInANewGenerationIsANewSource() {
        Object before = three.net.ask(0, new PublishRumor(new byte[1])).result();
        Member self = three.net.moment(0).self();
        handle(new Input.MembershipChanged<>(new MembershipEvent.SelfChanged(self, self)));
        Object after = three.net.ask(0, new PublishRumor(new byte[1])).result();
        assertThat(after.toString()).endsWith("#1").isNotEqualTo(before);
    }

    @Test
    void aFullNodeRefusesRumorsUntilItsOldestHaveSpread() {
        PublishRumor large = new PublishRumor(new byte[1 << 20]);
        for (int i = 0; i < 63; i++) three.net.ask(0, large).result();
        assertThat(three.net.ask(0, large).refusal()).contains("are still spreading");
        three.periods(200);
        three.net.ask(0, large).result();
        three.periods(200);
        assertThat(three.receivedTwice).isEmpty();
        assertThat(three.deliveries).isEqualTo(2 * 64);
    }

    @Test
    void differentDigestsCauseFullComparisonsAndUselessOnesBecomeRare() {
        receive(b, new Payloads(List.of(copy(1, 0, 3))));
        int compared = 0;
        for (int period = 0; period < 1024; period++) {
            three.periods(1);
            List<Effect<RumorMessage>> effects = handle(new Input.DigestMismatch<>(c));
            if (!effects.isEmpty()) assertThat(effects).containsExactly(send(c, digest(true, true, true, lines(1, 1))));
            compared += effects.size();
        }
        assertThat(compared).isBetween(16, 24);
    }

    @Test
    void manySourcesAreComparedInDatagramsThatCoverThemAll() {
        for (int source = 1; source <= 500; source++)
            receive(b, new Payloads(List.of(new Payload(source * 1_000_003L, 1, 0, 0, "x", new byte[1]))));
        three.periods(100);
        long low = Long.MIN_VALUE;
        int lines = 0;
        for (Effect<RumorMessage> effect : handle(new Input.DigestMismatch<>(b))) {
            Digest digest = (Digest) ((Effect.Send<RumorMessage>) effect).message();
            assertThat(digest.sizeBytes())
                    .isLessThanOrEqualTo(three.net.moment(0).maxDatagramBytes());
            assertThat(digest.low()).isEqualTo(low);
            low = digest.high() + 1;
            lines += digest.sources().size();
        }
        assertThat(low).isEqualTo(Long.MIN_VALUE); // one more than the largest
        assertThat(lines).isEqualTo(500);
    }

    // ---- many nodes

    @ParameterizedTest(name = "-Dgrapevine.seed={0}")
    @MethodSource("seeds")
    void aQuietClusterReceivesEveryRumorOnceAndFallsSilent(long seed) {
        RumorNet cluster = new RumorNet(100, RumorNet.quiet(), seed);
        cluster.net.loss(0.1);
        for (int i = 0; i < 5; i++) cluster.gossip(i * 7, 200);
        cluster.periods(200);
        long messages = cluster.net.messages();
        cluster.periods(200);
        assertThat(cluster.net.messages()).isEqualTo(messages);
        assertThat(cluster.receivedTwice).isEmpty();
        assertThat(cluster.deliveries).isEqualTo(5 * 99);
        // Everything was requested once, except after a lost request or answer.
        assertThat(cluster.payloads / (5.0 * 99)).isBetween(1.0, 1.25);
    }

    @ParameterizedTest
    @EnumSource
    void aPayloadMovesOncePerDeliveryWithoutLoss(GossipMode direction) {
        RumorNet cluster = new RumorNet(200, RumorNet.settings(direction, 3, true), 5);
        for (int i = 0; i < 10; i++) {
            cluster.gossip(i, 1000);
            cluster.periods(3);
        }
        cluster.periods(100);
        assertThat(cluster.deliveries).isEqualTo(10 * 199);
        assertThat(cluster.payloads).isEqualTo(10 * 199);
    }

    @Test
    void missedRumorsArriveAfterAnAbsenceOrAPartition() {
        RumorNet cluster = new RumorNet(30, RumorNet.quiet(), 3);
        cluster.net.partition(0, 0, 1);
        for (int i = 0; i < 300; i++) {
            cluster.gossip(i % 30, 100);
            if (i % 10 == 0) cluster.periods(1);
        }
        cluster.net.run(10 * HOUR);
        assertThat(cluster.deliveries).isEqualTo(200 * 19 + 100 * 9);
        cluster.net.heal();
        cluster.net.run(60_000_000_000L);
        assertThat(cluster.deliveries).isEqualTo(300 * 29);
        assertThat(cluster.receivedTwice).isEmpty();
    }

    /**
     * Rumors flow for days while nodes join, restart and sleep. Each process of a node receives each rumor at most
     * once.
     */
    @Test
    void noRumorIsDeliveredTwice() {
        RumorNet cluster = new RumorNet(5, RumorNet.quiet(), 11);
        for (int i = 0; i < 30_000; i++) {
            cluster.gossip(i % 2, 20);
            if (i % 25 == 0) cluster.periods(1);
            if (i == 15_000) cluster.net.add();
        }
        cluster.periods(300);
        assertThat(cluster.deliveries).isEqualTo(30_000L * 5); // the new node receives all rumors of the day too
        long before = cluster.deliveries;
        cluster.net.sleep(4, 72 * HOUR);
        for (int hour = 0; hour < 100; hour++) {
            cluster.net.run(HOUR);
            if (hour == 30) cluster.net.restart(3); // the rumors have expired meanwhile: it receives none
        }
        assertThat(cluster.deliveries).isEqualTo(before);
        for (int node = 0; node < 6; node++) cluster.gossip(node, 20);
        cluster.periods(300);
        assertThat(cluster.deliveries).isEqualTo(before + 6 * 5);
        assertThat(cluster.receivedTwice).isEmpty();
        for (int node = 0; node < 6; node++)
            assertThat(cluster.net.node(node).digest(0))
                    .isEqualTo(cluster.net.node(0).digest(0));
    }

    @Test
    void nodesAgreeWhichRumorsAreAliveThoughWallClocksJump() {
        RumorNet cluster = new RumorNet(5, RumorNet.quiet(), 3);
        for (int i = 0; i < 60; i++) {
            cluster.gossip(i % 5, 30);
            cluster.periods(50);
        }
        cluster.net.drift(0, 100_000_000); // more than a day
        cluster.net.drift(1, 50_000_000);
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
