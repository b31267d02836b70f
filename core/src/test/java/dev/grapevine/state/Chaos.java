package dev.grapevine.state;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/**
 * Random faults and writes, drawn from the cluster's random generator. The cluster checks its invariants after each
 * event.
 */
final class Chaos {
    private static final long INTERVAL = 100_000_000L;

    /** What a run has much of. */
    enum Mix {
        LOSS,
        LOSS_AND_BURSTS,
        /** Messages often outlive the process that they were meant for. */
        DUPLICATES_AND_RESTARTS
    }

    private Chaos() {}

    /** Makes a random live node write or delete a key, and sometimes await replication. */
    static void write(StateCluster cluster, int keys) {
        RandomGenerator random = cluster.random();
        int node = random.nextInt(cluster.nodes.length);
        if (!cluster.up[node]) return;
        StateKey key = key(cluster, node, keys);
        Entry current = cluster.nodes[node].store().get(key);
        // Sometimes write with a stale causal context.
        VersionVector context =
                key.isShared() && current != null && random.nextInt(3) == 0 ? olderContext(current, random) : null;
        int before = cluster.updates.size();
        if (random.nextInt(3) == 0) cluster.write(node, key, null, context);
        else cluster.write(node, key, value(random), context);
        if (cluster.updates.size() == before || random.nextInt(4) != 0) return;
        LocalWrite write = cluster.updates.getLast();
        if (write.version() > 0) cluster.awaitReplication(node, write, random.nextInt(3) - 1);
    }

    /** Makes a random live node write so much at once that its peers have to pull it. */
    private static void burst(StateCluster cluster) {
        int node = cluster.random().nextInt(cluster.nodes.length);
        for (int i = 0; i < 50 && cluster.up[node]; i++) {
            StateKey key = key(cluster, node, 12);
            byte[] value = new byte[1024];
            cluster.random().nextBytes(value);
            cluster.write(node, key, cluster.random().nextInt(8) == 0 ? null : value, null);
        }
    }

    private static StateKey key(StateCluster cluster, int node, int keys) {
        String name = "k" + cluster.random().nextInt(keys);
        return switch (cluster.random().nextInt(3)) {
            case 0 -> cluster.nodeStateKey(node, name);
            case 1 -> StateKey.shared(Namespaces.multiValueMap("x"), name);
            default -> StateKey.shared(Namespaces.lwwMap("x"), name);
        };
    }

    private static byte[] value(RandomGenerator random) {
        byte[] value = Long.toString(random.nextLong(1 << 20)).getBytes(StandardCharsets.UTF_8);
        if (random.nextInt(30) != 0) return value;
        byte[] large = new byte[1025 + random.nextInt(150_000)];
        random.nextBytes(large);
        return large;
    }

    private static VersionVector olderContext(Entry current, RandomGenerator random) {
        VersionVector context = VersionVector.EMPTY;
        for (Sibling sibling : current.siblings())
            if (random.nextBoolean()) context = context.with(sibling.origin(), sibling.version());
        return context;
    }

    /** Runs {@code rounds} rounds with faults, then runs without faults until all nodes converge. */
    static StateCluster run(int nodes, long seed, int rounds) {
        return run(nodes, seed, rounds, Mix.LOSS);
    }

    static StateCluster run(int nodes, long seed, int rounds, Mix mix) {
        boolean hasDuplicates = mix == Mix.DUPLICATES_AND_RESTARTS;
        StateSettings settings = StateCluster.settings(INTERVAL, seed % 3 == 0 ? 20_000 : 1 << 20);
        int spareOrigins = (int) (seed % 3); // prune version vectors early, so that it happens often
        StateCluster cluster = new StateCluster(
                settings,
                seed,
                Stream.generate(() -> Stores.empty(spareOrigins)).limit(nodes).toList());
        cluster.datagramBytes = 400;
        RandomGenerator random = cluster.random();
        cluster.network.loss(random.nextDouble() * (hasDuplicates ? 0.25 : 0.5));
        cluster.network.duplicates(hasDuplicates ? 0.3 + random.nextDouble() * 0.6 : random.nextDouble() * 0.2);
        cluster.network.delay(200_000, 1_000_000 + random.nextLong((hasDuplicates ? 4 : 2) * INTERVAL));
        for (int i = 0; i < nodes; i++) cluster.skewMillis[i] = random.nextLong(200_000) - 100_000;
        List<Snapshot> disks = new ArrayList<>();
        for (int i = 0; i < nodes; i++) disks.add(Stores.snapshot(Stores.empty()));
        for (int round = 0; round < rounds; round++) {
            for (int i = random.nextInt(4); i > 0; i--) write(cluster, 4);
            if (mix == Mix.LOSS_AND_BURSTS && random.nextInt(3) == 0) burst(cluster);
            switch (random.nextInt(hasDuplicates ? 12 : 30)) {
                case 0 -> cluster.partition(0, 1);
                case 1 -> cluster.partition(0, 0, 1, 2);
                case 2, 3, 4 -> cluster.heal();
                case 5 -> cluster.crash(random.nextInt(nodes));
                case 6, 7, 8 -> {
                    int node = random.nextInt(nodes);
                    StateStore store = Stores.empty(spareOrigins);
                    if (random.nextBoolean()) disks.get(node).fill(store);
                    cluster.restart(node, store);
                }
                case 9, 10 -> {
                    int node = random.nextInt(nodes);
                    disks.set(node, Stores.snapshot(cluster.nodes[node].store()));
                }
                default -> {}
            }
            cluster.runFor(random.nextLong(8 * INTERVAL));
            checkNothingIsLost(cluster);
        }
        cluster.network.loss(0);
        cluster.heal();
        for (int i = 0; i < nodes; i++) if (!cluster.up[i]) cluster.restart(i, Stores.empty(spareOrigins));
        cluster.runUntilConverged(300 * StateCluster.SECOND);
        checkNothingIsLost(cluster);
        return cluster;
    }

    private static void checkNothingIsLost(StateCluster cluster) {
        for (StateReplica node : cluster.nodes) {
            String lost = cluster.history.findLost(node.store());
            if (!lost.isEmpty())
                throw new AssertionError(node.nodeStateOrigin() + " at " + cluster.network.nowNanos() + ": " + lost);
        }
    }
}
