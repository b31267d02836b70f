package dev.grapevine.testkit;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.NodeHealth;
import dev.grapevine.NodeHealth.Kind;
import dev.grapevine.NodeHealth.Status;
import dev.grapevine.membership.Member;
import dev.grapevine.runtime.ExtensionHost;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

class NodeHealthTest {
    private static boolean allHealthy(SimulatedCluster cluster) {
        return cluster.up().stream().allMatch(node -> node.health().status() == Status.HEALTHY);
    }

    private static Duration maxStaleness(SimulatedCluster cluster) {
        return cluster.up().stream()
                .map(node -> node.health().staleness())
                .max(Duration::compareTo)
                .orElseThrow();
    }

    private static List<Long> bytesSent(SimulatedCluster cluster) {
        return cluster.up().stream()
                .map(node -> node.metrics().get("sent_bytes_staleness"))
                .toList();
    }

    @GrapevineTest(nodes = 5, seeds = 3)
    @Tag("slow")
    void anIdleClusterIsCurrentAtNoCost(SimulatedCluster cluster) {
        cluster.node(0).state().lwwMap("m", Codec.BYTES).put("k", new byte[50_000]);
        cluster.runFor(ofSeconds(10));
        List<Long> before = bytesSent(cluster);
        cluster.always(
                "current",
                ofSeconds(60),
                () -> allHealthy(cluster) && maxStaleness(cluster).toMillis() < 1_500);
        assertThat(bytesSent(cluster)).isEqualTo(before);
    }

    @GrapevineTest(nodes = 8, seeds = 2)
    @Tag("slow")
    void aBusyClusterIsCurrentAlthoughItsDigestsNeverMatch(SimulatedCluster cluster) {
        cluster.loss(0.02);
        for (int step = 0; step < 600; step++) {
            for (Grapevine node : cluster.nodes())
                node.state()
                        .lwwMap("m", Codec.BYTES)
                        .put("k" + cluster.random().nextInt(50), new byte[step % 50 == 0 ? 5_000 : 20]);
            cluster.runFor(ofMillis(50));
            assertThat(cluster.nodes())
                    .allSatisfy(node -> assertThat(node.health().isCurrent()).isTrue());
        }
    }

    @GrapevineTest(nodes = 5, seeds = 3)
    @Tag("slow")
    void restartsAndCrashesOfOthersAreNoLag(SimulatedCluster cluster) {
        for (int round = 0; round < 12; round++) {
            for (Grapevine node : cluster.up()) {
                node.state().nodeState(Codec.STRING).put("round", "r" + round);
                node.state().lwwMap("m", Codec.STRING).put("k", "r" + round);
            }
            int victim = 1 + round % 4;
            cluster.runFor(ofMillis(round));
            if (round % 3 == 0) cluster.node(victim).close();
            else cluster.crash(victim);
            cluster.always(
                    "current",
                    ofSeconds(round % 2 * 8),
                    () -> cluster.node(0).health().isCurrent());
            cluster.start(victim);
            cluster.always(
                    "current", ofSeconds(8), () -> cluster.node(0).health().isCurrent());
            assertThat(cluster.nodes())
                    .allSatisfy(node -> assertThat(node.health().reasons()).isEmpty());
        }
    }

    /** Two survivors confirm each other's state now and then, and take a minute to declare the others failed. */
    @GrapevineTest(nodes = 12, seeds = 3)
    void theSurvivorsOfAMassFailureSaySoWhileTheyListDeadNodesAsLive(SimulatedCluster cluster) {
        cluster.runFor(ofSeconds(30));
        for (int index = 2; index < 12; index++) cluster.powerOff(index);
        cluster.runFor(ofSeconds(30));
        while (cluster.node(0).members().stream().filter(Member::isLive).count() > 2) {
            assertThat(cluster.node(0).health().reasons())
                    .extracting(NodeHealth.Reason::kind)
                    .containsAnyOf(Kind.MEMBERS_UNRESPONSIVE, Kind.QUORUM_LOST, Kind.ISOLATED);
            cluster.runFor(ofSeconds(1));
        }
        cluster.eventually(
                "the reason ends",
                ofSeconds(20),
                () -> !cluster.node(0).health().has(Kind.MEMBERS_UNRESPONSIVE));
    }

