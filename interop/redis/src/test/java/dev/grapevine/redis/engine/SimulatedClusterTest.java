package dev.grapevine.redis.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Event;
import dev.grapevine.redis.RedisEvent.ClusterEvent;
import dev.grapevine.redis.RedisEvent.Kind;
import dev.grapevine.redis.bus.Flags;
import dev.grapevine.sim.BootContext;
import dev.grapevine.sim.Disk;
import dev.grapevine.sim.Host;
import dev.grapevine.sim.MachineFactory;
import dev.grapevine.sim.Observer;
import dev.grapevine.sim.Partition;
import dev.grapevine.sim.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Simulates a cluster of our own nodes: three masters, three replicas and an observer. */
class SimulatedClusterTest {
    private static final int MASTERS = 3;
    private static final int MEMBERS = 2 * MASTERS;
    private static final long TIMEOUT_MILLIS = 2_000;
    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    /** Starts a node from the nodes.conf on its simulated disk, and saves changes to it. */
    private record Node(boolean isObserver, List<ClusterEvent> events) implements MachineFactory {
        @Override
        public RedisMachine start(BootContext start) {
            String stored = start.disk().read("nodes.conf") instanceof String text ? text : "";
            String id = stored.isEmpty() ? RedisSettings.randomId(start.random()) : RedisSettings.idIn(stored);
            RedisSettings settings = new RedisSettings(
                    id, start.address().host(), 6379, start.address().port(), TIMEOUT_MILLIS, isObserver);
            return new RedisMachine(settings, stored, start.random());
        }

        @Override
        public void published(Event event, Disk disk) {
            if (event instanceof ConfigChanged(String nodesConf)) disk.write("nodes.conf", nodesConf);
            if (event instanceof ClusterEvent clusterEvent) events.add(clusterEvent);
        }
    }

    private static final class TestCluster {
        final Simulation sim;
        final List<Host> members = new ArrayList<>();
        final List<ClusterEvent> seen = new ArrayList<>(); // by the observer
        final Host observer;

        TestCluster(long seed) {
            sim = Simulation.of(seed);
            for (int i = 0; i < MEMBERS; i++) members.add(sim.add(new Node(false, new ArrayList<>())));
            observer = sim.add(new Node(true, seen));
            sim.onEvent(new Observer() {
                @Override
                public void handled(long atNanos, Host host) {
                    if (host.isRunning()) noSlotHasTwoOwnersInOneEpoch(host);
                }
            });
            sim.runFor(Duration.ofMillis(1)); // now all have started
            for (int i = 0; i < MASTERS; i++) {
                int first = i * Slots.COUNT / MASTERS;
                sim.command(members.get(i), new RedisCommand.AddSlots(first, (i + 1) * Slots.COUNT / MASTERS - 1));
            }
            for (Host peer : sim.hosts())
                if (peer != members.getFirst()) sim.command(members.getFirst(), new RedisCommand.Meet(peer.address()));
            await(
                    "all know each other and have epochs of their own",
                    () -> sim.hosts().stream()
                            .allMatch(peer -> context(peer).cluster.nodes().size() == MEMBERS + 1
                                    && context(peer).cluster.size() == MASTERS
                                    && epochs(peer).size() == MASTERS));
            for (int i = 0; i < MASTERS; i++)
                sim.command(
                        members.get(MASTERS + i), new RedisCommand.Replicate(context(members.get(i)).cluster.self.id));
            await("every slot is served", this::isConverged);
            // Masters that have just met take new epochs without a vote. A fault during that phase can leave two
            // masters with the same epoch until they meet again, as in Redis.
            sim.runFor(Duration.ofSeconds(5));
        }

        static RedisContext context(Host host) {
            return ((RedisMachine) host.machine()).context();
        }

        private static Set<Long> epochs(Host host) {
            Set<Long> epochs = new LinkedHashSet<>();
            for (ClusterNode node : context(host).cluster.nodes()) if (node.isVoting()) epochs.add(node.configEpoch);
            return epochs;
        }

