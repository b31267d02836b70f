package dev.grapevine.redis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Event;
import dev.grapevine.redis.RedisEvent.Happened;
import dev.grapevine.redis.RedisEvent.Kind;
import dev.grapevine.redis.bus.Flags;
import dev.grapevine.sim.Cut;
import dev.grapevine.sim.Disk;
import dev.grapevine.sim.Host;
import dev.grapevine.sim.MachineFactory;
import dev.grapevine.sim.Observer;
import dev.grapevine.sim.Simulation;
import dev.grapevine.sim.Start;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;

/** Clusters of our own nodes alone: three masters, three replicas that take over, and an observer. */
class SimulatedClusterTest {
    private static final int MASTERS = 3;
    private static final int MEMBERS = 2 * MASTERS;
    private static final long TIMEOUT_MILLIS = 2_000;
    private static final int SEEDS = Integer.getInteger("redis.seeds", 10);
    private static final Duration LONG = Duration.ofMinutes(3);

    /** Starts a node with what its disk has, and stores what it wants to be stored. */
    private record Node(boolean isObserver, List<Happened> happened) implements MachineFactory {
        @Override
        public RedisMachine start(Start start) {
            String stored = start.disk().read("nodes.conf") instanceof String text ? text : "";
            String id = stored.isEmpty() ? RedisSettings.randomId(start.random()) : RedisSettings.idIn(stored);
            RedisSettings settings = new RedisSettings(
                    id, start.address().host(), 6379, start.address().port(), TIMEOUT_MILLIS, isObserver);
            return new RedisMachine(settings, stored, start.random());
        }

        @Override
        public void published(Event event, Disk disk) {
            if (event instanceof RedisEvent.Changed(String nodesConf)) disk.write("nodes.conf", nodesConf);
            if (event instanceof Happened each) happened.add(each);
        }
    }

    private static final class Lab {
        final Simulation sim;
        final List<Host> members = new ArrayList<>();
        final List<Happened> seen = new ArrayList<>(); // by the observer
        final Host observer;

