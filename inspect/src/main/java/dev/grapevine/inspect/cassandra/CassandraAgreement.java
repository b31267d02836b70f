package dev.grapevine.inspect.cassandra;

import static dev.grapevine.inspect.cassandra.CassandraRing.names;

import dev.grapevine.cassandra.ClusterSnapshot;
import dev.grapevine.cassandra.Endpoint;
import dev.grapevine.cassandra.Liveness;
import dev.grapevine.cassandra.TokenRing;
import dev.grapevine.core.Address;
import dev.grapevine.inspect.Condition;
import dev.grapevine.inspect.cassandra.CassandraProbe.ClockOffset;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;

/** The conditions on what all Cassandra nodes must agree on: the ring, the schema and the time. */
final class CassandraAgreement {
    private static final long MAX_SKEW_MILLIS = 500;

    private final ClusterSnapshot cluster;
    private final List<Endpoint> up;

    CassandraAgreement(ClusterSnapshot cluster) {
        this.cluster = cluster;
        this.up = cluster.endpoints().stream()
                .filter(node -> node.isInRing() && node.liveness() == Liveness.UP)
                .toList();
    }

    Condition ring() {
        Condition.Builder ring =
                new Condition.Builder("ring", "every node has joined the ring, and each token has one owner");
        for (Endpoint node : cluster.endpoints()) {
            if (node.status().equals("removing"))
                ring.degraded(node.address() + " is being removed; see nodetool removenode status");
            else if (CassandraRing.isMember(node) && node.liveness() == Liveness.UP)
                switch (node.status()) {
                    case "NORMAL" -> ring.verified("all live nodes are NORMAL");
                    case "BOOT", "BOOT_REPLACE" ->
                        ring.degraded(node.address() + " is still joining; see nodetool netstats");
                    case "", "hibernate" ->
                        ring.degraded(node.address() + " has not joined the ring; see its log and nodetool join");
                    default -> ring.degraded(node.address() + " is " + node.status() + "; see nodetool netstats");
                }
        }
        // Only nodes that are up: a node that is down may have been replaced by the other one.
        for (Set<Address> owners : new TokenRing(up).tokenCollisions().values())
            ring.degraded(names(owners) + " claim the same tokens");
        for (ClusterSnapshot.View view : cluster.views())
            view.statuses()
                    .forEach((node, status) ->
                            ring.degraded(view.node() + " has a different status for " + node + ": " + status));
        return ring.build();
    }

    Condition schema() {
        Condition.Builder schema = new Condition.Builder("schema", "all nodes have the same schema");
        Map<String, List<Address>> versions = groupBy(Endpoint::schema);
        List<Address> unpublished = versions.remove("");
        if (unpublished != null) schema.notObserved("gossip has no schema version of " + names(unpublished));
        if (versions.size() == 1) schema.verified("all live nodes gossip one version");
        if (versions.size() > 1)
            schema.degraded("the schemas disagree: " + describe(versions) + "; see nodetool describecluster");
        return schema.build();
    }

    /** Prefers the readings over CQL: they have bounds, while gossip takes a late message for a slow clock. */
    Condition clocks(Map<Address, CassandraProbe.Result> probes) {
        Condition.Builder clocks = new Condition.Builder("clocks", "the nodes' clocks agree");
        Map<Address, ClockOffset> offsets = new TreeMap<>();
        for (ClusterSnapshot.View view : cluster.views())
            if (view.failure() == null)
                offsets.put(view.node(), new ClockOffset(view.clockSkewMillis(), view.clockSkewMillis()));
        probes.forEach((node, result) -> {
            if (result.clock() != null) offsets.put(node, result.clock());
        });
        if (offsets.isEmpty()) return clocks.build();
        var fastest = Collections.max(
                offsets.entrySet(),
                Comparator.comparingLong(entry -> entry.getValue().minMillis()));
        var slowest = Collections.min(
                offsets.entrySet(),
                Comparator.comparingLong(entry -> entry.getValue().maxMillis()));
        long skew = fastest.getValue().minMillis() - slowest.getValue().maxMillis();
        if (skew <= MAX_SKEW_MILLIS) clocks.verified("their readings are within " + MAX_SKEW_MILLIS + " ms");
        else
            clocks.degraded("the clock of " + fastest.getKey() + " is " + skew + " ms ahead of that of "
                    + slowest.getKey() + ", so an older write can replace a newer one");
        return clocks.build();
    }

    List<String> notes() {
        Map<String, List<Address>> releases = groupBy(Endpoint::release);
        return releases.size() < 2
                ? List.of()
                : List.of("The nodes have different releases: " + describe(releases) + ".");
    }

    private Map<String, List<Address>> groupBy(Function<Endpoint, String> value) {
        Map<String, List<Address>> groups = new TreeMap<>();
        for (Endpoint node : up)
            groups.computeIfAbsent(value.apply(node), key -> new ArrayList<>()).add(node.address());
        return groups;
    }

    private static String describe(Map<String, List<Address>> groups) {
        return groups.entrySet().stream()
                .map(group -> group.getKey() + " on " + names(group.getValue()))
                .collect(Collectors.joining(" and "));
    }
}
