package dev.grapevine.inspect.redis;

import java.util.Comparator;
import java.util.List;

/** Tells whether a replica can replace a lost master, by the rules of the Redis Cluster specification. */
final class RedisFailover {
    private RedisFailover() {}

    /** Returns why no failover can come and what to do, or else which replica may take over. */
    static String outlook(RedisTopology cluster, RedisNodeLine master) {
        if (cluster.isLoading(master)) return waitFor(master.name());
        String none = "No failover can come for " + master.name() + ": ";
        List<RedisNodeLine> all = cluster.replicasOf(master);
        if (cluster.isRunning(master)
                && all.stream().noneMatch(replica -> cluster.responds(replica) && hasData(cluster, replica)))
            return master.name() + " is running, and serves again once the other masters reach its bus port, "
                    + master.busPort() + ".";
        if (all.isEmpty()) return none + "it has no replica. Bring it back with its nodes.conf and data.";
        List<RedisNodeLine> replicas = all.stream().filter(cluster::responds).toList();
        if (replicas.isEmpty() && all.stream().allMatch(cluster::isLost))
            return none + "its replicas do not respond either. Bring back the master or a replica.";
        if (replicas.isEmpty())
            return "Whether a failover can come for " + master.name() + " is unknown: its replicas do not respond.";

        RedisNodeLine best = replicas.stream()
                .max(Comparator.comparing((RedisNodeLine replica) -> hasData(cluster, replica))
                        .thenComparing(replica -> !replica.is("nofailover"))
                        .thenComparing(replica -> offset(cluster, replica)))
                .orElseThrow();
        int masters = cluster.masters().size();
        int quorum = masters / 2 + 1;
        long voters = replicas.stream()
                .mapToLong(replica -> voters(cluster, replica))
                .max()
                .orElseThrow();
        if (!hasData(cluster, best))
            return "No replica of " + master.name()
                    + " has been connected to it since starting, so no failover can come"
                    + " unless cluster-replica-validity-factor is 0. Bring back the master.";
        if (voters < quorum)
            return none + "it takes the votes of " + quorum + " of " + masters + " masters, and its replicas reach "
                    + voters + ". Bring masters back or, if they are gone for good, run CLUSTER FAILOVER TAKEOVER on "
                    + best.name() + ".";
        String force = " Run CLUSTER FAILOVER FORCE on " + best.name() + ".";
        if (best.is("nofailover")) return none + "its replicas have cluster-replica-no-failover set." + force;
        if (master.is("noaddr") && !cluster.statusOf(master).equals("failed"))
            return none + "Redis never marks a master without an address as failed. Check that " + best.name()
                    + " still has the data, then run CLUSTER FAILOVER FORCE on it.";
        if (!cluster.statusOf(master).equals("failed"))
            return best.name() + " can replace " + master.name()
                    + " once the other masters agree that it has failed (inferred).";
        return best.name() + " should replace " + master.name() + " within seconds (inferred). If not, its data may be"
                + " older than cluster-replica-validity-factor allows: run CLUSTER FAILOVER FORCE on it.";
    }

    /** Returns the advice for a master that is loading. */
    static String waitFor(String master) {
        return "Wait until " + master
                + " has loaded its data; a restart would start over. INFO persistence shows the progress.";
    }

    /** Returns how many working masters a replica can ask for their vote. */
    private static long voters(RedisTopology cluster, RedisNodeLine replica) {
        RedisReply view = cluster.replyOf(replica);
        return cluster.masters().stream()
                .filter(master ->
                        !cluster.isLost(master) && view.statusOf(master.id()).equals("alive"))
                .count();
    }

    private static boolean hasData(RedisTopology cluster, RedisNodeLine replica) {
        return !cluster.replyOf(replica).field("master_link_down_since_seconds").equals("-1");
    }

    private static long offset(RedisTopology cluster, RedisNodeLine replica) {
        return cluster.replyOf(replica).number("slave_repl_offset");
    }
}
