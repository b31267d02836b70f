package dev.grapevine.inspect.cassandra;

import static dev.grapevine.inspect.cassandra.CassandraRing.names;

import dev.grapevine.cassandra.ApplicationState;
import dev.grapevine.cassandra.Endpoint;
import dev.grapevine.cassandra.Liveness;
import dev.grapevine.core.Address;
import dev.grapevine.inspect.ClusterHealth.Status;
import dev.grapevine.inspect.Condition;
import dev.grapevine.inspect.cassandra.CassandraJmx.Report;
import dev.grapevine.inspect.cassandra.CassandraProbe.Finding;
import dev.grapevine.inspect.cassandra.CassandraProbe.Result;
import dev.grapevine.inspect.cassandra.CassandraProbe.Subject;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The conditions that requests decide: whether clients can connect, read and write. */
final class CassandraService {
    private final List<Endpoint> all;
    private final List<Endpoint> nodes; // without those that are down
    private final Map<Address, Result> probes;
    private final Map<Address, Report> reports;

    CassandraService(List<Endpoint> all, Map<Address, Result> probes, Map<Address, Report> reports) {
        this.all = all;
        this.nodes = all.stream().filter(node -> !isDown(node)).toList();
        this.probes = probes;
        this.reports = reports;
    }

    List<Condition> conditions() {
        return List.of(clients(), reads(), writes());
    }

    private Condition clients() {
        Condition.Builder clients = collect("clients", "every live node accepts CQL clients", Subject.CLIENTS);
        List<Address> disabled = select(this::hasDisabledCql);
        if (!disabled.isEmpty()) clients.degraded("the native transport is off on " + names(disabled));
        Map<String, List<Endpoint>> centers = dataCenters(all);
        centers.forEach((name, members) -> {
            if (members.stream().allMatch(this::servesNoClients))
                clients.down("no node" + (centers.size() == 1 ? "" : " of " + name) + " accepts CQL clients");
        });
        return clients.build();
    }

    private boolean servesNoClients(Endpoint node) {
        return isDown(node) || hasDisabledCql(node) || has(node, Subject.CLIENTS, Status.DEGRADED);
    }

    private static boolean isDown(Endpoint node) {
        return node.liveness() == Liveness.DOWN;
    }

    private boolean hasDisabledCql(Endpoint node) {
        Report report = reports.get(node.address());
        return report != null && report.error().isEmpty() && !report.servesCql();
    }

    private Condition reads() {
        Condition.Builder reads = collect("reads", "reads succeed through every live node", Subject.READS);
        List<Address> untried = select(node -> !isObserved(node, Subject.READS));
        if (!untried.isEmpty()) reads.notObserved("no table was read through " + names(untried));
        return reads.build();
    }

    private Condition writes() {
        Condition.Builder writes = collect("writes", "no node blocks writes", Subject.WRITE_QUEUES, Subject.WRITES);
        List<Address> full =
                select(node -> node.state().value(ApplicationState.DISK_USAGE).equals("FULL"));
        if (!full.isEmpty())
            writes.down("the disk usage of " + names(full)
                    + " exceeds data_disk_usage_percentage_fail_threshold, so writes to its ranges are rejected");
        dataCenters(nodes).forEach((name, members) -> {
            if (2
                            * members.stream()
                                    .filter(node -> has(node, Subject.WRITE_QUEUES, Status.DEGRADED))
                                    .count()
                    >= members.size()) writes.down("too few nodes of " + name + " complete writes for a quorum");
        });
        List<Address> untried = select(node -> !has(node, Subject.CLIENTS, Status.HEALTHY));
        if (!untried.isEmpty()) writes.notObserved("no table was read through " + names(untried));
        else if (!select(node -> !showsStalls(node)).isEmpty())
            writes.notObserved(
                    "stalled writes show only with --jmx, with --probe-writes, or after GRANT SELECT ON system_views.thread_pools");
        else if (!nodes.isEmpty() && nodes.stream().noneMatch(node -> has(node, Subject.WRITES, Status.HEALTHY)))
            writes.verified("no node gossips a full disk; no write was tried (--probe-writes)");
        return writes.build();
    }

    /** Starts a condition with all findings on these subjects, each with the nodes that it applies to. */
    private Condition.Builder collect(String name, String statement, Subject... subjects) {
        Map<Finding, Set<Address>> merged = new LinkedHashMap<>();
        BiConsumer<Address, List<Finding>> merge = (node, findings) -> {
            for (Finding finding : findings)
                if (List.of(subjects).contains(finding.subject()))
                    merged.computeIfAbsent(finding, key -> new TreeSet<>()).add(node);
        };
        probes.forEach((node, result) -> merge.accept(node, result.findings()));
        // Otherwise the metrics count the inspector's own failed requests.
        if (merged.keySet().stream().allMatch(finding -> finding.status().compareTo(Status.DEGRADED) < 0))
            reports.forEach((node, report) -> merge.accept(node, report.failures()));
        Condition.Builder condition = new Condition.Builder(name, statement);
        merged.forEach((finding, where) -> {
            String text = "on " + (where.size() > 1 && where.size() == nodes.size() ? "all live nodes" : names(where))
                    + ", " + finding.text();
            condition.add(finding.status(), text);
        });
        return condition;
    }

    private boolean showsStalls(Endpoint node) {
        Report report = reports.get(node.address());
        return isObserved(node, Subject.WRITE_QUEUES)
                || isObserved(node, Subject.WRITES)
                || (report != null && report.error().isEmpty());
    }

    private boolean isObserved(Endpoint node, Subject subject) {
        return Stream.of(Status.values()).anyMatch(status -> has(node, subject, status));
    }

    private boolean has(Endpoint node, Subject subject, Status status) {
        Result result = probes.get(node.address());
        Report report = reports.get(node.address());
        return Stream.concat(
                        result == null ? Stream.empty() : result.findings().stream(),
                        report == null ? Stream.empty() : report.failures().stream())
                .anyMatch(finding -> finding.subject() == subject && finding.status() == status);
    }

    /** Drivers use only the nodes of their own data center. */
    private static Map<String, List<Endpoint>> dataCenters(List<Endpoint> endpoints) {
        return endpoints.stream()
                .filter(Endpoint::isInRing)
                // Gossip may lack the data center of a node that has been down since the others started.
                .filter(node -> !isDown(node) || !node.dataCenter().isEmpty())
                .collect(Collectors.groupingBy(Endpoint::dataCenter, TreeMap::new, Collectors.toList()));
    }

    private List<Address> select(Predicate<Endpoint> filter) {
        return nodes.stream().filter(filter).map(Endpoint::address).toList();
    }
}
