package dev.grapevine.cli.inspect;

import dev.grapevine.cassandra.ClusterSnapshot;
import dev.grapevine.cassandra.Endpoint;
import dev.grapevine.cassandra.Liveness;
import dev.grapevine.cassandra.TokenRing;
import dev.grapevine.core.Address;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;

/** Finds risks in a Cassandra cluster's gossip state. */
final class CassandraWarnings {
    static final double UNUSUAL_PHI = 3;
    private static final long MAX_SKEW_MILLIS = 500;

    private CassandraWarnings() {}

    /** Returns warnings for an operator. */
    static List<String> of(ClusterSnapshot cluster) {
        List<String> warnings = new ArrayList<>();
        List<Endpoint> up = cluster.endpoints().stream()
                .filter(endpoint -> endpoint.isInRing() && endpoint.liveness() == Liveness.UP)
                .toList();
        warnIfDifferent(warnings, up, Endpoint::schema, "The nodes have different schemas");
        warnIfDifferent(warnings, up, Endpoint::release, "The nodes have different releases");
        for (Endpoint endpoint : cluster.endpoints())
            if (endpoint.liveness() == Liveness.UP && endpoint.phi() >= UNUSUAL_PHI)
                warnings.add(String.format(
                        Locale.ROOT,
                        "The heartbeat of %s has not advanced for an unusually long time: phi is %.1f, and at 8 the node counts"
                                + " as down.",
                        endpoint.address(),
                        endpoint.phi()));
        Map<String, Integer> collisions = new TreeMap<>();
        // Only nodes that are up: a node that is down may have been replaced by the other one.
        for (Set<Address> endpoint : new TokenRing(up).tokenCollisions().values())
            collisions.merge(names(endpoint), 1, Integer::sum);
        collisions.forEach((nodes, count) -> warnings.add(nodes + " claim the same tokens: " + count + "."));
        for (ClusterSnapshot.View view : cluster.views())
            view.statuses()
                    .forEach((node, status) ->
                            warnings.add(view.node() + " has a different status for " + node + ": " + status + "."));
        warnOnClockSkew(warnings, cluster.views());
        return warnings;
    }

    private static void warnIfDifferent(
            List<String> warnings, List<Endpoint> nodes, Function<Endpoint, String> value, String message) {
        Map<String, List<Address>> nodesByValue = new TreeMap<>();
        for (Endpoint endpoint : nodes)
            nodesByValue
                    .computeIfAbsent(value.apply(endpoint), key -> new ArrayList<>())
                    .add(endpoint.address());
        if (nodesByValue.size() < 2) return;
        List<String> parts = new ArrayList<>();
        nodesByValue.forEach((shared, addresses) -> parts.add(shared + " on " + names(addresses)));
        warnings.add(message + ": " + String.join("; ", parts) + ".");
    }

    private static void warnOnClockSkew(List<String> warnings, List<ClusterSnapshot.View> views) {
        List<ClusterSnapshot.View> responding = views.stream()
                .filter(view -> view.failure() == null)
                .sorted(java.util.Comparator.comparingLong(ClusterSnapshot.View::clockSkewMillis))
                .toList();
        if (responding.size() < 2) return;
        long median = responding.get(responding.size() / 2).clockSkewMillis();
        for (ClusterSnapshot.View view : responding) {
            long skew = view.clockSkewMillis() - median;
            if (Math.abs(skew) > MAX_SKEW_MILLIS)
                warnings.add("The clock of " + view.node() + " is " + Math.abs(skew) + " ms "
                        + (skew > 0 ? "ahead of" : "behind") + " the others'. Of two writes, Cassandra keeps the one"
                        + " with the later time.");
        }
    }

    static String names(Collection<Address> nodes) {
        return String.join(", ", nodes.stream().map(Address::toString).limit(10).toList())
                + (nodes.size() > 10 ? ", ..." : "");
    }
}