        Lab(long seed) {
            sim = Simulation.of(seed);
            for (int i = 0; i < MEMBERS; i++) members.add(sim.add(new Node(false, new ArrayList<>())));
            observer = sim.add(new Node(true, seen));
            sim.observe(new Observer() {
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
            for (Host each : sim.hosts())
                if (each != members.getFirst()) sim.command(members.getFirst(), new RedisCommand.Meet(each.address()));
            await(
                    "all know each other and have epochs of their own",
                    () -> sim.hosts().stream()
                            .allMatch(each -> context(each).cluster.nodes().size() == MEMBERS + 1
                                    && context(each).cluster.size() == MASTERS
                                    && epochs(each).size() == MASTERS));
            for (int i = 0; i < MASTERS; i++)
                sim.command(
                        members.get(MASTERS + i), new RedisCommand.Replicate(context(members.get(i)).cluster.self.id));
            await("every slot is served", this::isWhole);
            // Masters that have just met take new epochs without a vote. A fault meanwhile may give two masters the
            // same
            // epoch, until they meet again. With Redis, too.
            sim.runFor(Duration.ofSeconds(5));
        }

        static Context context(Host host) {
            return ((RedisMachine) host.machine()).context();
        }

        private static Set<Long> epochs(Host host) {
            Set<Long> epochs = new LinkedHashSet<>();
            for (ClusterNode each : context(host).cluster.nodes()) if (each.isVoting()) epochs.add(each.configEpoch);
            return epochs;
        }

        private void noSlotHasTwoOwnersInOneEpoch(Host changed) {
            ClusterNode one = context(changed).cluster.self;
            if (!one.isVoting()) return;
            for (Host host : members) {
                if (host == changed || !host.isRunning()) continue;
                ClusterNode other = context(host).cluster.self;
                if (other.isVoting() && other.configEpoch == one.configEpoch && one.slots.intersects(other.slots))
                    throw new AssertionError("seed " + sim.seed() + ": " + one.name() + " and " + other.name() + " own "
                            + Slots.text(one.slots) + " in epoch " + one.configEpoch);
            }
        }

        /** Everybody runs and agrees on one owner for each slot, who agrees too, and the replicas are shared out. */
        boolean isWhole() {
            for (Host each : sim.hosts()) {
                if (!each.isRunning() || context(each).claims.isDown()) return false;
                Cluster cluster = context(each).cluster;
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

        void await(String what, BooleanSupplier condition) {
            assertThat(sim.runUntil(condition, LONG))
                    .as(() -> what + ", seed " + sim.seed() + tables())
                    .isTrue();
        }

        private String tables() {
            StringBuilder tables = new StringBuilder();
            for (Host each : sim.hosts())
                if (each.isRunning()) tables.append('\n').append(NodesConf.text(context(each)));
            return tables.toString();
        }

        Host ownerOf(int slot) {
            return members.stream()
                    .filter(each ->
                            each.isRunning() && context(each).cluster.self.slots.get(slot))
                    .findFirst()
                    .orElseThrow();
        }
    }

    @Test
    void theReplicaWithMoreDataTakesOverAndTheObserverTellsTheStory() {
        Lab lab = new Lab(1);
        Host master = lab.ownerOf(0);
        String id = Lab.context(master).cluster.self.id;
        List<Host> replicas = lab.members.stream()
                .filter(each -> each != master && Lab.context(each).cluster.self.master == null
                        || Lab.context(each).cluster.self.master != null)
                .toList();
        Host behind = replicas.getLast();
        lab.sim.command(behind, new RedisCommand.Replicate(id));
        Host ahead = lab.members.get(MASTERS);
        lab.sim.command(ahead, new RedisCommand.SetOffset(100));
        lab.sim.command(behind, new RedisCommand.SetOffset(99));
        lab.sim.runFor(Duration.ofSeconds(5));
        lab.seen.clear();
        lab.sim.crash(master);
        lab.await(
                "another one owns the slots",
                () -> Lab.context(lab.observer).claims.ownerOf(0).id.equals(Lab.context(ahead).cluster.self.id));
        assertThat(lab.seen)
                .extracting(Happened::kind)
                .containsSubsequence(Kind.SUSPECTED, Kind.FAILED, Kind.VOTES_ASKED, Kind.SLOTS_TAKEN, Kind.PROMOTED);
        Happened promoted = lab.seen.stream()
                .filter(each -> each.kind() == Kind.PROMOTED)
                .findFirst()
                .orElseThrow();
        assertThat(String.join("\n", promoted.evidence()))
                .containsSubsequence("suspects", "given up", "asks for votes");

        lab.sim.restart(master);
        lab.await("the old master follows the new one", lab::isWhole);
        assertThat(Lab.context(master).cluster.self.master).isNotNull();
    }

    @Test
    void aMasterPausesUntilTheReplicaHasItsData() {
        Lab lab = new Lab(4);
        Host master = lab.ownerOf(0);
        Host replica = lab.members.get(MASTERS + lab.members.indexOf(master));
        lab.sim.command(master, new RedisCommand.SetOffset(100));
        lab.sim.command(replica, new RedisCommand.SetOffset(99));
        lab.sim.runFor(Duration.ofSeconds(3));
        lab.seen.clear();
        lab.sim.command(replica, new RedisCommand.TakeOver());
        lab.sim.runFor(Duration.ofSeconds(8));
        assertThat(lab.seen)
                .as("the replica never had all data")
                .extracting(Happened::kind)
                .containsExactly(Kind.PAUSED);

        lab.sim.command(replica, new RedisCommand.TakeOver());
        lab.sim.runFor(Duration.ofSeconds(1));
        assertThat(lab.ownerOf(0)).isSameAs(master);
        lab.sim.command(replica, new RedisCommand.SetOffset(100));
        lab.sim.runFor(Duration.ofSeconds(1));
        assertThat(lab.ownerOf(0)).isSameAs(replica);
        lab.await("the old master follows the new one", lab::isWhole);
        Happened promoted = lab.seen.stream()
                .filter(each -> each.kind() == Kind.PROMOTED)
                .findFirst()
                .orElseThrow();
        assertThat(String.join("\n", promoted.evidence())).containsSubsequence("takes no writes", "asks for votes");
    }

    @Test
    void aMasterWithoutReplicasGetsOneOfAnother() {
        Lab lab = new Lab(5);
        List<ClusterNode> masters = new ArrayList<>();
        for (Host each : lab.members.subList(0, MASTERS)) masters.add(Lab.context(each).cluster.self);
        lab.sim.command(lab.members.get(MASTERS), new RedisCommand.Replicate(masters.get(1).id));
        lab.sim.runFor(Duration.ofSeconds(30));
        assertThat(Lab.context(lab.members.get(MASTERS)).cluster.self.master.id)
                .as("an operator wants the first master to have none")
                .isEqualTo(masters.get(1).id);
        lab.sim.crash(lab.members.get(MASTERS + 2));
        lab.await(
                "one replica has moved",
                () -> Lab.context(lab.observer)
                                .cluster
                                .replicasOf(Lab.context(lab.observer).cluster.find(masters.get(2).id))
                                .size()
                        == 2);
        lab.sim.runFor(LONG);
        assertThat(Lab.context(lab.observer)
                        .cluster
                        .replicasOf(Lab.context(lab.observer).cluster.find(masters.get(1).id)))
                .hasSize(1);
    }

    @Test
    void crashesAndPartitionsNeverGiveASlotTwoOwnersInOneEpoch() {
        int first = Integer.getInteger("grapevine.seed", 1);
        for (int seed = first; seed < first + SEEDS; seed++) {
            Lab lab = new Lab(seed);
            RandomGenerator random = lab.sim.random();
            for (int step = 0; step < 8; step++) {
                Host host = lab.members.get(random.nextInt(MEMBERS));
                switch (random.nextInt(5)) {
                    case 0 -> {
                        if (host.isUp()) lab.sim.crash(host);
                    }
                    case 1 -> {
                        if (host.isUp()) lab.sim.powerOff(host);
                    }
                    case 2 -> {
                        int[] groups = new int[MEMBERS + 1];
                        for (int i = 0; i < MEMBERS; i++) groups[i] = random.nextInt(2);
                        lab.sim.network().heal().cut(new Cut.Groups(groups));
                    }
                    case 3 -> lab.sim.network().heal();
                    default -> lab.sim.command(host, new RedisCommand.TakeOver());
                }
                if (random.nextBoolean()) for (Host each : lab.members) if (!each.isUp()) lab.sim.restart(each);
                lab.sim.runFor(Duration.ofMillis(random.nextInt(12_000)));
            }
            lab.sim.network().heal();
            for (Host each : lab.members) if (!each.isUp()) lab.sim.restart(each);
            lab.await("the cluster is whole again", lab::isWhole);
        }
    }

    @Test
    void anObserverChangesNothing() {
        Lab lab = new Lab(2);
        lab.sim.runFor(LONG);
        BitSet none = new BitSet();
        for (Host each : lab.members) {
            ClusterNode observer = Lab.context(each).cluster.find(Lab.context(lab.observer).cluster.self.id);
            assertThat(observer.slots).isEqualTo(none);
            assertThat(observer.is(Flags.PFAIL | Flags.FAIL)).isFalse();
        }
        assertThat(lab.seen).extracting(Happened::kind).doesNotContain(Kind.SUSPECTED, Kind.FAILED, Kind.EVICTED);
        assertThat(Lab.context(lab.observer).counts)
                .doesNotContainKeys("fail_sent", "auth-req_sent", "auth-ack_sent", "update_sent");
    }

    @Test
    void observersDoNotBringBackANodeThatOperatorsRemoved() {
        Lab lab = new Lab(3);
        Host second = lab.sim.add(new Node(true, new ArrayList<>()));
        lab.sim.runFor(Duration.ofMillis(1));
        lab.sim.command(second, new RedisCommand.Meet(lab.members.getFirst().address()));
        lab.sim.runFor(Duration.ofSeconds(10));
        Host replica = lab.members.getLast();
        String id = Lab.context(replica).cluster.self.id;
        lab.sim.crash(replica);
        lab.sim.runFor(Duration.ofSeconds(10));
        List<Host> others = lab.members.subList(0, MEMBERS - 1);
        for (Host each : others) lab.sim.command(each, new RedisCommand.Forget(id));
        lab.sim.runFor(LONG); // twice as long as they refuse it
        for (Host each : others) assertThat(Lab.context(each).cluster.find(id)).isNull();
        assertThat(Lab.context(second).cluster.find(id))
                .as("nobody told the observers")
                .isNotNull();

        // The same with a node that runs on.
        Host running = lab.members.get(MEMBERS - 2);
        String other = Lab.context(running).cluster.self.id;
        List<Host> rest = lab.members.subList(0, MEMBERS - 2);
        for (Host each : rest) lab.sim.command(each, new RedisCommand.Forget(other));
        lab.sim.runFor(LONG);
        for (Host each : rest) assertThat(Lab.context(each).cluster.find(other)).isNull();
    }
}
