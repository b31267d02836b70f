package dev.grapevine.redis;

import dev.grapevine.redis.bus.Flags;
import org.jspecify.annotations.Nullable;

/** A master whose replicas have all failed or moved gets one from the master that has most. */
final class Migration {
    private static final long PATIENCE_MILLIS = 5_000;
    private static final int LEAST = 2; // a master keeps its last replica

    private final Context context;

    Migration(Context context) {
        this.context = context;
    }

    /** Once a second. */
    void tick() {
        ClusterNode self = context.cluster.self;
        int most = 0;
        ClusterNode orphan = null;
        for (ClusterNode each : context.cluster.nodes()) {
            int replicas = count(each, null);
            most = Math.max(most, replicas);
            boolean isOrphan = replicas == 0 && each.isVoting() && each.is(Flags.MIGRATE_TO) && !each.is(Flags.FAIL);
            if (!isOrphan) each.orphanedAt = 0;
            else if (each.orphanedAt == 0) each.orphanedAt = context.now();
            else if (context.now() - each.orphanedAt > PATIENCE_MILLIS) orphan = each;
        }
        if (self.master == null || orphan == null || context.claims.isDown()) return;
        if (most < LEAST || count(self.master, null) < most) return;
        // All candidates decide alone; the one with the smallest id moves.
        for (ClusterNode each : context.cluster.nodes()) if (count(each, null) == most && count(each, self) > 0) return;
        context.elections.follow(orphan);
    }

    /** How many replicas of a master work; of those, only the ones before a node if one is given. */
    private int count(ClusterNode master, @Nullable ClusterNode before) {
        int count = 0;
        for (ClusterNode each : context.cluster.replicasOf(master))
            if (!each.is(Flags.PFAIL | Flags.FAIL) && (before == null || each.id.compareTo(before.id) < 0)) count++;
        return count;
    }
}
