package dev.grapevine.testkit;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.Ring;
import dev.grapevine.RingOptions;
import dev.grapevine.membership.Profile;
import dev.grapevine.sim.Host;
import dev.grapevine.sim.Latency;
import dev.grapevine.sim.Link;
import dev.grapevine.sim.Loss;
import dev.grapevine.sim.Network;
import dev.grapevine.sim.Partition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** With a quorum, a key never has two owners, and it gets a new one in time. {@link OwnershipMonitor} checks the former. */
class LeaseTest {
    private static final Duration FAILOVER = ofSeconds(6);
    private static final String KEY = OwnershipMonitor.KEYS.getFirst();

    private static Host host(SimulatedCluster cluster, int node) {
        return cluster.simulation().hosts().get(node);
    }

    @ParameterizedTest(name = "{0} members, {1} of them {2}")
    @CsvSource({
        "3, 1, isolated",
        "5, 1, isolated",
        "5, 2, isolated",
        "15, 1, isolated",
        "15, 7, isolated",
        "4, 1, isolated",
        "5, 1, drop-inbound",
        "5, 2, drop-inbound",
        "5, 1, drop-outbound",
        "15, 5, drop-outbound"
    })
    @Tag("slow")
    void theMajorityTakesOverFromAnUnreachableOwner(int members, int unreachable, String fault) {
        try (SimulatedCluster cluster = SimulatedCluster.of(members, 1)) {
            cluster.awaitJoined();
            OwnershipMonitor monitor = OwnershipMonitor.started(cluster);
            int leader = monitor.leader();
            BitSet side = new BitSet();
            for (int i = 0; i < unreachable; i++) side.set((leader + i) % members);
            BitSet rest = (BitSet) side.clone();
            rest.flip(0, members);
            Network network = cluster.simulation().network();
            network.partition(
                    switch (fault) {
                        case "drop-inbound" -> new Partition.OneWay(rest, side);
                        case "drop-outbound" -> new Partition.OneWay(side, rest);
                        default -> Partition.isolate(side);
                    });
            monitor.awaitOwnersOutside(side.stream().boxed().toList(), FAILOVER);
            cluster.always("every key has an owner", ofSeconds(20), monitor::allOwned);
            assertThat(monitor.ring(leader).isStable()).isFalse();
            assertThat(monitor.ring(leader).owner(KEY)).isEmpty();
            assertThat(monitor.ring(leader).unavailableReason()).isPresent();
            network.heal();
            cluster.eventually(
                    "the key returns", ofSeconds(5), () -> monitor.ring(leader).owns(KEY));
            monitor.awaitOwners(ofSeconds(2));
        }
    }

    @GrapevineTest(nodes = 5, seeds = 3)
    @Tag("slow")
    void aLossyOrFlappingOwnerIsNeverASecondOwner(SimulatedCluster cluster) {
        OwnershipMonitor monitor = OwnershipMonitor.started(cluster);
        int leader = monitor.leader();
        cluster.simulation().setInboundLoss(host(cluster, leader), new Loss.Independent(0.8));
        monitor.runFor(ofMinutes(2));
        cluster.simulation().setInboundLoss(host(cluster, leader), new Loss.Independent(0));
        for (int i = 0; i < 10; i++) {
            Fault split = cluster.partition(leader);
            monitor.runFor(ofMillis(cluster.random().nextInt(3_000, 6_000)));
            split.heal();
            monitor.runFor(ofMillis(cluster.random().nextInt(5_000)));
        }
        monitor.awaitOwners(FAILOVER);
    }

    @GrapevineTest(nodes = 5, seeds = 10)
    @Tag("slow")
    void keysHaveANewOwnerWithinSixSecondsOfEachCrash(SimulatedCluster cluster) {
        OwnershipMonitor monitor = OwnershipMonitor.started(cluster);
        cluster.add(); // a spare, so that the first crash changes the voters
        monitor.runFor(ofSeconds(3));
        int first = monitor.leader();
        cluster.powerOff(first);
        monitor.runFor(ofMillis(cluster.random().nextInt(4_000)));
        cluster.crash((first + 1) % cluster.size());
        monitor.awaitOwners(FAILOVER);
    }

    @GrapevineTest(nodes = 5, seeds = 5)
    @Tag("slow")
    void keysHaveANewOwnerWithinHalfASecondOfAGracefulLeave(SimulatedCluster cluster) {
        OwnershipMonitor monitor = OwnershipMonitor.started(cluster);
        for (int i = 0; i < 2; i++) {
            int leader = monitor.leader();
            cluster.after(Duration.ZERO, cluster.node(leader)::close);
            monitor.awaitOwnersOutside(List.of(leader), ofMillis(500));
        }
    }

