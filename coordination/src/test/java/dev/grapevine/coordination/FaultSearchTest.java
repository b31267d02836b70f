package dev.grapevine.coordination;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.testkit.GrapevineTest;
import dev.grapevine.testkit.SimulatedCluster;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;

/** Contended locks and a fast job, under a fault every few seconds. Node 0 never stops, and the others only one at a time. */
class FaultSearchTest {
    private static final class Checker {
        final Map<Integer, Lease> holds = new HashMap<>();
        final Map<String, Integer> grants = new HashMap<>();
        final List<Instant> occurrences = new ArrayList<>();
        final List<String> violations = new ArrayList<>();

        Job start(SimulatedCluster cluster, Grapevine node) {
            Coordination group = Groups.group(node);
            node.every(ofMillis(20L * cluster.size()), () -> {
                int lock = cluster.random().nextInt(4);
                group.lock("l" + lock)
                        .acquire(ofMillis(cluster.random().nextInt(1, 3_000)))
                        .thenAccept(lease -> {
                            if (lease.isHeld()) onGranted(node, lock, lease);
                            cluster.after(ofMillis(cluster.random().nextInt(100) == 0 ? 6_000 : 20), lease::release);
                        });
            });
            return group.jobs()
                    .schedule("j", Schedule.fixedRate(ofMillis(500)), run -> occurrences.add(run.scheduledTime()));
        }

        void onGranted(Grapevine node, int lock, Lease lease) {
            grants.merge(node.name(), 1, Integer::sum);
            Lease before = holds.put(lock, lease);
            if (before != null && (before.isHeld() || before.fencingToken() >= lease.fencingToken()))
                violations.add(lease + " follows " + before);
        }
    }

    @GrapevineTest(nodes = 5, seeds = 2)
    @Tag("slow")
    void locksExcludeAndNoOccurrenceRepeats(SimulatedCluster cluster) {
        search(cluster);
    }

    @GrapevineTest(nodes = 24, seeds = 1)
    @Tag("slow")
    void alsoInAGroupWithATree(SimulatedCluster cluster) {
        search(cluster);
    }

    private static void search(SimulatedCluster cluster) {
        Checker checker = new Checker();
        cluster.deploy(node -> checker.start(cluster, node));
        Groups.start(cluster);
        for (int i = 0; i < 12; i++) {
            Runnable repair = fault(cluster);
            cluster.runFor(ofMillis(cluster.random().nextInt(7_000)));
            repair.run();
            cluster.runFor(ofMillis(cluster.random().nextInt(2_000)));
        }
        cluster.eventually(
                "all are healthy",
                ofSeconds(120),
                () -> cluster.nodes().stream()
                        .allMatch(node -> node.health().reasons().isEmpty()));
        checker.grants.clear();
        int runs = checker.occurrences.size();
        cluster.eventually(
                "all get locks, and the job runs",
                ofSeconds(30),
                () -> checker.grants.size() == cluster.size() && checker.occurrences.size() > runs);
        assertThat(checker.violations).isEmpty();
        assertThat(checker.occurrences).isSorted().doesNotHaveDuplicates();
    }

    private static Runnable fault(SimulatedCluster cluster) {
        int victim = cluster.random().nextInt(1, cluster.size());
        int other = (victim + cluster.random().nextInt(1, cluster.size())) % cluster.size();
        switch (cluster.random().nextInt(9)) {
            case 0 -> {
                return cluster.partition(victim, other)::heal;
            }
            case 1 -> {
                return cluster.oneWay(victim, other)::heal;
            }
            case 2 -> cluster.loss(0.3);
            case 3 -> cluster.pause(victim);
            case 4 -> cluster.crash(victim);
            case 5 -> cluster.powerOff(victim);
            case 6 -> cluster.node(victim).close();
            case 7 ->
                cluster.simulation()
                        .drift(cluster.host(victim), cluster.random().nextLong(-40_000_000, 40_000_000));
            default ->
                cluster.simulation()
                        .setWallOffset(cluster.host(victim), cluster.random().nextLong(-8_000, 8_000));
        }
        return () -> {
            cluster.loss(0);
            cluster.resume(victim);
            cluster.start(victim);
        };
    }
}
