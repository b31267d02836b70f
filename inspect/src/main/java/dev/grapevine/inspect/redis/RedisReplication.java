package dev.grapevine.inspect.redis;

import dev.grapevine.inspect.Condition;
import java.util.List;

/** Checks that each replica has applied what its master had written by the earlier poll, however busy they are. */
record RedisReplication(RedisTopology cluster, RedisTopology earlier, Condition.Builder replication) {
    /** Counts replicas as well as clients. */
    static final String OVERFLOWS = "client_output_buffer_limit_disconnections";

    private static final int MAX_SILENCE_SECONDS = 10; // the default of min-replicas-max-lag

    void check() {
        List<RedisNodeLine> replicas =
                cluster.servers().stream().filter(node -> node.is("slave")).toList();
        if (replicas.isEmpty()) replication.verified("the cluster has no replicas");
        replicas.forEach(this::checkReplica);
        cluster.responding().forEach(this::checkAcks);
        cluster.responding().forEach(this::checkOverflows);
    }

    /** Returns how many links to replicas a master has lost between two replies. Each link begins with a sync. */
    static long closedLinks(RedisReply now, RedisReply before) {
        long opened = now.increaseOf("sync_full", before) + now.increaseOf("sync_partial_ok", before);
        return Math.max(0, opened - now.increaseOf("connected_slaves", before));
    }

    /** The replica may be back already, and the next burst of writes would disconnect it again. */
    private void checkOverflows(RedisNodeLine master) {
        RedisReply now = cluster.replyOf(master);
        RedisReply before = earlier.replyOf(master);
        if (now.hasRisen(OVERFLOWS, before) && closedLinks(now, before) > 0)
            replication.degraded(
                    master.name() + " has just disconnected a replica (inferred): see client-output-buffer-limit");
    }

    private void checkReplica(RedisNodeLine replica) {
        RedisReply reply = cluster.replyOf(replica);
        RedisNodeLine master = cluster.node(replica.master());
        if (reply.field("master_link_status").equals("down"))
            replication.degraded("the replication link from " + cluster.nameOf(replica.master()) + " to "
                    + replica.name()
                    + (reply.field("master_sync_in_progress").equals("1") ? " is down (synchronizing)" : " is down"));
        else if (master == null
                || !reply.isComplete()
                || !reply.field("master_replid").equals(earlier.replyOf(master).field("master_replid")))
            replication.notObserved("the offset of " + replica.name() + " cannot be compared with its master's");
        else checkOffset(replica, master);
    }

    private void checkOffset(RedisNodeLine replica, RedisNodeLine master) {
        long missing = earlier.replyOf(master).number("master_repl_offset")
                - cluster.replyOf(replica).number("slave_repl_offset");
        if (missing <= 0) replication.verified("the links are up, and the offsets follow the masters'");
        else
            replication.degraded(
                    replica.name() + " is " + (missing < 1_000_000 ? missing + " bytes" : missing / 1_000_000 + " MB")
                            + " behind " + master.name() + ", which a failover would lose");
    }

    /** Finds a link that counts as up until {@code repl-timeout}, although the replica's acks, one a second, have stopped. */
    private void checkAcks(RedisNodeLine master) {
        RedisReply reply = cluster.replyOf(master);
        for (int i = 0; !reply.field("slave" + i).isEmpty(); i++) {
            String link = "slave" + i;
            long silence = reply.number(link, "lag");
            if (reply.field(link, "state").equals("online") && silence > MAX_SILENCE_SECONDS)
                replication.degraded("replication from " + master.name() + " to " + reply.field(link, "ip") + ":"
                        + reply.field(link, "port") + " has stalled for " + silence + " s");
        }
    }
}