    @GrapevineTest(nodes = 1, seeds = 3)
    void theOnlyVoterHandsItsVoteToAMemberThatHasJustJoined(SimulatedCluster cluster) {
        OwnershipMonitor monitor = OwnershipMonitor.started(cluster);
        cluster.add().awaitMembers(2, ofSeconds(1));
        cluster.after(Duration.ZERO, cluster.node(0)::close);
        monitor.awaitOwnersOutside(List.of(0), ofMillis(500));
    }

    @GrapevineTest(nodes = 5, seeds = 2, profile = Profile.WAN)
    void aSlowNetworkAddsThreeRoundTrips(SimulatedCluster cluster) {
        Duration roundTrip = ofMillis(500);
        cluster.link(Link.LAN.latency(new Latency.Constant(roundTrip.toNanos() / 2)));
        OwnershipMonitor monitor = OwnershipMonitor.started(cluster);
        int leader = monitor.leader();
        cluster.after(Duration.ZERO, cluster.node(leader)::close);
        monitor.awaitOwnersOutside(List.of(leader), ofMillis(500).plus(roundTrip.multipliedBy(3)));
        monitor.runFor(ofSeconds(5));
        cluster.powerOff(monitor.leader());
        monitor.awaitOwners(FAILOVER.plus(roundTrip.multipliedBy(3)));
    }

    @GrapevineTest(nodes = 5, seeds = 10)
    @Tag("slow")
    void aBrokenLinkBetweenTwoVotersDelaysNoChange(SimulatedCluster cluster) {
        OwnershipMonitor monitor = OwnershipMonitor.started(cluster);
        int first = cluster.random().nextInt(5);
        int second = (first + 1 + cluster.random().nextInt(4)) % 5;
        cluster.oneWay(first, second);
        cluster.oneWay(second, first);
        cluster.always("no key moves", ofSeconds(10), monitor::allOwned);
        cluster.node(second).setTags(Map.of("weight", "5"));
        monitor.runFor(ofSeconds(3));
        assertThat(IntStream.range(0, 5)).allMatch(i -> monitor.ring(i).isStable());
        cluster.crash(IntStream.range(0, 5)
                .filter(i -> i != first && i != second)
                .findFirst()
                .orElseThrow());
        monitor.awaitOwners(FAILOVER);
    }

    @GrapevineTest(nodes = 5, seeds = 3)
    @Tag("slow")
    void aCrashMovesNoKeyOfAnotherMember(SimulatedCluster cluster) {
        OwnershipMonitor monitor = OwnershipMonitor.started(cluster);
        int crashed = cluster.random().nextInt(5);
        List<String> revoked = new ArrayList<>();
        for (Grapevine node : cluster.nodes())
            monitor.ring(cluster.nodes().indexOf(node)).onRevoked(keys -> revoked.add(node.name()));
        String key = OwnershipMonitor.KEYS.stream()
                .filter(k -> !monitor.ring(crashed).owns(k))
                .findFirst()
                .orElseThrow();
        Ring owner = monitor.ring(monitor.ownersOf(key).getFirst());
        long token = owner.fencingToken(key).orElseThrow();
        cluster.crash(crashed);
        cluster.always(
                "the token stays", ofSeconds(10), () -> owner.fencingToken(key).orElse(0) == token);
        assertThat(revoked).isEmpty();
    }

    @GrapevineTest(nodes = 3, seeds = 3)
    void aShortPauseCostsNoKey(SimulatedCluster cluster) {
        OwnershipMonitor monitor = OwnershipMonitor.started(cluster);
        int leader = monitor.leader();
        cluster.pause(leader);
        cluster.after(ofMillis(2_500), () -> cluster.resume(leader));
        cluster.always(
                "it keeps the key", ofSeconds(10), () -> monitor.ring(leader).owns(KEY));
    }

    @GrapevineTest(nodes = 5, seeds = 3)
    @Tag("slow")
    void aPausedOrSuspendedOwnerKnowsAtOnceThatItsLeaseIsOver(SimulatedCluster cluster) {
        OwnershipMonitor monitor = OwnershipMonitor.started(cluster);
        for (boolean suspend : new boolean[] {false, true}) {
            int leader = monitor.leader();
            if (suspend) cluster.simulation().suspend(host(cluster, leader));
            else cluster.pause(leader);
            monitor.awaitOwnersOutside(List.of(leader), FAILOVER);
            Fault split = cluster.partition(leader); // so that only its clocks can tell it
            cluster.resume(leader);
            cluster.always(
                    "it owns nothing", ofSeconds(5), () -> !monitor.ring(leader).owns(KEY));
            split.heal();
            monitor.runFor(ofSeconds(5));
        }
    }

