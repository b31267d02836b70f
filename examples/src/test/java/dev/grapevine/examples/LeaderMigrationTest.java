package dev.grapevine.examples;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.RingOptions;
import dev.grapevine.Subscription;
import dev.grapevine.coordination.Coordination;
import dev.grapevine.coordination.DistributedLock;
import dev.grapevine.testkit.Fault;
import dev.grapevine.testkit.GrapevineTest;
import dev.grapevine.testkit.SimulatedCluster;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;

@Tag("slow")
class LeaderMigrationTest {
    private static final Duration SOON = ofMinutes(3);

    private enum Release {
        LEASE,
        BOTH,
        LOCK
    }

    /** Three pods, each of which runs some release. */
    private static final class Pods {
        private final SimulatedCluster cluster;
        private final SimulatedLease lease;
        private final Set<String> leaders = new HashSet<>();
        private Release release;
        private int mostLeaders;

        Pods(SimulatedCluster cluster, Release first) {
            this.cluster = cluster;
            lease = new SimulatedLease(cluster);
            release = first;
            cluster.deploy(this::start);
            awaitLeader();
        }

        private Subscription start(Grapevine node) {
            LeaderMigration.Leader leader = new LeaderMigration.Leader() {
                @Override
                public void start() {
                    leaders.add(node.name());
                    mostLeaders = Math.max(mostLeaders, leaders.size());
                }

                @Override
                public void stop() {
                    leaders.remove(node.name());
                }
            };
            return switch (release) {
                case LEASE -> lease.electionOn(node).onElected(leader::start, leader::stop);
                case BOTH -> LeaderMigration.onElected(node, lock(node), lease.electionOn(node), leader);
                case LOCK ->
                    lock(node).onElected(term -> {
                        leader.start();
                        term.onLost(leader::stop);
                    });
            };
        }

        private static DistributedLock lock(Grapevine node) {
            return Coordination.open(node, "shop", RingOptions.exclusive(3)).lock("leader");
        }

        void awaitLeader() {
            cluster.eventually("a pod leads", SOON, () -> !leaders.isEmpty());
        }

        void replace(int pod, Release next) {
            String name = cluster.node(pod).name();
            if (cluster.random().nextBoolean()) cluster.crash(pod);
            else cluster.node(pod).close();
            leaders.remove(name);
            cluster.runFor(ofSeconds(1));
            release = next;
            cluster.start(pod);
            cluster.runFor(ofSeconds(5 + cluster.random().nextInt(15)));
        }

        /** After each step, one pod is cut off from the others, from the API server, or from both. */
        void rollOut(Release next) {
            int first = cluster.random().nextInt(3);
            for (int i = 0; i < 3; i++) {
                replace((first + i) % 3, next);
                int victim = cluster.random().nextInt(3);
                int kind = cluster.random().nextInt(3);
                if (kind != 0) lease.cutOff.add(cluster.node(victim).name());
                Fault partition = kind == 1 ? null : cluster.partition(victim);
                cluster.runFor(ofSeconds(25));
                lease.cutOff.clear();
                if (partition != null) partition.heal();
                cluster.runFor(ofSeconds(10));
            }
            awaitLeader();
        }
    }

    @GrapevineTest(nodes = 3, seeds = 20)
    @Tag("nightly")
    void atMostOnePodLeadsThroughBothRolloutsAndBothRollbacks(SimulatedCluster cluster) {
        Pods pods = new Pods(cluster, Release.LEASE);

        for (Release next : List.of(Release.BOTH, Release.LOCK, Release.BOTH, Release.LEASE)) pods.rollOut(next);

        assertThat(pods.mostLeaders).isOne();
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aNewPodThatHasTheLockWaitsForTheOldLeader(SimulatedCluster cluster) {
        Pods pods = new Pods(cluster, Release.LEASE);
        List<String> old = List.copyOf(pods.leaders);

        for (int pod = 0; pod < 3; pod++) if (!old.contains(cluster.node(pod).name())) pods.replace(pod, Release.BOTH);

        cluster.always("the old pod leads alone", ofSeconds(30), () -> pods.leaders.equals(Set.copyOf(old)));
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void withoutTheMiddleReleaseTwoPodsLead(SimulatedCluster cluster) {
        Pods pods = new Pods(cluster, Release.LEASE);

        pods.replace(0, Release.LOCK);
        pods.replace(1, Release.LOCK);

        cluster.eventually("two lead", SOON, () -> pods.leaders.size() == 2);
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aPodThatCannotReachTheApiServerLetsAnotherLead(SimulatedCluster cluster) {
        Pods pods = new Pods(cluster, Release.BOTH);
        String first = pods.leaders.iterator().next();
        for (Grapevine node : cluster.nodes()) pods.lease.cutOff.add(node.name());
        cluster.runFor(ofSeconds(20));
        String next = Pods.lock(cluster.node(0)).holder().join().orElseThrow().member();

        pods.lease.cutOff.retainAll(List.of(first, next));

        assertThat(pods.leaders).isEmpty();
        pods.awaitLeader();
    }
}
