package dev.grapevine.coordination;

import static dev.grapevine.coordination.Groups.group;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.ClusterTimeoutException;
import dev.grapevine.RingOptions;
import dev.grapevine.sim.Partition;
import dev.grapevine.testkit.GrapevineTest;
import dev.grapevine.testkit.SimulatedCluster;
import java.time.Instant;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A group that is large enough for a tree and standbys. */
class LargeGroupTest {
    private static final int MEMBERS = 40;

    /** Returns the bytes of the busiest member while each takes locks, all have a job, and one restarts. */
    private static long busiest(int members) {
        try (SimulatedCluster cluster = SimulatedCluster.of(members, 1)) {
            List<Instant> runs = new ArrayList<>();
            cluster.deploy(node -> {
                node.every(
                        ofSeconds(2),
                        () -> group(node)
                                .lock(node.name())
                                .acquire(ofSeconds(10))
                                .thenAccept(Lease::release));
                return group(node)
                        .jobs()
                        .schedule("j", Schedule.fixedRate(ofSeconds(5)), run -> runs.add(run.scheduledTime()));
            });
            cluster.runFor(ofSeconds(12));
            long[] before = sent(cluster);
            runs.clear();
            cluster.restart(members - 1);
            cluster.runFor(ofSeconds(15));
            assertThat(runs).hasSize(3);
            long[] after = sent(cluster);
            return IntStream.range(0, members)
                    .mapToLong(i -> after[i] - before[i])
                    .max()
                    .orElseThrow();
        }
    }

    private static long[] sent(SimulatedCluster cluster) {
        return cluster.simulation().hosts().stream()
                .mapToLong(host -> host.traffic().bytesSent())
                .toArray();
    }

    @Test
    @Tag("nightly")
    void fourTimesTheMembersLessThanDoubleTheLoadOfTheBusiest() {
        assertThat(busiest(120)).isLessThan(2 * busiest(30));
    }

    @GrapevineTest(nodes = MEMBERS, seeds = 1)
    @Tag("slow")
    void jobsThatOnlyTwoMembersHaveRunOnTimeAndFailOver(SimulatedCluster cluster) {
        Groups.start(cluster);
        // So that both windows begin between two occurrences. A run starts a few milliseconds after its time.
        cluster.runFor(ofMillis(600 - cluster.now().toMillis() % 500));
        Map<String, Integer> runs = new TreeMap<>();
        for (int member : List.of(7, 8))
            for (String job : List.of("a", "b", "c", "d", "e", "f"))
                group(cluster, member)
                        .jobs()
                        .schedule(job, Schedule.fixedRate(ofMillis(500)), run -> runs.merge(job, 1, Integer::sum));
        for (int survivors = 2; survivors > 0; survivors--) {
            if (survivors == 1) cluster.powerOff(7);
            cluster.runFor(ofMillis(7_100));
            runs.clear();
            cluster.runFor(ofSeconds(1));
            assertThat(runs.values()).hasSize(6).containsOnly(2);
        }
    }

    @GrapevineTest(nodes = MEMBERS, seeds = 1)
    @Tag("slow")
    void aHolderThatIsSlowToHandOverKeepsItsLocks(SimulatedCluster cluster) {
        Groups.start(cluster);
        for (int i = 0; i < 20; i++)
            group(cluster, 7).lock("l" + i).acquire(ofSeconds(1)).join();
        cluster.pause(7);
        cluster.after(ofSeconds(2), () -> cluster.resume(7));
        cluster.add();
        cluster.runFor(ofSeconds(1));
        var attempts = IntStream.range(0, 20)
                .mapToObj(i -> group(cluster, 8).lock("l" + i).acquire(ofSeconds(5)))
                .toList();
        for (var attempt : attempts) assertThatThrownBy(attempt::join).hasMessageContaining("held by node-7");
    }