    @GrapevineTest(nodes = 3, seeds = 5)
    void clockRatesMayDifferByTenPercent(SimulatedCluster cluster) {
        OwnershipMonitor monitor = OwnershipMonitor.started(cluster);
        int leader = monitor.leader();
        for (int i = 0; i < 3; i++)
            cluster.simulation().drift(host(cluster, i), i == leader ? -47_000_000 : 47_000_000);
        monitor.runFor(ofSeconds(5));
        cluster.partition(leader);
        monitor.awaitOwnersOutside(List.of(leader), FAILOVER);
    }

    @GrapevineTest(nodes = 3, seeds = 3)
    void aWallClockThatIsSetBackDoesNotExtendALease(SimulatedCluster cluster) {
        OwnershipMonitor monitor = OwnershipMonitor.started(cluster);
        int leader = monitor.leader();
        cluster.partition(leader);
        cluster.simulation().setWallOffset(host(cluster, leader), -3_600_000);
        monitor.awaitOwnersOutside(List.of(leader), FAILOVER);
    }

    @GrapevineTest(nodes = 3, seeds = 5)
    @Tag("slow")
    void newMembersAloneFormNoSecondMajority(SimulatedCluster cluster) {
        OwnershipMonitor monitor = OwnershipMonitor.started(cluster);
        for (int i = 0; i < 3; i++) cluster.add();
        cluster.awaitJoined();
        monitor.runFor(ofMillis(cluster.random().nextInt(2_000)));
        cluster.partition(3, 4, 5);
        monitor.awaitOwnersOutside(List.of(3, 4, 5), FAILOVER);
        monitor.runFor(ofMinutes(3));
        assertThat(monitor.ring(3).unavailableReason().orElseThrow()).contains("no quorum", "node-0, node-1, node-2");
    }

    @GrapevineTest(nodes = 3, seeds = 2)
    @Tag("slow")
    void reapingTheOtherSideFormsNoSecondMajority(SimulatedCluster cluster) {
        cluster.settings(i -> Grapevine.builder("node-" + i).reapFailedAfter(ofSeconds(30)));
        cluster.awaitJoined();
        OwnershipMonitor monitor = OwnershipMonitor.started(cluster);
        for (int i = 0; i < 2; i++) cluster.add();
        monitor.runFor(ofSeconds(3));
        cluster.partition(2, 3, 4);
        monitor.runFor(ofMinutes(5));
        assertThat(monitor.ring(2).unavailableReason().orElseThrow()).contains("node-0, node-1");
    }

    @GrapevineTest(nodes = 5, seeds = 10)
    @Tag("slow")
    void aMemberThatHasReapedTheOthersCannotDeclareThemGone(SimulatedCluster cluster) {
        cluster.settings(i -> Grapevine.builder("node-" + i).reapFailedAfter(ofSeconds(20)));
        OwnershipMonitor monitor = new OwnershipMonitor(cluster, 3);
        monitor.runFor(ofSeconds(7));
        int isolated = cluster.random().nextInt(5);
        Fault first = cluster.partition(isolated);
        monitor.runFor(ofSeconds(60));
        // It now tells another member that all the rest have left.
        cluster.partition(isolated, (isolated + 1 + cluster.random().nextInt(4)) % 5);
        first.heal();
        monitor.runFor(ofSeconds(40));
    }

    @GrapevineTest(nodes = 3, seeds = 5)
    @Tag("slow")
    void aRollingDeployMovesTheVotesToTheNewMembers(SimulatedCluster cluster) {
        OwnershipMonitor monitor = OwnershipMonitor.started(cluster);
        for (int old = 0; old < 3; old++) {
            cluster.add();
            monitor.runFor(ofSeconds(1));
            if (cluster.random().nextBoolean()) cluster.node(old).close();
            else cluster.crash(old);
            monitor.awaitOwnersOutside(List.of(old), FAILOVER);
            monitor.runFor(ofSeconds(1));
        }
        cluster.crash(3);
        monitor.awaitOwners(FAILOVER);
    }

    @GrapevineTest(nodes = 3, seeds = 10)
    @Tag("slow")
    void aRestartedVoterWaitsOutTheLeaseThatItMayHaveGranted(SimulatedCluster cluster) {
        OwnershipMonitor monitor = OwnershipMonitor.started(cluster);
        int leader = monitor.leader();
        int bridge = (leader + 1) % 3;
        int other = (leader + 2) % 3;
        cluster.oneWay(leader, other);
        cluster.oneWay(other, leader);
        cluster.always(
                "the bridge renews its lease",
                ofSeconds(10),
                () -> monitor.ring(leader).owns(KEY));
        cluster.partition(leader);
        cluster.restart(bridge);
        monitor.awaitOwnersOutside(List.of(leader), ofSeconds(20));
    }

