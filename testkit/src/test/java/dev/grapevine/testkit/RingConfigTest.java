package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Grapevine;
import dev.grapevine.Ring;
import dev.grapevine.RingOptions;
import dev.grapevine.core.Effect;
import dev.grapevine.membership.Tags;
import dev.grapevine.ring.RingEvent;
import dev.grapevine.sim.Host;
import dev.grapevine.sim.Observer;
import dev.grapevine.sim.Simulation;
import dev.grapevine.swim.MemberCommand;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tag filters, weights and options that conflict, differ between members, or do not fit the cluster. */
class RingConfigTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final Duration RESTART_TIMEOUT = Duration.ofSeconds(15); // a new process waits out a lease

    @GrapevineTest(nodes = 1, seeds = 1)
    void aRingIsNeverOpenWithoutItsOptions(SimulatedCluster cluster) {
        Grapevine node = cluster.node(0);
        Ring plain = node.ring("plain");
        cluster.eventually("a lone node owns all", TIMEOUT, () -> plain.owns("a"));
        List<RingEvent.Changed> states = new ArrayList<>();
        cluster.simulation().onEvent(new Observer() {
            @Override
            public void performing(long atNanos, Host host, Effect effect) {
                if (effect instanceof Effect.Publish(RingEvent.Changed state)
                        && !state.ring().equals("plain")) states.add(state);
            }
        });

        node.ring("exclusive", RingOptions.exclusive(3));
        node.ring("tagged", RingOptions.DEFAULT.withTag("role", "worker"));
        cluster.runFor(TIMEOUT);

        assertThat(states).extracting(RingEvent.Changed::ring).contains("exclusive", "tagged");
        assertThat(states).allMatch(state -> state.owned().slots().isEmpty());
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void aRingOpensAgainOnlyWithEqualOptions(SimulatedCluster cluster) {
        Grapevine node = cluster.node(0);
        Ring ring = node.ring("r", RingOptions.exclusive(1).withTag("role", "worker"));

        assertThat(node.ring("r", RingOptions.exclusive(1).withTag("role", "worker")))
                .isSameAs(ring);
        assertThatThrownBy(() -> node.ring("r"))
                .hasMessage("cannot open ring r with RingOptions.DEFAULT: it is open with"
                        + " RingOptions.exclusive(1).withTag(\"role\", \"worker\")");
        for (RingOptions other :
                List.of(RingOptions.exclusive(1), RingOptions.exclusive(2).withTag("role", "worker")))
            assertThatThrownBy(() -> node.ring("r", other))
                    .hasMessageContainingAll(other + ":", ring.options().toString());

        assertThat(ring.size()).isEmpty();
        node.setTags(Map.of("role", "worker"));
        cluster.eventually("it is unharmed", TIMEOUT.multipliedBy(2), () -> ring.owns("a"));
        assertThat(ring.size()).hasValue(1);
    }

    @Test
    void optionsAreValidated() {
        assertThat(RingOptions.exclusive(16_383).expectedMembers()).hasValue(16_383);
        assertThat(RingOptions.DEFAULT.expectedMembers()).isEmpty();
        for (int expectedMembers : new int[] {0, 16_384})
            assertThatThrownBy(() -> RingOptions.exclusive(expectedMembers)).hasMessageContaining("expectedMembers");
        assertThatThrownBy(() -> RingOptions.DEFAULT.withTag("", "worker")).hasMessage("tag key must not be empty");
    }

    @Test
    void theTimesOfARingHaveRangesAndNeedAnExclusiveRing() {
        RingOptions exclusive = RingOptions.exclusive();
        for (Duration period : List.of(Duration.ZERO, Duration.ofHours(1)))
            assertThat(exclusive.withGracePeriod(period).gracePeriod()).isEqualTo(period);
        for (Duration period : List.of(Duration.ofNanos(-1), Duration.ofMillis(3_600_001), Duration.ofDays(1L << 40)))
            assertThatThrownBy(() -> exclusive.withGracePeriod(period)).hasMessageContaining("from 0 to 1 h");
        for (Duration time : List.of(Duration.ofMillis(999), Duration.ofMillis(300_001)))
            assertThatThrownBy(() -> exclusive.withLeaseTime(time)).hasMessageContaining("from 1 s to 5 min");
        assertThatThrownBy(() -> RingOptions.DEFAULT.withGracePeriod(Duration.ZERO))
                .hasMessageContaining("only an exclusive ring");
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void aRingWithoutASizeNeedsAnArbiter(SimulatedCluster cluster) {
        assertThatThrownBy(() -> cluster.node(1).ring("r", RingOptions.exclusive()))
                .hasMessageEndingWith("set an arbiter on the node's builder, or give the ring's size");
        assertThat(cluster.node(1).ring("r", RingOptions.exclusive(2)).isExclusive())
                .isTrue();
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void aNodeOpensAtMostSixtyFourRings(SimulatedCluster cluster) {
        for (Grapevine node : cluster.nodes()) {
            node.setTags(Map.of("long", "x".repeat(Tags.MAX_BYTES - 10)));
            for (int i = 0; i < 64; i++) node.ring("ring-" + i);
        }
        cluster.eventually(
                "both take part",
                TIMEOUT,
                () -> cluster.node(0).ring("ring-63").owners("a", 2).size() == 2);
        assertThatThrownBy(() -> cluster.node(0).ring("another")).hasMessageContaining("at most 64 rings");
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aMismatchBetweenMembersIsReported(SimulatedCluster cluster) {
        Ring first = cluster.node(0).ring("r", RingOptions.exclusive(3));
        Ring second = cluster.node(1).ring("r", RingOptions.exclusive(5));
        Ring third = cluster.node(2).ring("r");
        cluster.always(
                "nobody owns a key",
                TIMEOUT.multipliedBy(2),
                () -> !first.owns("a") && !second.owns("a") && !third.owns("a"));
        assertThat(first.configWarning())
                .contains(
                        "ring r is exclusive(3) here, but exclusive(5) at node-1: set the same number of expected members everywhere, or keys can get two owners in a partition");
        for (int i = 1; i < 3; i++) {
            cluster.restart(i);
            cluster.node(i).ring("r", RingOptions.exclusive(3));
        }
        cluster.eventually("it starts", RESTART_TIMEOUT, first::isStable);
        assertThat(first.configWarning()).isEmpty();
    }

    @GrapevineTest(nodes = 5, seeds = 2)
    @Tag("slow")
    void aRollingRestartRaisesTheExpectedSize(SimulatedCluster cluster) {
        OwnershipMonitor monitor = new OwnershipMonitor(cluster, 3);
        monitor.awaitOwners(TIMEOUT);
        monitor.expectMembers(5);
        for (int i = 0; i < 5; i++) {
            cluster.restart(i);
            monitor.runFor(RESTART_TIMEOUT);
        }
        monitor.runFor(TIMEOUT);
        cluster.crash(0);
        cluster.crash(1);
        monitor.awaitOwners(Duration.ofSeconds(6));
    }

    @GrapevineTest(nodes = 4, seeds = 2)
    void aMemberWithoutTheTagOnlyLooksUpOwners(SimulatedCluster cluster) {
        for (int i = 0; i < 3; i++) cluster.node(i).setTags(Map.of("role", "worker"));
        Deployment<Ring> rings =
                cluster.deploy(node -> node.ring("r", RingOptions.exclusive(3).withTag("role", "worker")));
        cluster.eventually("it starts", TIMEOUT, rings.on(cluster.node(0))::isStable);
        assertThat(rings.on(cluster.node(3)).owners("a", 4))
                .hasSize(3)
                .isEqualTo(rings.on(cluster.node(0)).owners("a", 4));
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void aRingIsStableOnlyWhileTheNodeTakesPart(SimulatedCluster cluster) {
        Grapevine node = cluster.node(0);
        List<Ring> rings = List.of(
                node.ring("plain", RingOptions.DEFAULT.withTag("role", "worker")),
                node.ring("exclusive", RingOptions.exclusive(1).withTag("role", "worker")));
        cluster.runFor(TIMEOUT);
        assertThat(rings).noneMatch(Ring::isStable);

        node.setTags(Map.of("role", "worker"));
        cluster.eventually("it takes part", TIMEOUT, () -> rings.stream().allMatch(Ring::isStable));
        node.setTags(Map.of());
        cluster.runFor(TIMEOUT);
        assertThat(rings).noneMatch(Ring::isStable);
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void anInvalidWeightIsRejected(SimulatedCluster cluster) {
        for (String text : List.of("2.5", "abc", "", "-1", "1001", "99999999999")) {
            String message = "tag weight must be an integer from 0 to 1000: \"" + text + "\"";
            assertThatThrownBy(() -> cluster.node(0).setTags(Map.of("weight", text)))
                    .hasMessage(message);
            assertThatThrownBy(() -> Grapevine.builder("a").tags(Map.of("weight", text)))
                    .hasMessageEndingWith(message);
        }
        cluster.node(0).setTags(Map.of("weight", "1000")).join();
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void aPeersInvalidWeightIsReported(SimulatedCluster cluster) {
        Simulation simulation = cluster.simulation();
        simulation.command(simulation.hosts().get(1), new MemberCommand.SetTags(Tags.of(Map.of("weight", "2.5"))));
        cluster.runFor(TIMEOUT);
        cluster.deploy(node -> node.ring("r"));
        cluster.runFor(TIMEOUT);
        assertThat(cluster.node(0).ring("r").configWarning())
                .contains(
                        "ring r gives node-1 the weight 1:" + " tag weight must be an integer from 0 to 1000: \"2.5\"");
    }
}
