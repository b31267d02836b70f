package dev.grapevine.inspect.redis;

import static dev.grapevine.inspect.redis.RedisNodeLine.ranges;
import static dev.grapevine.inspect.redis.RedisTopology.names;

import dev.grapevine.inspect.ClusterHealth;
import dev.grapevine.inspect.Condition;
import dev.grapevine.redis.engine.Slots;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;

/** Decides from the servers' replies whether a Redis cluster works, and explains what is wrong. */
final class RedisDiagnosis {
    private static final List<String> SAVE_RESULTS =
            List.of("rdb_last_bgsave_status", "aof_last_write_status", "aof_last_bgrewrite_status");

    private final Condition.Builder coverage = new Condition.Builder("coverage", "every slot has a master");
    private final Condition.Builder reads = new Condition.Builder("reads", "every master serves reads");
    private final Condition.Builder writes = new Condition.Builder("writes", "every master accepts writes");
    private final Condition.Builder routing = new Condition.Builder("routing", "slots are agreed, none left open");
    private final Condition.Builder members = new Condition.Builder("members", "all servers are up and connected");
    private final Condition.Builder replication = new Condition.Builder("replication", "every replica is up to date");
    private final Condition.Builder failover = new Condition.Builder("failover", "replicas can take over");
    private final Condition.Builder acls = new Condition.Builder("acls", "all servers have the same users");
    private final Condition.Builder persistence = new Condition.Builder("persistence", "the last saves succeeded");
    private final Set<String> warnings = new LinkedHashSet<>();
    private final Set<String> notes = new LinkedHashSet<>();
    private final RedisTopology cluster;

    /**
     * Examines a cluster.
     *
     * @param earlier the same cluster at least a second before
     * @param probes those of each responding master, by its id
     * @param unreached why a replica cannot be reached at its announced address, by its id
     * @param duplicates a description of each node id that several processes use
     */
    RedisDiagnosis(
            RedisTopology cluster,
            RedisTopology earlier,
            Map<String, List<RedisProbe>> probes,
            Map<String, RedisFailure> unreached,
            List<String> duplicates) {
        this.cluster = cluster;
        if (isReset()) {
            String server = names(cluster.servers());
            for (Condition.Builder condition : conditions())
                condition.notObserved(
                        server + " has no slots and knows no other server, as after its removal: ask another one");
            return;
        }
        checkCoverage(earlier);
        new RedisReads(cluster, earlier, reads).check(probes);
        new RedisWrites(cluster, earlier, writes).check(probes);
        new RedisRouting(cluster, earlier, routing).check(warnings, notes);
        checkMembers(duplicates);
        checkLinks();
        new RedisReplication(cluster, earlier, replication).check();
        RedisFailover.check(cluster, failover, notes);
        RedisFailover.checkRoutes(cluster, unreached, RedisReads.isAmongClients(probes), failover);
        new RedisAcls(cluster, acls).check();
        checkPersistence();
        noteEqualEpochs();
    }

    /**
     * Examines a cluster that no server describes, and of which one turns all clients away. That alone says nothing about the
     * cluster: the server may be a replica, or a master that has been replaced.
     *
     * @param isEverywhere whether all other servers of an earlier poll are known to serve nobody either
     */
    RedisDiagnosis(String server, RedisFailure failure, boolean isEverywhere) {
        cluster = new RedisTopology(Map.of(), Map.of());
        if (isEverywhere) reads.down(failure.describe(server, "requests"));
        else reads.notObserved(failure.describe(server, "requests"));
        if (failure.isLoading()) warnings.add(RedisFailover.waitFor(server));
        for (Condition.Builder condition :
                List.of(coverage, writes, routing, members, replication, failover, acls, persistence))
            condition.notObserved("no server has described the cluster: ask another one");
    }

    /** {@code del-node} resets a server, which keeps the current epoch. That of a server that was never set up is 0. */
    private boolean isReset() {
        List<RedisNodeLine> servers = cluster.servers();
        return servers.size() == 1
                && cluster.masters().isEmpty()
                && cluster.replyOf(servers.getFirst()).number("cluster_current_epoch") > 0;
    }

    private List<Condition.Builder> conditions() {
        return List.of(coverage, reads, writes, routing, members, replication, failover, acls, persistence);
    }

    ClusterHealth health() {
        int servers = cluster.servers().size();
        return ClusterHealth.of(
                conditions().stream().map(Condition.Builder::build).toList(),
                "all " + Slots.COUNT + " slots are served, and "
                        + (servers == 1 ? "the only server reports" : "all " + servers + " servers report")
                        + " cluster_state:ok");
    }

    List<String> notes() {
        return List.copyOf(notes);
    }

    List<String> warnings() {
        return List.copyOf(warnings);
    }

    private static List<RedisNodeLine> filter(List<RedisNodeLine> nodes, Predicate<RedisNodeLine> condition) {
        return nodes.stream().filter(condition).toList();
    }