        private void noSlotHasTwoOwnersInOneEpoch(Host changed) {
            ClusterNode self = context(changed).cluster.self;
            if (!self.isVoting()) return;
            for (Host host : members) {
                if (host == changed || !host.isRunning()) continue;
                ClusterNode other = context(host).cluster.self;
                if (other.isVoting() && other.configEpoch == self.configEpoch && self.slots.intersects(other.slots))
                    throw new AssertionError("seed " + sim.seed() + ": " + self.name() + " and " + other.name()
                            + " own " + Slots.text(self.slots) + " in epoch " + self.configEpoch);
            }
        }

        /** Returns whether all nodes are running and agree on the slot owners and on every node's role. */
        boolean isConverged() {
            for (Host peer : sim.hosts()) {
                if (!peer.isRunning() || context(peer).slots.isDown()) return false;
                Cluster cluster = context(peer).cluster;
                for (Host member : members) {
                    ClusterNode self = context(member).cluster.self;
                    ClusterNode known = cluster.find(self.id);
                    if (known == null || !known.slots.equals(self.slots) || known.isMaster() != self.isMaster())
                        return false;
                    if (known.is(Flags.PFAIL | Flags.FAIL | Flags.NOADDR)) return false;
                    String master = self.master == null ? "" : self.master.id;
                    if (!master.equals(known.master == null ? "" : known.master.id)) return false;
                }
            }
            return true;
        }

        void await(String description, BooleanSupplier condition) {
            assertThat(sim.runUntil(condition, TIMEOUT))
                    .as(() -> description + ", seed " + sim.seed() + tables())
                    .isTrue();
        }

        private String tables() {
            StringBuilder tables = new StringBuilder();
            for (Host peer : sim.hosts())
                if (peer.isRunning()) tables.append('\n').append(NodesConf.text(context(peer)));
            return tables.toString();
        }

        Host ownerOf(int slot) {
            return members.stream()
                    .filter(peer ->
                            peer.isRunning() && context(peer).cluster.self.slots.get(slot))
                    .findFirst()
                    .orElseThrow();
        }
    }

    @Test
    void theReplicaWithTheHigherOffsetWinsAndTheObserverReportsEachStep() {
        TestCluster testCluster = new TestCluster(1);
        Host master = testCluster.ownerOf(0);
        String id = TestCluster.context(master).cluster.self.id;
        List<Host> replicas = testCluster.members.stream()
                .filter(peer -> peer != master && TestCluster.context(peer).cluster.self.master == null
                        || TestCluster.context(peer).cluster.self.master != null)
                .toList();
        Host behind = replicas.getLast();
        testCluster.sim.command(behind, new RedisCommand.Replicate(id));
        Host ahead = testCluster.members.get(MASTERS);
        testCluster.sim.command(ahead, new RedisCommand.SetOffset(100));
        testCluster.sim.command(behind, new RedisCommand.SetOffset(99));
        testCluster.sim.runFor(Duration.ofSeconds(5));
        testCluster.seen.clear();
        testCluster.sim.crash(master);
        testCluster.await(
                "another one owns the slots",
                () -> TestCluster.context(testCluster.observer)
                        .slots
                        .ownerOf(0)
                        .id
                        .equals(TestCluster.context(ahead).cluster.self.id));
        assertThat(testCluster.seen)
                .extracting(ClusterEvent::kind)
                .containsSubsequence(
                        Kind.SUSPECTED, Kind.FAILED, Kind.VOTES_REQUESTED, Kind.SLOTS_MOVED, Kind.PROMOTED);
        ClusterEvent promoted = testCluster.seen.stream()
                .filter(event -> event.kind() == Kind.PROMOTED)
                .findFirst()
                .orElseThrow();
        assertThat(String.join("\n", promoted.evidence()))
                .containsSubsequence("suspects", "marked as failed", "requests votes");

        testCluster.sim.restart(master);
        testCluster.await("the old master follows the new one", testCluster::isConverged);
        assertThat(TestCluster.context(master).cluster.self.master).isNotNull();
    }

