package dev.grapevine.cli.inspect;

import static dev.grapevine.cli.inspect.RedisNodeLine.ranges;
import static dev.grapevine.cli.inspect.RedisTopology.names;

import dev.grapevine.redis.engine.Slots;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Decides from the servers' replies whether a Redis cluster works, and explains what is wrong. */
final class RedisDiagnosis {
    private static final int MAX_LAG_SECONDS = 10; // the default of min-replicas-max-lag
    private static final Pattern ONLINE_REPLICA =
            Pattern.compile("ip=([^,]*),port=(\\d+),state=online,.*lag=(\\d{1,18})(,.*)?");

    private final RedisTopology cluster;
    private final List<String> outages = new ArrayList<>();
    private final List<String> faults = new ArrayList<>();
    private final List<String> unknowns = new ArrayList<>();
    private final Set<String> warnings = new LinkedHashSet<>();

    /**
     * Examines a cluster.
     *
     * @param duplicates a description of each node id that several processes use
     */
    RedisDiagnosis(RedisTopology cluster, List<String> duplicates) {
        this.cluster = cluster;
        checkClusterState();
        checkCoverage();
        for (String duplicate : duplicates) {
            faults.add("two processes use one node id");
            warnings.add(duplicate + ". Stop the one that was started from a copy of nodes.conf.");
        }
        checkMembers();
        checkLinks();
        checkReplication();
        checkSlotMaps();
        checkMigrationsAndEpochs();
    }

    ClusterHealth health() {
        if (!outages.isEmpty()) return ClusterHealth.down(String.join("; ", outages));
        // A fault says that the cluster serves, which is not known while a server cannot be read.
        if (!unknowns.isEmpty()) return ClusterHealth.unknown(unknowns.getFirst());
        if (!faults.isEmpty()) return ClusterHealth.degraded(faults.getFirst());
        int servers = cluster.servers().size();
        return ClusterHealth.healthy("all " + Slots.COUNT + " slots are served, and "
                + (servers == 1 ? "the only server reports" : "all " + servers + " servers report")
                + " cluster_state:ok");
    }

    List<String> warnings() {
        return List.copyOf(warnings);
    }

    private static List<RedisNodeLine> filter(List<RedisNodeLine> nodes, Predicate<RedisNodeLine> condition) {
        return nodes.stream().filter(condition).toList();
    }

    private void checkClusterState() {
        List<RedisNodeLine> responding = cluster.responding();
        List<RedisNodeLine> down =
                filter(responding, node -> cluster.replyOf(node).isClusterDown());
        if (!down.isEmpty()) {
            String summary = "CLUSTERDOWN on " + down.size() + " of " + responding.size() + " responding servers";
            // A master that was replaced during a split still refuses the clients on its side.
            boolean failsRequests = down.stream().anyMatch(node -> !node.slots().isEmpty());
            (failsRequests || down.size() == responding.size() ? outages : faults).add(summary);
            if (down.size() < responding.size()) warnings.add("CLUSTERDOWN on " + names(down) + ".");
        }
        for (RedisNodeLine node : responding) {
            RedisReply reply = cluster.replyOf(node);
            if (!reply.denied().isEmpty())
                unknowns.add(node.name() + " refuses INFO or CLUSTER INFO (" + reply.denied() + ")");
            else if (reply.field("cluster_state").isEmpty()) unknowns.add(node.name() + " reports no cluster_state");
        }
    }

    private void checkCoverage() {
        int unserved = cluster.unassigned().cardinality();
        if (unserved > 0) warnings.add(unserved + " of " + Slots.COUNT + " slots have no owner.");
        if (unserved > 0 && unserved < Slots.COUNT)
            warnings.add("Assign slots " + ranges(cluster.unassigned()) + " with redis-cli --cluster fix.");
        List<RedisNodeLine> lost =
                filter(cluster.masters(), node -> !problemOf(node).isEmpty());
        for (RedisNodeLine master : lost) {
            unserved += cluster.slotsOf(master).cardinality();
            warnings.add("Uncovered: slots " + ranges(cluster.slotsOf(master)) + " of " + master.name() + ", "
                    + problemOf(master) + ".");
        }
        for (RedisNodeLine master : lost) warnings.add(RedisFailover.outlook(cluster, master));
        if (unserved > 0) outages.add(unserved + " of " + Slots.COUNT + " slots have no working master");
        for (RedisNodeLine master : cluster.masters()) checkWrites(master.name(), cluster.replyOf(master));
    }

