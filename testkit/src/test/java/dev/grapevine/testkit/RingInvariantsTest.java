package dev.grapevine.testkit;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;

import dev.grapevine.Grapevine;
import dev.grapevine.sim.Host;
import dev.grapevine.sim.Loss;
import dev.grapevine.sim.Partition;
import dev.grapevine.sim.Simulation;
import java.util.BitSet;
import java.util.Map;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Tag;

/**
 * Overlapping faults in quick succession, on the scale of a lease, against a ring with more members than voters. For more
 * seeds: {@code -Dgrapevine.seeds=10000}.
 */
class RingInvariantsTest {
    @GrapevineTest(nodes = 5, seeds = 8)
    @Tag("slow")
    void noKeyHasTwoOwnersAndTokensGrow(SimulatedCluster cluster) {
        search(cluster);
    }

    @GrapevineTest(nodes = 30, seeds = 2)
    @Tag("slow")
    void alsoIfRenewalsAreBatched(SimulatedCluster cluster) {
        cluster.settings(index -> Grapevine.builder("node-" + index).tags(Map.of("zone", "z" + index % 2)));
        search(cluster);
    }

    private static void search(SimulatedCluster cluster) {
        RandomGenerator random = cluster.random();
        Simulation simulation = cluster.simulation();
        OwnershipMonitor monitor = new OwnershipMonitor(cluster, random.nextInt(3, 6));
        monitor.awaitOwners(ofSeconds(10));
        for (int step = 0; step < 25; step++) {
            injectFault(cluster, monitor, random.nextInt(cluster.size()));
            monitor.runFor(ofMillis(random.nextInt(random.nextBoolean() ? 300 : 6_000)));
        }
        simulation.network().heal();
        for (int i = 0; i < cluster.size(); i++) {
            simulation.setInboundLoss(simulation.hosts().get(i), new Loss.Independent(0));
            cluster.resume(i);
            cluster.start(i).setTags(Map.of());
        }
        monitor.runFor(ofSeconds(5));
        monitor.awaitOwners(ofSeconds(120)); // a recovery waits for members that flap damping has quarantined
    }

    private static void injectFault(SimulatedCluster cluster, OwnershipMonitor monitor, int node) {
        RandomGenerator random = cluster.random();
        Simulation simulation = cluster.simulation();
        Host host = simulation.hosts().get(node);
        BitSet side = BitSet.valueOf(new long[] {random.nextInt(1 << cluster.size())});
        boolean runs = host.isUp() && !cluster.node(node).isClosed();
        switch (random.nextInt(14)) {
            case 0 -> simulation.network().heal().partition(Partition.isolate(side));
            case 1 ->
                simulation.network().partition(new Partition.OneWay(side, BitSet.valueOf(new long[] {1L << node})));
            case 2 ->
                simulation.network().partition(new Partition.OneWay(BitSet.valueOf(new long[] {1L << node}), side));
            case 3, 4, 5 -> simulation.network().heal();
            case 6 -> simulation.setInboundLoss(host, new Loss.Independent(random.nextBoolean() ? 0 : 0.6));
            case 7 -> {
                cluster.resume(node);
                cluster.restart(node);
            }
            case 8, 9 -> {
                if (!runs) return;
                if (random.nextBoolean()) cluster.pause(node);
                else simulation.suspend(host);
                cluster.after(ofMillis(random.nextInt(7_000)), () -> cluster.resume(node));
            }
            case 10 -> {
                if (runs) cluster.node(node).setTags(Map.of("weight", "" + random.nextInt(3)));
            }
            case 11 -> simulation.drift(host, random.nextLong(-47_000_000, 47_000_000));
            case 12 -> {
                if (!runs) return;
                cluster.node(node).close();
                cluster.start(node);
            }
            default -> {
                if (runs) monitor.ring(node).onRevoked(lost -> cluster.runFor(ofSeconds(1)));
            }
        }
    }
}
