package dev.grapevine.redis.engine;

import dev.grapevine.redis.bus.Flags;
import org.jspecify.annotations.Nullable;

/** Replica migration: an orphaned master gets a replica from the master that has the most. */
record ReplicaMigration(RedisContext context) {
    private static final long DELAY_MILLIS = 5_000;
    private static final int MIN_REPLICAS = 2; // a master keeps its last replica

    /** Runs once a second. */
    void tick() {
        ClusterNode self = context.cluster.self;
        int maxReplicas = 0;
        ClusterNode orphan = null;
        for (ClusterNode node : context.cluster.nodes()) {
            int replicas = count(node, null);
            maxReplicas = Math.max(maxReplicas, replicas);
            boolean isOrphan = replicas == 0 && node.isVoting() && node.is(Flags.MIGRATE_TO) && !node.is(Flags.FAIL);
            if (!isOrphan) node.orphanedAt = 0;
            else if (node.orphanedAt == 0) node.orphanedAt = context.now();
            else if (context.now() - node.orphanedAt > DELAY_MILLIS) orphan = node;
        }
        if (self.master == null || orphan == null || context.slots.isDown()) return;
        if (maxReplicas < MIN_REPLICAS || count(self.master, null) < maxReplicas) return;
        // Each candidate decides independently; the one with the smallest id migrates.
        for (ClusterNode node : context.cluster.nodes())
            if (count(node, null) == maxReplicas && count(node, self) > 0) return;
        context.election.replicate(orphan);
    }

    /** Counts a master's working replicas; if {@code before} is given, only those with a smaller id. */
    private int count(ClusterNode master, @Nullable ClusterNode before) {
        int count = 0;
        for (ClusterNode replica : context.cluster.replicasOf(master))
            if (!replica.is(Flags.PFAIL | Flags.FAIL) && (before == null || replica.id.compareTo(before.id) < 0))
                count++;
        return count;
    }
}