    @GrapevineTest(nodes = 3, seeds = 3)
    void aRestartedMajorityWaitsOutTheLeaseOfTheSurvivor(SimulatedCluster cluster) {
        // The default would outlast the lease in any case.
        cluster.settings(i -> Grapevine.builder("node-" + i).coldStartTimeout(ofMillis(100)));
        OwnershipMonitor monitor = OwnershipMonitor.started(cluster);
        int leader = monitor.leader();
        cluster.partition(leader);
        for (int i = 1; i <= 2; i++) cluster.crash((leader + i) % 3);
        for (int i = 1; i <= 2; i++) cluster.start((leader + i) % 3);
        monitor.awaitOwnersOutside(List.of(leader), FAILOVER);
    }

    @GrapevineTest(nodes = 5, seeds = 2)
    @Tag("slow")
    void aSlowListenerDelaysOnlyTheKeysOfItsOwnMemberAndRing(SimulatedCluster cluster) {
        OwnershipMonitor monitor = OwnershipMonitor.started(cluster);
        cluster.deploy(node -> node.ring("batch", RingOptions.exclusive(5)));
        monitor.runFor(ofSeconds(5));
        int slow = (monitor.leader() + 1) % 5;
        Ring slowRing = cluster.node(slow).ring("batch", RingOptions.exclusive(5));
        List<String> others = IntStream.range(0, 300)
                .mapToObj(i -> "job-" + i)
                .filter(key -> !slowRing.owns(key))
                .toList();
        slowRing.onRevoked(lost -> cluster.runFor(ofMinutes(5)));
        cluster.add();
        monitor.runFor(ofSeconds(2));
        assertThat(others)
                .allMatch(key -> cluster.up().stream()
                        .anyMatch(node ->
                                node.ring("batch", RingOptions.exclusive(5)).owns(key)));
        assertThat(slowRing.isStable()).isFalse();
        cluster.crash(monitor.leader() == slow ? 5 : monitor.leader());
        monitor.awaitOwners(FAILOVER);
    }

    @GrapevineTest(nodes = 3, seeds = 3)
    @Tag("slow")
    void weightsChangeWithoutASecondOwner(SimulatedCluster cluster) {
        OwnershipMonitor monitor = OwnershipMonitor.started(cluster);
        for (int i = 0; i < 30; i++) {
            cluster.node(1 + cluster.random().nextInt(2))
                    .setTags(Map.of("weight", "" + cluster.random().nextInt(6)));
            monitor.runFor(ofMillis(cluster.random().nextInt(60)));
        }
        monitor.awaitOwners(ofSeconds(1));
    }

    @GrapevineTest(nodes = 40, seeds = 1)
    @Tag("slow")
    void aLargeRingHasTwentyFiveVoters(SimulatedCluster cluster) {
        OwnershipMonitor monitor = OwnershipMonitor.started(cluster);
        long voters = IntStream.range(0, 40)
                .filter(i -> receivedInTwoSeconds(cluster, i) > 2 * 40)
                .count();
        assertThat(voters).isEqualTo(25);
        cluster.crash(monitor.leader());
        monitor.awaitOwners(FAILOVER);
    }

    /** A voter receives a renewal from each member every second, on top of the 25 responses to its own. */
    private static long receivedInTwoSeconds(SimulatedCluster cluster, int node) {
        long before = host(cluster, node).traffic().datagramsReceived();
        cluster.runFor(ofSeconds(2));
        return host(cluster, node).traffic().datagramsReceived() - before;
    }

    /** Two of three elect an owner too. But they are its only voters until the third has a lease. */
    @GrapevineTest(nodes = 2, seeds = 5)
    void anOwnerCanBeReplacedAsSoonAsAThirdMemberHasALease(SimulatedCluster cluster) {
        OwnershipMonitor monitor = new OwnershipMonitor(cluster, 3);
        monitor.runFor(ofMillis(cluster.random().nextInt(7_000)));
        cluster.add();
        cluster.eventually(
                "each has a lease",
                ofSeconds(20),
                () -> IntStream.range(0, 3)
                        .allMatch(node -> OwnershipMonitor.KEYS.stream().anyMatch(monitor.ring(node)::owns)));
        int cutOff = cluster.random().nextInt(3);
        cluster.partition(cutOff);
        monitor.awaitOwnersOutside(List.of(cutOff), FAILOVER);
    }
}