    @GrapevineTest(nodes = 3, seeds = 3)
    void anIsolatedNodeLagsUntilThePartitionHeals(SimulatedCluster cluster) {
        Fault partition = cluster.partition(2);
        cluster.runFor(ofSeconds(30));
        NodeHealth health = cluster.node(2).health();
        assertThat(health.status()).isEqualTo(Status.DEGRADED);
        assertThat(health.reasons())
                .extracting(NodeHealth.Reason::kind)
                .containsExactly(Kind.ISOLATED, Kind.STATE_LAGGING);
        assertThat(health.staleness()).isBetween(ofSeconds(30), ofSeconds(32));
        assertThat(cluster.node(2).metrics()).containsEntry("unhealthy_isolated", 1L);
        assertThat(cluster.node(0).health().reasons()).isEmpty();
        partition.heal();
        cluster.eventually("healthy", ofSeconds(30), () -> allHealthy(cluster));
    }

    @GrapevineTest(nodes = 3, seeds = 3)
    void packetsFromDuringAPauseDoNotMakeANodeCurrent(SimulatedCluster cluster) {
        cluster.runFor(ofSeconds(5));
        cluster.pause(2);
        cluster.runFor(ofSeconds(10));
        cluster.partition(2);
        cluster.resume(2);
        cluster.runFor(ofMillis(100));
        assertThat(cluster.node(2).health().staleness()).isGreaterThan(ofSeconds(10));
    }

    // With this seed, a random choice would ask the other lagging node six times in a row.
    @GrapevineTest(nodes = 3, seeds = 3, firstSeed = 6611964273078618950L)
    @Tag("slow")
    void nodesThatAgreeWithEachOtherLagBehindAThird(SimulatedCluster cluster) {
        cluster.settings(i -> Grapevine.builder("n" + i).stateBytesPerSecond(i == 0 ? 1_024 : 1 << 20));
        cluster.awaitJoined();
        byte[] value = new byte[100_000];
        cluster.random().nextBytes(value);
        cluster.node(0).state().lwwMap("m", Codec.BYTES).put("ahead", value); // it leaves whole, and uses up the budget
        cluster.node(0).state().lwwMap("m", Codec.BYTES).put("k", value);
        cluster.runFor(ofSeconds(20));
        for (Grapevine node : cluster.nodes().subList(1, 3)) {
            assertThat(node.state().lwwMap("m", Codec.BYTES).get("k")).isEmpty();
            assertThat(node.health().reasons())
                    .extracting(NodeHealth.Reason::kind)
                    .containsExactly(Kind.STATE_LAGGING);
            assertThat(node.health().staleness()).isBetween(ofSeconds(15), ofSeconds(22));
        }
        assertThat(cluster.node(0).health().reasons()).isEmpty();
        cluster.eventually("healthy", ofSeconds(400), () -> allHealthy(cluster));
        assertThat(cluster.node(1).state().lwwMap("m", Codec.BYTES).get("k")).isPresent();
    }

    @ParameterizedTest
    @EnumSource(names = {"UDP_BLOCKED", "TCP_BLOCKED", "RELAYED", "MTU_REDUCED"})
    void aFaultOfAPathIsNamedUntilItEnds(Kind kind) {
        try (SimulatedCluster cluster = SimulatedCluster.of(3, 1)) {
            cluster.awaitJoined();
            cluster.node(2).rpc().method("echo", Codec.BYTES, Codec.STRING).onRequest(request -> request.respond("ok"));
            assertReported(
                    cluster,
                    kind,
                    switch (kind) {
                        case UDP_BLOCKED -> cluster.dropUdp(2);
                        case TCP_BLOCKED -> cluster.rejectTcp(2);
                        case RELAYED -> cluster.disconnect(0, 2);
                        default -> cluster.limitMtu(900, 2);
                    });
        }
    }

