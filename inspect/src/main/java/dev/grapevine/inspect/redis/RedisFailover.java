package dev.grapevine.inspect.redis;

import dev.grapevine.inspect.Condition;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/** Tells whether a replica can replace a lost master, by the rules of the Redis Cluster specification. */
final class RedisFailover {
    /** The settings that decide how old a replica's data may be. */
    static final List<String> SETTINGS =
            List.of("cluster-replica-validity-factor", "cluster-node-timeout", "repl-ping-replica-period");

    /** With fewer, the others are no majority. */
    private static final int MIN_MASTERS = 3;

    private RedisFailover() {}

    /** Checks that each master that has replicas could be replaced by one. Having none is the operator's choice. */
    static void check(RedisTopology cluster, Condition.Builder failover, Collection<String> notes) {
        List<RedisNodeLine> alone = new ArrayList<>();
        for (RedisNodeLine master : cluster.masters())
            if (cluster.replicasOf(master).isEmpty()) alone.add(master);
            else if (cluster.masters().size() < MIN_MASTERS)
                failover.degraded("no replica can be elected, which takes at least " + MIN_MASTERS + " masters");
            else checkShard(cluster, master, failover, notes);
        if (alone.size() == cluster.masters().size()) failover.verified("no master has a replica");
        if (!alone.isEmpty()) notes.add("No replica is set up to take over from " + RedisTopology.names(alone) + ".");
        noteSharedHosts(cluster, notes);
    }

    /** Names the hosts that are a single point of failure. Whoever runs all servers on one host knows that. */
    private static void noteSharedHosts(RedisTopology cluster, Collection<String> notes) {
        List<String> hosts = cluster.servers().stream()
                .filter(server -> server.port() != 0) // otherwise its address is unknown
                .map(RedisNodeLine::host)
                .distinct()
                .toList();
        if (hosts.size() < 2) return;
        for (String host : hosts) {
            Predicate<RedisNodeLine> isThere =
                    server -> server.port() != 0 && server.host().equals(host);
            List<RedisNodeLine> masters =
                    cluster.masters().stream().filter(isThere).toList();
            String loss = "No failover can follow the loss of " + host + ", which has ";
            if (!masters.isEmpty() && 2 * masters.size() >= cluster.masters().size())
                notes.add(loss + masters.size() + " of " + cluster.masters().size() + " masters.");
            for (RedisNodeLine master : masters) {
                List<RedisNodeLine> replicas = cluster.replicasOf(master);
                if (!replicas.isEmpty() && replicas.stream().allMatch(isThere))
                    notes.add(loss + master.name() + " and all its replicas.");
            }
        }
    }

    private static void checkShard(
            RedisTopology cluster, RedisNodeLine master, Condition.Builder failover, Collection<String> notes) {
        List<String> obstacles = new ArrayList<>();
        List<RedisNodeLine> candidates = new ArrayList<>();
        for (RedisNodeLine replica : cluster.replicasOf(master)) {
            String obstacle = obstacle(cluster, replica);
            if (obstacle.isEmpty()) candidates.add(replica);
            else obstacles.add(replica.name() + ", " + obstacle);
        }
        for (RedisNodeLine replica : candidates) // any of them may win
        if (RedisWrites.isOutOfMemory(cluster.replyOf(replica)))
                failover.degraded(replica.name() + " is above its maxmemory, and would refuse writes as a master");
        // Only a note: whoever sets it prefers refusing writes to losing them.
        int remaining = cluster.replicasOf(master).size() - 1;
        for (RedisNodeLine replica : candidates)
            if (RedisWrites.requiredReplicas(cluster.replyOf(replica)) > remaining)
                notes.add("After a failover, " + replica.name() + " would refuse writes (min-replicas-to-write) until "
                        + master.name() + " returns or another replica joins it.");
        if (candidates.isEmpty())
            failover.degraded("no replica can replace " + master.name() + " (" + String.join("; ", obstacles) + ")");
        else if (candidates.stream()
                .anyMatch(replica -> isLinked(cluster, replica) && reachesMajority(cluster, replica)))
            failover.verified("a replica of each is connected, may fail over, and reaches the voters");
        else failover.notObserved("no replica of " + master.name() + " is known to reach both it and the voters");
    }

    /** Checks that clients could follow a failover, given the replicas that fail at their announced address. */
    static void checkRoutes(
            RedisTopology cluster,
            Map<String, RedisFailure> unreached,
            boolean isAmongClients,
            Condition.Builder failover) {
        for (RedisNodeLine replica : cluster.responding()) {
            RedisFailure failure = unreached.get(replica.id());
            if (failure == null || !obstacle(cluster, replica).isEmpty()) continue;
            String clause = "the replica " + failure.describe(replica.name(), "requests");
            if (failure.kind() == RedisFailure.Kind.WRONG_ADDRESS && isAmongClients)
                failover.degraded(clause + ", so clients could not follow a failover to it");
            else failover.notObserved(clause);
        }
    }

    /** Returns why a replica would not stand for election, as a relative clause; empty if nothing shows that. */
    private static String obstacle(RedisTopology cluster, RedisNodeLine replica) {
        if (replica.is("nofailover")) return "which has cluster-replica-no-failover set";
        if (isTooOld(cluster, replica)) return "whose data is older than cluster-replica-validity-factor allows";
        return cluster.problemOf(replica);
    }

    /** Returns false if the settings cannot be read. One node timeout is allowed for detecting the master's failure. */
    private static boolean isTooOld(RedisTopology cluster, RedisNodeLine replica) {
        RedisReply reply = cluster.replyOf(replica);
        long factor = reply.number("cluster-replica-validity-factor");
        long limitMillis =
                reply.number("repl-ping-replica-period") * 1000 + reply.number("cluster-node-timeout") * (factor + 1);
        return factor > 0
                && (!hasData(cluster, replica) || reply.number("master_link_down_since_seconds") * 1000 > limitMillis);
    }

    private static boolean isLinked(RedisTopology cluster, RedisNodeLine replica) {
        return cluster.replyOf(replica).field("master_link_status").equals("up");
    }

    /** Returns whether a majority is left without the replica's own master. */
    private static boolean reachesMajority(RedisTopology cluster, RedisNodeLine replica) {
        return voters(cluster, replica) - 1 > cluster.masters().size() / 2;
    }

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
                        .thenComparing(replica -> !isTooOld(cluster, replica))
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
        if (isTooOld(cluster, best))
            return none + "the data of its replicas is older than cluster-replica-validity-factor allows." + force;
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
