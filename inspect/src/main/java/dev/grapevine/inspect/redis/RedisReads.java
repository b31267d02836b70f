package dev.grapevine.inspect.redis;

import dev.grapevine.inspect.Condition;
import dev.grapevine.inspect.redis.RedisFailure.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;

/** Checks that clients can connect to every master and read from it. */
record RedisReads(RedisTopology cluster, RedisTopology earlier, Condition.Builder reads) {
    private static final String COMMAND = "cmdstat_";
    private static final List<String> REFUSALS = List.of("BUSY", "CLUSTERDOWN", "LOADING");
    private static final List<String> DISCONNECTIONS =
            List.of("evicted_clients", RedisReplication.OVERFLOWS, "client_query_buffer_limit_disconnections");
    /** Commands that inspectors and client libraries try, and do without if they are denied. */
    private static final List<String> OPTIONAL_COMMANDS =
            List.of("acl", "client", "cluster", "command", "config", "info", "multi", "discard", "pfcount");

    /** Checks all masters, given the probes of each by its id. */
    void check(Map<String, List<RedisProbe>> probes) {
        checkClusterState();
        boolean isAmongClients = isAmongClients(probes);
        for (RedisNodeLine master : cluster.masters()) {
            if (cluster.isLoading(master)) reads.down(master.name() + " is loading its data");
            else if (cluster.isLost(master) && !cluster.isRunning(master))
                reads.down(master.name() + " does not respond");
            else if (!cluster.responds(master)) addFailure(master.name(), cluster.errorOf(master), isAmongClients);
            else if (!cluster.replyOf(master).isClusterDown()) {
                for (RedisProbe probe : probes.getOrDefault(master.id(), List.of()))
                    checkProbe(master, probe, isAmongClients);
                checkOtherClients(master);
                checkDenials(master, probes.getOrDefault(master.id(), List.of()));
                checkSlowCommands(master);
            }
        }
    }

    /** If no announced address works, this host may just be outside the clients' network. */
    static boolean isAmongClients(Map<String, List<RedisProbe>> probes) {
        return probes.values().stream()
                .flatMap(List::stream)
                .anyMatch(probe -> probe.read() == null || probe.read().isErrorReply());
    }

    private void checkClusterState() {
        List<RedisNodeLine> responding = cluster.responding();
        List<RedisNodeLine> down = responding.stream()
                .filter(node -> cluster.replyOf(node).isClusterDown())
                .toList();
        if (down.isEmpty()) return;
        boolean isEverywhere = down.size() == responding.size();
        String violation = "CLUSTERDOWN on " + down.size() + " of " + responding.size() + " responding servers"
                + (isEverywhere ? "" : " (" + RedisTopology.names(down) + ")");
        if (isEverywhere || down.stream().anyMatch(this::hasClients)) reads.down(violation);
        else reads.degraded(violation);
    }

    /** A master that was replaced during a split fails requests only if clients on its side still send any. */
    private boolean hasClients(RedisNodeLine server) {
        return !cluster.slotsOf(server).isEmpty()
                || cluster.replyOf(server).hasRisen("errorstat_CLUSTERDOWN", earlier.replyOf(server));
    }

    private void checkProbe(RedisNodeLine master, RedisProbe probe, boolean isAmongClients) {
        String address = probe.address().toString();
        String name = address.equals(master.name()) ? address : master.name() + ", announced as " + address + ",";
        RedisFailure failure = probe.read();
        if (probe.isSlow())
            reads.degraded(name + " takes over " + RedisProbe.SLOW.toMillis() + " ms for a GET: see SLOWLOG GET");
        else if (failure == null) reads.verified("GET is answered at the announced addresses");
        else if (failure.kind() == Kind.DENIED && cluster.replyOf(master).isComplete())
            reads.verified("the announced addresses respond, with cluster_state:ok (this user may not GET)");
        else addFailure(name, failure, isAmongClients);
    }

    private void addFailure(String master, RedisFailure failure, boolean isAmongClients) {
        String clause = failure.describe(master, "requests");
        if (failure.affectsAllClients() || (failure.kind() == Kind.WRONG_ADDRESS && isAmongClients)) reads.down(clause);
        else reads.notObserved(clause);
    }

    /** Finds faults that come and go, or hit only some clients, in the server's counters. */
    private void checkOtherClients(RedisNodeLine master) {
        RedisReply now = cluster.replyOf(master);
        RedisReply before = earlier.replyOf(master);
        for (String error : REFUSALS)
            if (now.hasRisen("errorstat_" + error, before))
                reads.down(master.name() + " has just refused requests (" + error + ")");
        if (now.hasRisen("rejected_connections", before))
            reads.down(master.name() + " has just rejected connections (maxclients or protected-mode)");
        if (now.hasRisen("errorstat_WRONGPASS", before))
            reads.degraded(master.name() + " has just refused a login (WRONGPASS): see ACL LOG");
        for (String counter : DISCONNECTIONS) {
            long replicas = counter.equals(RedisReplication.OVERFLOWS) ? RedisReplication.closedLinks(now, before) : 0;
            if (now.increaseOf(counter, before) > replicas)
                reads.down(master.name() + " has just disconnected clients (" + counter + " rises)");
        }
    }

    /** Finds clients that lack a password or a permission. The counters include what inspectors are denied. */
    private void checkDenials(RedisNodeLine master, List<RedisProbe> probes) {
        List<String> harmless = new ArrayList<>(OPTIONAL_COMMANDS);
        if (probes.stream().anyMatch(RedisProbe::isGetDenied)) harmless.add("get");
        if (probes.stream().anyMatch(RedisProbe::isSetDenied)) harmless.add("set");
        if (hasRefused(master, "NOPERM", harmless))
            reads.degraded(master.name() + " has just denied commands to a user (NOPERM): see ACL LOG");
        // Liveness probes often have no password.
        if (hasRefused(master, "NOAUTH", List.of("ping")))
            reads.degraded(master.name() + " has just refused clients without a password (NOAUTH)");
    }

    /** Returns whether an error was sent more often than the rejections of the harmless commands can explain. */
    private boolean hasRefused(RedisNodeLine master, String error, List<String> harmless) {
        RedisReply now = cluster.replyOf(master);
        RedisReply before = earlier.replyOf(master);
        // With their subcommands. A replica that is refused shows as a replication link that is down.
        String statistics = COMMAND + "(replconf|psync|sync|" + String.join("|", harmless) + ")(\\|.*)?";
        long explained = now.info().keySet().stream()
                .filter(Pattern.compile(statistics).asMatchPredicate())
                .mapToLong(field -> now.number(field, "rejected_calls") - before.number(field, "rejected_calls"))
                .sum();
        return now.increaseOf("errorstat_" + error, before) > Math.max(0, explained);
    }

    /** A server runs one command at a time, but a probe may slip in between two slow ones. */
    private void checkSlowCommands(RedisNodeLine master) {
        RedisReply now = cluster.replyOf(master);
        RedisReply before = earlier.replyOf(master);
        for (String field : now.info().keySet()) {
            if (!field.startsWith(COMMAND) || !now.hasRisen(field, before)) continue;
            long meanMicros = (now.number(field, "usec") - before.number(field, "usec"))
                    / (now.number(field) - before.number(field));
            if (meanMicros / 1000 > RedisProbe.SLOW.toMillis())
                reads.degraded(master.name() + " has just been blocked for " + meanMicros / 1000 + " ms by "
                        + field.substring(COMMAND.length()).toUpperCase(Locale.ROOT) + ": see SLOWLOG GET");
        }
    }
}