    private static void assertReported(SimulatedCluster cluster, Kind kind, Fault fault) {
        Grapevine node = cluster.node(0);
        String peer = cluster.node(2).name();
        for (int second = 0; second < 60 && !node.health().has(kind); second++) {
            // Paths are tested when they are used: by a large message, and by a large packet.
            node.rpc().method("echo", Codec.BYTES, Codec.BYTES).request(peer, new byte[50_000]);
            node.topic("t", Codec.BYTES).publish(new byte[1_000]);
            cluster.runFor(ofSeconds(1));
        }
        NodeHealth health = node.health();
        assertThat(health.reason(kind))
                .as("%s in %s", kind, health)
                .get()
                .extracting(NodeHealth.Reason::members)
                .isEqualTo(List.of(peer));
        assertThat(health.status()).isEqualTo(Status.DEGRADED);
        cluster.runFor(ofSeconds(10));
        cluster.always(
                "current despite " + kind, ofSeconds(30), () -> node.health().isCurrent());
        fault.heal();
        cluster.eventually("healthy after " + kind, ofSeconds(60), () -> allHealthy(cluster));
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void theLastMemberIsCurrentUnlessItsPeersHaveFailed(SimulatedCluster cluster) {
        Grapevine last = cluster.node(0);
        cluster.crash(1);
        cluster.runFor(ofSeconds(20));
        assertThat(last.health().has(Kind.ISOLATED)).isTrue();
        last.forceLeave(cluster.node(1).name()).join();
        assertThat(last.health()).isEqualTo(new NodeHealth(List.of(), Duration.ZERO, true));
        cluster.runFor(ofSeconds(60));
        cluster.start(1);
        cluster.always("current", ofSeconds(10), () -> last.health().isCurrent());
        last.close();
        assertThat(last.health().status()).isEqualTo(Status.DOWN);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aNodeThatHasGivenUpAllOthersStaysIsolatedWhileItsSeedsAreSilent(boolean hasPartialView) {
        try (SimulatedCluster cluster = SimulatedCluster.of(3, 1)) {
            cluster.settings(index -> {
                Grapevine.Builder builder = Grapevine.builder("node-" + index).reapFailedAfter(ofSeconds(30));
                return hasPartialView ? builder.partialView() : builder;
            });
            cluster.awaitJoined();
            Grapevine alone = cluster.node(2);
            Fault partition = cluster.partition(2);
            cluster.runFor(ofSeconds(30));
            cluster.always("isolated", ofSeconds(600), () -> alone.health().has(Kind.ISOLATED));
            if (!hasPartialView) assertThat(alone.health().staleness()).isGreaterThanOrEqualTo(ofSeconds(630));
            partition.heal();
            cluster.eventually("healthy", ofSeconds(60), () -> allHealthy(cluster));
        }
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void aNodeWhoseSeedsAreSilentHasNotJoined(SimulatedCluster cluster) {
        cluster.crash(0);
        cluster.restart(1);
        cluster.runFor(ofSeconds(1));
        assertThat(cluster.node(1).health().has(Kind.NOT_JOINED)).isTrue();
        assertThat(cluster.node(1).health().isCurrent()).isFalse();
    }

    @Test
    void askingForAMajorityDoesNotConfirmTheState() {
        try (SimulatedCluster pair = SimulatedCluster.of(2, 1)) {
            pair.settings(index -> Grapevine.builder("node-" + index).stateBytesPerSecond(1_024));
            pair.awaitJoined();
            for (int i = 0; i < 16; i++)
                pair.node(1)
                        .state()
                        .lwwMap("m", Codec.BYTES)
                        .put("k" + i, new byte[64 << 10])
                        .join();
            pair.runFor(Duration.ofSeconds(10));
            Grapevine lagging = pair.node(0);
            lagging.every(
                    Duration.ofMillis(30), () -> ExtensionHost.of(lagging).contactMajority(Duration.ofSeconds(1)));
            pair.always(
                    "the state lags",
                    Duration.ofSeconds(10),
                    () -> lagging.health().has(NodeHealth.Kind.STATE_LAGGING));
        }
    }
}