    /** Finds a master that is up but refuses requests, by the conditions of Redis's {@code processCommand}. */
    private void checkWrites(String master, RedisReply reply) {
        if (reply.field("loading").equals("1")) outages.add(master + " is loading its data");
        if (reply.field("paused_actions").matches("write|all")) outages.add(master + " has paused its clients");
        if (!reply.field("min_slaves_good_slaves").isEmpty()
                && reply.number("min_slaves_good_slaves") < Math.max(1, reply.number("min-replicas-to-write")))
            outages.add(master + " refuses writes (NOREPLICAS): it has fewer replicas than min-replicas-to-write");

        String policy = reply.field("maxmemory_policy");
        boolean canEvict = policy.startsWith("allkeys")
                || policy.startsWith("volatile") && reply.field("db0").matches(".*,expires=[1-9].*");
        long limit = reply.number("maxmemory");
        if (!canEvict && limit > 0 && reply.number("used_memory") - reply.number("mem_not_counted_for_evict") > limit)
            outages.add(master + " refuses writes (OOM): it has reached maxmemory and can evict nothing");

        boolean saveFailed = reply.field("rdb_last_bgsave_status").equals("err");
        boolean stopsWrites = reply.field("stop-writes-on-bgsave-error").equals("yes")
                && !reply.field("save").isEmpty();
        if (saveFailed && stopsWrites || reply.field("aof_last_write_status").equals("err"))
            outages.add(master + " refuses writes (MISCONF): it cannot save its data");
        else if (saveFailed && reply.field("stop-writes-on-bgsave-error").isEmpty())
            unknowns.add(master + " failed to save its data, and may refuse writes (CONFIG GET is not permitted)");
        else if (saveFailed) warnings.add("The last BGSAVE of " + master + " failed.");
    }

    /** Returns why a node is out of service, as a relative clause; empty if nothing shows that it is. */
    private String problemOf(RedisNodeLine node) {
        if (cluster.statusOf(node).equals("failed"))
            return cluster.responds(node) ? "which responds but is marked as failed" : "which has failed";
        if (!cluster.isLost(node)) return "";
        return node.is("noaddr") ? "whose address another node has taken" : "which does not respond";
    }

    private void checkMembers() {
        List<RedisNodeLine> servers = cluster.servers();
        List<RedisNodeLine> lost = filter(servers, node -> !problemOf(node).isEmpty());
        if (lost.size() == 1) faults.add("it serves without " + names(lost) + ", " + problemOf(lost.getFirst()));
        else if (!lost.isEmpty()) faults.add("it serves without " + lost.size() + " of " + servers.size() + " servers");
        for (RedisNodeLine node : servers)
            if (!cluster.responds(node) && !lost.contains(node))
                unknowns.add(node.name() + " does not respond to the inspector (" + cluster.errorOf(node)
                        + "), but no server suspects it");
        for (RedisNodeLine node : cluster.nodes())
            if (node.isObserver() && cluster.statusOf(node).equals("failed"))
                warnings.add("The observer " + node.name() + " has stopped. Remove it with: redis-cli --cluster call "
                        + cluster.responding().getFirst().name() + " CLUSTER FORGET " + node.id());
    }

    /** Finds servers that respond to the inspector but not to each other. */
    private void checkLinks() {
        List<RedisNodeLine> responding = cluster.responding();
        Map<String, List<RedisNodeLine>> reportersByUnreached = new TreeMap<>();
        for (RedisNodeLine node : responding) {
            RedisReply reply = cluster.replyOf(node);
            List<RedisNodeLine> unreached =
                    filter(responding, other -> !reply.statusOf(other.id()).equals("alive"));
            List<RedisNodeLine> unlisted =
                    filter(unreached, other -> !reply.nodes().containsKey(other.id()));
            if (!unlisted.isEmpty()) faults.add(node.name() + " does not list " + names(unlisted));
            unreached = filter(unreached, other -> !unlisted.contains(other));
            if (!unreached.isEmpty())
                reportersByUnreached
                        .computeIfAbsent(names(unreached), key -> new ArrayList<>())
                        .add(node);
        }
        reportersByUnreached.forEach((unreached, reporters) -> {
            faults.add("some servers cannot reach each other");
            warnings.add("Network split or recent restart (inferred): the inspector reaches " + unreached
                    + ", flagged as failing by " + names(reporters) + ".");
        });
    }