    @GrapevineTest(nodes = MEMBERS, seeds = 1)
    @Tag("slow")
    void aBrokenLinkOfTheTreeStopsNeitherLocksNorJobs(SimulatedCluster cluster) {
        Groups.start(cluster);
        // Members 10 to 19 are neighbors in the tree, and lose each other. Member 0 reaches all, and owns all keys.
        for (int i = 1; i < MEMBERS; i++) cluster.node(i).setTags(Map.of("weight", "0"));
        cluster.runFor(ofSeconds(2));
        cluster.simulation().network().partition(new Partition.OneWay(range(10, 20), range(10, 20)));
        cluster.add().setTags(Map.of("weight", "0"));
        cluster.runFor(ofSeconds(1));
        List<Instant> runs = new ArrayList<>();
        group(cluster, 0).jobs().schedule("j", Schedule.fixedRate(ofSeconds(1)), run -> runs.add(run.scheduledTime()));
        cluster.eventually("the job runs", ofSeconds(30), () -> !runs.isEmpty());
    }

    @GrapevineTest(nodes = 20, seeds = 1)
    @Tag("slow")
    void aTimeoutNamesOnlyTheSilentMember(SimulatedCluster cluster) {
        var groups = cluster.deploy(
                node -> Coordination.open(node, "shop", RingOptions.exclusive(3).withLeaseTime(ofSeconds(60))));
        cluster.runFor(ofSeconds(75));
        Lease lease = groups.on(cluster.node(7)).lock("l").acquire(ofSeconds(1)).join();
        for (int silent : List.of(11, 12, 13)) { // of three neighbors, at least one has children
            cluster.pause(silent);
            assertThatThrownBy(lease.reserve(ofSeconds(60))::join)
                    .cause()
                    .isInstanceOfSatisfying(
                            ClusterTimeoutException.class,
                            e -> assertThat(e.missing()).containsExactly("node-" + silent));
            cluster.resume(silent);
            cluster.runFor(ofSeconds(5));
        }
    }

    /** The reservation takes the hops of the tree, and the release goes straight to the owner. */
    @GrapevineTest(nodes = 20, seeds = 1)
    @Tag("slow")
    void aReleaseDoesNotOvertakeTheReservationBeforeIt(SimulatedCluster cluster) {
        Groups.start(cluster);
        for (int i = 0; i < 10; i++) {
            Lease lease = group(cluster, 7).lock("l" + i).acquire(ofSeconds(1)).join();
            var next = group(cluster, 8).lock("l" + i).acquire(ofSeconds(30));
            cluster.runFor(ofMillis(50));

            var reserved = lease.reserve(ofSeconds(60));
            lease.close();

            reserved.join();
            cluster.runFor(ofMillis(50));
            assertThat(next).as("the next hold of l" + i).isNotDone();
        }
    }

    private static BitSet range(int from, int to) {
        BitSet members = new BitSet();
        members.set(from, to);
        return members;
    }

    @GrapevineTest(nodes = 20, seeds = 1)
    @Tag("slow")
    void keysThatKeepTheirOwnerDoNotWaitForASlowMember(SimulatedCluster cluster) {
        Groups.start(cluster);
        for (int i = 1; i < cluster.size(); i++) cluster.node(i).setTags(Map.of("weight", "0"));
        cluster.runFor(ofSeconds(2));
        Coordination asker = group(cluster, 0);
        Lease own = asker.lock("own").acquire(ofSeconds(1)).join();
        group(cluster, 7).lock("held").acquire(ofSeconds(1)).join();
        cluster.pause(7);
        cluster.node(8).setTags(Map.of("weight", "0", "zone", "other")); // begins an epoch
        // If the slow member forwards the commit, the others learn of it only from their next renewal, a second later.
        cluster.runFor(ofSeconds(2));

        own.close();
        assertThat(asker.lock("own").acquire(ofMillis(100)).join().fencingToken())
                .as("of a later epoch")
                .isGreaterThan(own.fencingToken() + 2);
        assertThat(asker.rateLimiter("r", RateLimit.of(1, ofSeconds(1)))
                        .tryAcquire("k")
                        .join()
                        .isFallback())
                .isFalse();
        assertThatThrownBy(asker.lock("held").acquire(ofMillis(100))::join).hasMessageContaining("held by node-7");
    }
}