    @Test
    @Tag("slow")
    void aMasterPausesUntilTheReplicaHasItsData() {
        TestCluster testCluster = new TestCluster(4);
        Host master = testCluster.ownerOf(0);
        Host replica = testCluster.members.get(MASTERS + testCluster.members.indexOf(master));
        testCluster.sim.command(master, new RedisCommand.SetOffset(100));
        testCluster.sim.command(replica, new RedisCommand.SetOffset(99));
        testCluster.sim.runFor(Duration.ofSeconds(3));
        testCluster.seen.clear();
        testCluster.sim.command(replica, new RedisCommand.Failover());
        testCluster.sim.runFor(Duration.ofSeconds(8));
        assertThat(testCluster.seen)
                .as("the replica never had all data")
                .extracting(ClusterEvent::kind)
                .containsExactly(Kind.PAUSED);

        testCluster.sim.command(replica, new RedisCommand.Failover());
        testCluster.sim.runFor(Duration.ofSeconds(1));
        assertThat(testCluster.ownerOf(0)).isSameAs(master);
        testCluster.sim.command(replica, new RedisCommand.SetOffset(100));
        testCluster.sim.runFor(Duration.ofSeconds(1));
        assertThat(testCluster.ownerOf(0)).isSameAs(replica);
        testCluster.await("the old master follows the new one", testCluster::isConverged);
        ClusterEvent promoted = testCluster.seen.stream()
                .filter(event -> event.kind() == Kind.PROMOTED)
                .findFirst()
                .orElseThrow();
        assertThat(String.join("\n", promoted.evidence())).containsSubsequence("paused writes", "requests votes");
    }

    @Test
    @Tag("slow")
    void aMasterWithoutReplicasGetsOneOfAnother() {
        TestCluster testCluster = new TestCluster(5);
        List<ClusterNode> masters = new ArrayList<>();
        for (Host peer : testCluster.members.subList(0, MASTERS)) masters.add(TestCluster.context(peer).cluster.self);
        testCluster.sim.command(testCluster.members.get(MASTERS), new RedisCommand.Replicate(masters.get(1).id));
        testCluster.sim.runFor(Duration.ofSeconds(30));
        assertThat(TestCluster.context(testCluster.members.get(MASTERS)).cluster.self.master.id)
                .as("an operator wants the first master to have none")
                .isEqualTo(masters.get(1).id);
        testCluster.sim.crash(testCluster.members.get(MASTERS + 2));
        testCluster.await(
                "one replica has moved",
                () -> TestCluster.context(testCluster.observer)
                                .cluster
                                .replicasOf(TestCluster.context(testCluster.observer)
                                        .cluster
                                        .find(masters.get(2).id))
                                .size()
                        == 2);
        testCluster.sim.runFor(TIMEOUT);
        assertThat(TestCluster.context(testCluster.observer)
                        .cluster
                        .replicasOf(TestCluster.context(testCluster.observer)
                                .cluster
                                .find(masters.get(1).id)))
                .hasSize(1);
    }

    static LongStream seeds() {
        Long seed = Long.getLong("grapevine.seed");
        if (seed != null) return LongStream.of(seed);
        LongStream fixed = LongStream.rangeClosed(1, 10);
        return Boolean.getBoolean("grapevine.nightly")
                ? LongStream.concat(fixed, new SplittableRandom().longs(100, 0, Long.MAX_VALUE))
                : fixed;
    }