    private void checkReplication() {
        for (RedisNodeLine node : cluster.responding()) {
            RedisReply reply = cluster.replyOf(node);
            checkLag(node, reply);
            if (!reply.field("master_link_status").equals("down")) continue;
            String link = "replication link from " + cluster.nameOf(node.master()) + " to " + node.name()
                    + (reply.field("master_sync_in_progress").equals("1") ? " is down (synchronizing)" : " is down");
            faults.add("the " + link);
            warnings.add("The " + link + ".");
        }
        List<RedisNodeLine> alone = filter(
                cluster.masters(),
                master -> problemOf(master).isEmpty()
                        && cluster.replicasOf(master).stream()
                                .noneMatch(replica -> problemOf(replica).isEmpty()));
        if (!alone.isEmpty()) warnings.add("No working replica, so no failover, for " + names(alone) + ".");
    }

    /** Finds a link that counts as up until {@code repl-timeout}, although the replica's acks, one a second, have stopped. */
    private void checkLag(RedisNodeLine master, RedisReply reply) {
        for (int i = 0; !reply.field("slave" + i).isEmpty(); i++) {
            Matcher replica = ONLINE_REPLICA.matcher(reply.field("slave" + i));
            if (replica.matches() && Long.parseLong(replica.group(3)) > MAX_LAG_SECONDS)
                faults.add("replication from " + master.name() + " to " + replica.group(1) + ":" + replica.group(2)
                        + " has stalled for " + replica.group(3) + " s");
        }
    }

    private void checkSlotMaps() {
        for (RedisNodeLine server : cluster.responding()) {
            Map<String, RedisNodeLine> view = cluster.replyOf(server).nodes();
            BitSet differing = new BitSet();
            for (RedisNodeLine node : cluster.nodes()) {
                RedisNodeLine seen = view.get(node.id());
                BitSet slots = (BitSet) cluster.slotsOf(node).clone();
                if (seen != null) slots.xor(seen.slots());
                differing.or(slots);
            }
            if (differing.isEmpty()) continue;
            Set<String> owners = new TreeSet<>();
            for (RedisNodeLine seen : view.values())
                if (seen.slots().intersects(differing)) owners.add(cluster.nameOf(seen.id()));
            faults.add("the servers disagree about who owns slots");
            warnings.add(server.name() + " sees " + differing.cardinality() + " slots with different owners: "
                    + (owners.isEmpty() ? "none" : String.join(", ", owners)));
        }
    }

    private void checkMigrationsAndEpochs() {
        for (RedisNodeLine node : cluster.responding()) {
            Map<String, List<String>> moves = new TreeMap<>();
            for (String move : node.migrations()) {
                String[] ends = move.substring(1, move.length() - 1).split("-[<>]-");
                String direction = (move.contains(">") ? " to " : " from ") + cluster.nameOf(ends[1]);
                moves.computeIfAbsent(direction, key -> new ArrayList<>()).add(ends[0]);
            }
            moves.forEach((direction, slots) ->
                    warnings.add(node.name() + " is moving slots" + direction + ": " + String.join(", ", slots) + "."));
        }
        Map<Long, List<String>> epochs = new TreeMap<>();
        for (RedisNodeLine node : cluster.nodes())
            if (!node.slots().isEmpty())
                epochs.computeIfAbsent(node.epoch(), key -> new ArrayList<>()).add(node.name());
        epochs.forEach((epoch, masters) -> {
            if (masters.size() > 1)
                warnings.add(String.join(" and ", masters) + " have the same epoch, " + epoch + ".");
        });
    }
}