    private void checkCoverage(RedisTopology earlier) {
        // A slot that moves between the replies of its two owners is claimed by neither, though each knows an owner.
        BitSet unassigned = (BitSet) cluster.unassigned().clone();
        if (cluster.responding().stream()
                .allMatch(node -> cluster.replyOf(node).number("cluster_slots_assigned") == Slots.COUNT))
            unassigned.and(earlier.unassigned());
        int unserved = unassigned.cardinality();
        if (unserved > 0) warnings.add(unserved + " of " + Slots.COUNT + " slots have no owner.");
        if (unserved > 0 && unserved < Slots.COUNT)
            warnings.add("Assign slots " + ranges(unassigned) + " with redis-cli --cluster fix.");
        List<RedisNodeLine> lost =
                filter(cluster.masters(), node -> !cluster.problemOf(node).isEmpty());
        for (RedisNodeLine master : lost) {
            unserved += cluster.slotsOf(master).cardinality();
            warnings.add("Uncovered: slots " + ranges(cluster.slotsOf(master)) + " of " + master.name() + ", "
                    + cluster.problemOf(master) + ".");
        }
        for (RedisNodeLine master : lost) warnings.add(RedisFailover.outlook(cluster, master));
        if (unserved > 0) coverage.down(unserved + " of " + Slots.COUNT + " slots have no working master");
        else coverage.verified("all " + Slots.COUNT + " slots belong to masters that the cluster sees as alive");
    }

    private void checkMembers(List<String> duplicates) {
        for (String duplicate : duplicates) {
            members.degraded("two processes use one node id");
            warnings.add(duplicate + ". Stop the one that was started from a copy of nodes.conf.");
        }
        List<RedisNodeLine> servers = cluster.servers();
        List<RedisNodeLine> lost =
                filter(servers, node -> !cluster.problemOf(node).isEmpty());
        if (lost.size() == 1)
            members.degraded("it runs without " + names(lost) + ", " + cluster.problemOf(lost.getFirst()));
        else if (!lost.isEmpty())
            members.degraded("it runs without " + lost.size() + " of " + servers.size() + " servers");
        filter(servers, node -> !lost.contains(node)).forEach(this::checkResponse);
        for (RedisNodeLine node : cluster.nodes())
            if (node.isObserver() && cluster.statusOf(node).equals("failed"))
                notes.add("The observer " + node.name() + " has stopped. Remove it with: redis-cli --cluster call "
                        + cluster.responding().getFirst().name() + " CLUSTER FORGET " + node.id());
    }

    private void checkResponse(RedisNodeLine server) {
        RedisReply reply = cluster.replyOf(server);
        if (!cluster.responds(server)) {
            RedisFailure failure = cluster.errorOf(server);
            String clause = failure.describe(server.name(), "requests");
            if (failure.affectsAllClients() || cluster.isLost(server)) members.degraded(clause);
            else members.notObserved(clause);
        } else if (reply.isComplete()) members.verified("each server responds, and lists the others as alive");
        else if (reply.denied().isEmpty()) members.notObserved(server.name() + " reports no cluster_state");
        else members.notObserved(server.name() + " refuses INFO or CLUSTER INFO (" + reply.denied() + ")");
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
            if (!unlisted.isEmpty()) members.degraded(node.name() + " does not list " + names(unlisted));
            unreached = filter(unreached, other -> !unlisted.contains(other));
            if (!unreached.isEmpty())
                reportersByUnreached
                        .computeIfAbsent(names(unreached), key -> new ArrayList<>())
                        .add(node);
        }
        reportersByUnreached.forEach((unreached, reporters) -> {
            members.degraded("some servers cannot reach each other");
            warnings.add("Network split or recent restart (inferred): the inspector reaches " + unreached
                    + ", flagged as failing by " + names(reporters) + ".");
        });
    }

    private void checkPersistence() {
        for (RedisNodeLine server : cluster.servers())
            for (String result : SAVE_RESULTS)
                switch (cluster.replyOf(server).field(result)) {
                    case "ok" -> persistence.verified("INFO reports ok for RDB and AOF");
                    case "" -> persistence.notObserved("not every server has sent its INFO");
                    default ->
                        persistence.degraded(server.name() + " failed to save its data (" + result + "): see its log");
                }
    }

    private void noteEqualEpochs() {
        Map<Long, List<String>> epochs = new TreeMap<>();
        for (RedisNodeLine node : cluster.nodes())
            if (!node.slots().isEmpty())
                epochs.computeIfAbsent(node.epoch(), key -> new ArrayList<>()).add(node.name());
        epochs.forEach((epoch, masters) -> {
            if (masters.size() > 1) notes.add(String.join(" and ", masters) + " have the same epoch, " + epoch + ".");
        });
    }
}