    @ParameterizedTest(name = "-Dgrapevine.seed={0}")
    @MethodSource("seeds")
    @Tag("slow")
    void crashesAndPartitionsNeverGiveASlotTwoOwnersInOneEpoch(long seed) {
        TestCluster testCluster = new TestCluster(seed);
        RandomGenerator random = testCluster.sim.random();
        for (int step = 0; step < 8; step++) {
            Host host = testCluster.members.get(random.nextInt(MEMBERS));
            switch (random.nextInt(5)) {
                case 0 -> {
                    if (host.isUp()) testCluster.sim.crash(host);
                }
                case 1 -> {
                    if (host.isUp()) testCluster.sim.powerOff(host);
                }
                case 2 -> {
                    int[] groups = new int[MEMBERS + 1];
                    for (int i = 0; i < MEMBERS; i++) groups[i] = random.nextInt(2);
                    testCluster.sim.network().heal().partition(new Partition.Groups(groups));
                }
                case 3 -> testCluster.sim.network().heal();
                default -> testCluster.sim.command(host, new RedisCommand.Failover());
            }
            if (random.nextBoolean())
                for (Host peer : testCluster.members) if (!peer.isUp()) testCluster.sim.restart(peer);
            testCluster.sim.runFor(Duration.ofMillis(random.nextInt(12_000)));
        }
        testCluster.sim.network().heal();
        for (Host peer : testCluster.members) if (!peer.isUp()) testCluster.sim.restart(peer);
        testCluster.await("the cluster is whole again", testCluster::isConverged);
    }

    @Test
    @Tag("slow")
    void anObserverChangesNothing() {
        TestCluster testCluster = new TestCluster(2);
        testCluster.sim.runFor(TIMEOUT);
        BitSet none = new BitSet();
        for (Host peer : testCluster.members) {
            ClusterNode observer =
                    TestCluster.context(peer).cluster.find(TestCluster.context(testCluster.observer).cluster.self.id);
            assertThat(observer.slots).isEqualTo(none);
            assertThat(observer.is(Flags.PFAIL | Flags.FAIL)).isFalse();
        }
        assertThat(testCluster.seen)
                .extracting(ClusterEvent::kind)
                .doesNotContain(Kind.SUSPECTED, Kind.FAILED, Kind.EVICTED);
        assertThat(TestCluster.context(testCluster.observer).metrics)
                .doesNotContainKeys("fail_sent", "auth-req_sent", "auth-ack_sent", "update_sent");
    }

    @Test
    @Tag("slow")
    void observersDoNotBringBackANodeThatOperatorsRemoved() {
        TestCluster testCluster = new TestCluster(3);
        Host second = testCluster.sim.add(new Node(true, new ArrayList<>()));
        testCluster.sim.runFor(Duration.ofMillis(1));
        testCluster.sim.command(
                second, new RedisCommand.Meet(testCluster.members.getFirst().address()));
        testCluster.sim.runFor(Duration.ofSeconds(10));
        Host replica = testCluster.members.getLast();
        String id = TestCluster.context(replica).cluster.self.id;
        testCluster.sim.crash(replica);
        testCluster.sim.runFor(Duration.ofSeconds(10));
        List<Host> others = testCluster.members.subList(0, MEMBERS - 1);
        for (Host peer : others) testCluster.sim.command(peer, new RedisCommand.Forget(id));
        testCluster.sim.runFor(TIMEOUT); // at least twice the blacklist time
        for (Host peer : others)
            assertThat(TestCluster.context(peer).cluster.find(id)).isNull();
        assertThat(TestCluster.context(second).cluster.find(id))
                .as("the observers did not get CLUSTER FORGET")
                .isNotNull();

        // The same with a node that keeps running.
        Host running = testCluster.members.get(MEMBERS - 2);
        String other = TestCluster.context(running).cluster.self.id;
        List<Host> rest = testCluster.members.subList(0, MEMBERS - 2);
        for (Host peer : rest) testCluster.sim.command(peer, new RedisCommand.Forget(other));
        testCluster.sim.runFor(TIMEOUT);
        for (Host peer : rest)
            assertThat(TestCluster.context(peer).cluster.find(other)).isNull();
    }
}
