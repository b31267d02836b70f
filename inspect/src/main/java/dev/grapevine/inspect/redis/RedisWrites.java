package dev.grapevine.inspect.redis;

import dev.grapevine.inspect.Condition;
import dev.grapevine.inspect.redis.RedisFailure.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Checks that every master accepts writes: the inspector's small one, and those of its other clients. */
record RedisWrites(RedisTopology cluster, RedisTopology earlier, Condition.Builder writes) {
    private static final List<String> REFUSALS = List.of("OOM", "MISCONF", "NOREPLICAS");
    private static final long LARGE_REQUEST_BYTES = 4 << 20;

    /** Checks all masters, given the probes of each by its id. */
    void check(Map<String, List<RedisProbe>> probes) {
        boolean mayWrite = probes.values().stream().flatMap(List::stream).anyMatch(probe -> probe.write() == null);
        List<RedisNodeLine> untried = new ArrayList<>();
        for (RedisNodeLine master : cluster.masters())
            probes.getOrDefault(master.id(), List.of()).stream()
                    .filter(probe -> probe.read() == null || probe.read().kind() == Kind.DENIED)
                    .findFirst()
                    .ifPresentOrElse(probe -> checkMaster(master, probe, mayWrite), () -> untried.add(master));
        if (!untried.isEmpty()) writes.notObserved("no write could be tried on " + RedisTopology.names(untried));
    }

    private void checkMaster(RedisNodeLine master, RedisProbe probe, boolean mayWriteElsewhere) {
        String name = master.name();
        RedisReply now = cluster.replyOf(master);
        RedisReply before = earlier.replyOf(master);
        RedisFailure failure = probe.write();
        if (failure != null && failure.affectsAllClients()) {
            writes.down(failure.describe(name, "writes"));
            return;
        }
        if (failure == null) writes.verified("SET is accepted in a transaction, which is then discarded");
        else if (failure.kind() != Kind.DENIED || !now.isComplete())
            writes.notObserved(failure.describe(name, "writes"));
        else if (mayWriteElsewhere)
            writes.down(name + " denies this user the writes that other masters allow (" + failure.reason() + ")");
        else {
            if (!probe.hasOwnUser())
                writes.notObserved("the default user may not write (NOPERM): if that is intended, name a --user");
            boolean hasWritten = now.hasRisen("rdb_changes_since_last_save", before);
            checkPreconditions(name, now, hasWritten);
            checkPause(name, probe.pause(), now, hasWritten);
        }
        for (String error : REFUSALS)
            if (now.hasRisen("errorstat_" + error, before))
                writes.down(name + " has just refused writes (" + error + ")");
        checkHeadroom(name, now);
    }

    /** For a user that may not write: checks in {@code INFO} what the server checks before a write. */
    private void checkPreconditions(String master, RedisReply reply, boolean hasWritten) {
        if (reply.isClusterDown()) writes.down(master + " refuses writes (CLUSTERDOWN)");
        if (isOutOfMemory(reply)) writes.down(master + " refuses writes (OOM)");

        if (!reply.field("min_slaves_good_slaves").isEmpty()) {
            if (reply.number("min_slaves_good_slaves") < requiredReplicas(reply))
                writes.down(master + " refuses writes (NOREPLICAS)");
            else if (reply.field("min-replicas-to-write").isEmpty() && !hasWritten)
                writes.notObserved("min-replicas-to-write is set, but this user may not read it: grant +config|get");
        }

        boolean saveFailed = reply.field("rdb_last_bgsave_status").equals("err");
        String stopsWrites = reply.field("stop-writes-on-bgsave-error");
        if ((saveFailed && stopsWrites.equals("yes") && !reply.field("save").isEmpty())
                || reply.field("aof_last_write_status").equals("err"))
            writes.down(master + " refuses writes (MISCONF)");
        else if (saveFailed && stopsWrites.isEmpty())
            writes.notObserved(master + " failed to save its data, and may refuse writes: grant +config|get");
    }

    private void checkPause(String master, @Nullable RedisFailure probe, RedisReply now, boolean hasWritten) {
        String paused = now.field("paused_actions"); // only Valkey has it
        if (probe != null && probe.kind() == Kind.TIMEOUT) writes.down(probe.describe(master, "writes"));
        else if (paused.matches("write|all")) writes.down(master + " has paused writes");
        else if (probe == null || paused.equals("none") || hasWritten)
            writes.verified("writes are not paused, and INFO shows their preconditions (this user may not SET)");
        else
            writes.notObserved(
                    "this user cannot see whether writes are paused: grant +pfcount ~" + RedisProbe.KEY_PREFIX + "*");
    }

    /** A request counts as used memory while it is read, so large writes fail before memory at rest is at the limit. */
    private void checkHeadroom(String master, RedisReply reply) {
        long limit = reply.number("maxmemory");
        long free = freeBytes(reply);
        long evictable = evictableKeys(reply);
        boolean isFull = free < limit / 20 && evictable == 0;
        boolean isStillTight = reply.number("errorstat_OOM") > 0
                && free < Math.max(limit / 10, Math.min(limit / 2, LARGE_REQUEST_BYTES))
                && evictable <= sumOverDatabases(reply, "keys") / 10;
        if (isFull || isStillTight)
            writes.degraded(master + " has " + Math.max(0, free) / 1000 + " kB left below maxmemory and "
                    + (evictable == 0 ? "nothing" : "little") + " to evict, so larger writes fail with OOM");
    }

    /** Returns {@code min-replicas-to-write}, or its lower bound if this user may not read it. */
    static long requiredReplicas(RedisReply reply) {
        return reply.field("min_slaves_good_slaves").isEmpty() ? 0 : Math.max(1, reply.number("min-replicas-to-write"));
    }

    static boolean isOutOfMemory(RedisReply reply) {
        return freeBytes(reply) < 0 && evictableKeys(reply) == 0;
    }

    private static long freeBytes(RedisReply reply) {
        long limit = reply.number("maxmemory");
        return limit == 0
                ? Long.MAX_VALUE
                : limit - reply.number("used_memory") + reply.number("mem_not_counted_for_evict");
    }

    private static long evictableKeys(RedisReply reply) {
        String policy = reply.field("maxmemory_policy");
        if (policy.startsWith("allkeys")) return sumOverDatabases(reply, "keys");
        return policy.startsWith("volatile") ? sumOverDatabases(reply, "expires") : 0;
    }

    private static long sumOverDatabases(RedisReply reply, String part) {
        return reply.info().keySet().stream()
                .filter(name -> name.matches("db\\d+"))
                .mapToLong(database -> reply.number(database, part))
                .sum();
    }
}
