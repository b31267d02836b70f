package dev.grapevine.cli.inspect;

import static dev.grapevine.cli.inspect.CassandraWarnings.names;

import dev.grapevine.agent.http.ClusterEvent;
import dev.grapevine.agent.http.MemberView;
import dev.grapevine.cassandra.ClusterSnapshot;
import dev.grapevine.cassandra.ConnectFailure;
import dev.grapevine.cassandra.Endpoint;
import dev.grapevine.cassandra.Liveness;
import dev.grapevine.cli.inspect.CassandraJmx.Report;
import dev.grapevine.cli.inspect.InspectionSnapshot.MemberInfo;
import dev.grapevine.core.Address;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Judges a Cassandra cluster from its gossip and, where there are any, the nodes' own reports. */
final class CassandraRing {
    static final String SHUT_DOWN = "shut down";
    private static final double SILENT_PHI = 1.5; // three or four missed heartbeats

    private final ClusterSnapshot cluster;
    private final Map<Address, Report> reports;
    private final List<Endpoint> nodes; // without those that have left
    private final Map<Address, ConnectFailure> failures = new TreeMap<>();
    private final Map<Address, MemberView> views = new TreeMap<>();

    /** Takes what was observed; {@code reports} is empty without {@code --jmx}. */
    CassandraRing(ClusterSnapshot cluster, Map<Address, Report> reports) {
        this.cluster = cluster;
        this.reports = reports;
        this.nodes =
                cluster.endpoints().stream().filter(node -> !node.hasLeft()).toList();
        for (ClusterSnapshot.View view : cluster.views()) {
            ConnectFailure failure = view.failure();
            String name = view.node().toString();
            if (failure != null) failures.put(view.node(), failure);
            views.put(
                    view.node(),
                    failure == null
                            ? MemberView.inferred(name, suspicions(view))
                            : MemberView.unreachable(name, failure.message()));
        }
        reports.forEach((node, report) -> {
            if (report.error().isEmpty()) views.put(node, MemberView.of(node.toString(), suspicions(report)));
        });
    }

    InspectionSnapshot toSnapshot(Address contact, List<ClusterEvent> events) {
        List<MemberInfo> members = new ArrayList<>();
        for (Endpoint node : cluster.endpoints())
            members.add(new MemberInfo(node.address().toString(), node.address().toString(), status(node), tags(node)));
        List<String> warnings = new ArrayList<>(CassandraWarnings.of(cluster));
        reports.forEach((node, report) -> {
            if (!report.error().isEmpty() && !failures.containsKey(node))
                warnings.add("Cannot read the view of " + node + " over JMX: " + report.error() + ".");
        });
        List<Address> responding = cluster.views().stream()
                .filter(view -> view.failure() == null)
                .map(ClusterSnapshot.View::node)
                .toList();
        Address source = responding.isEmpty() || responding.contains(contact) ? contact : responding.getFirst();
        return new InspectionSnapshot(
                "Cassandra", source.toString(), health(), members, List.copyOf(views.values()), warnings, events);
    }

    private String status(Endpoint node) {
        if (node.hasLeft()) return "left";
        if (node.isShutDown()) return SHUT_DOWN;
        double suspectPhi = failures.containsKey(node.address()) ? SILENT_PHI : CassandraWarnings.UNUSUAL_PHI;
        return switch (node.liveness()) {
            case UP -> node.phi() < suspectPhi ? "alive" : "suspect";
            case DOWN -> "failed";
            case UNKNOWN -> "unknown";
        };
    }

    private static Map<String, String> tags(Endpoint endpoint) {
        Map<String, String> tags = new LinkedHashMap<>();
        tags.put("status", endpoint.status());
        tags.put("dc", endpoint.dataCenter());
        tags.put("rack", endpoint.rack());
        tags.put("release", endpoint.release());
        tags.put("tokens", String.valueOf(endpoint.tokens().size()));
        tags.put("load", endpoint.loadBytes() < 0 ? "" : String.valueOf((long) endpoint.loadBytes()));
        tags.put("schema", endpoint.schema());
        tags.put("id", endpoint.hostId());
        return tags;
    }

    private Map<String, String> suspicions(ClusterSnapshot.View view) {
        Map<String, String> suspicions = new TreeMap<>();
        for (Endpoint node : nodes) {
            Address address = node.address();
            String name = address.toString();
            if (view.missing().contains(address)) suspicions.put(name, "unknown");
            else if (view.statuses().getOrDefault(address, node.status()).equals("shutdown"))
                suspicions.put(name, SHUT_DOWN);
            else if (view.down().contains(address) || node.liveness() == Liveness.DOWN) suspicions.put(name, "failed");
            else if (node.liveness() == Liveness.UNKNOWN) suspicions.put(name, "unknown");
        }
        return suspicions;
    }

    private Map<String, String> suspicions(Report report) {
        Map<String, String> suspicions = new TreeMap<>();
        for (Endpoint node : nodes) {
            String name = node.address().toString();
            if (report.down().contains(node.address())) suspicions.put(name, node.isShutDown() ? SHUT_DOWN : "failed");
            else if (!report.up().contains(node.address())) suspicions.put(name, "unknown");
        }
        return suspicions;
    }

    private List<Address> select(Predicate<Endpoint> filter) {
        return nodes.stream().filter(filter).map(Endpoint::address).toList();
    }

    private List<Address> with(String status) {
        return select(node -> status(node).equals(status));
    }

    private ClusterHealth health() {
        List<Address> alive = with("alive");
        List<Address> down = select(node -> node.liveness() == Liveness.DOWN);
        if (alive.isEmpty()) {
            List<Address> gone =
                    select(node -> node.isShutDown() || failures.get(node.address()) == ConnectFailure.REFUSED);
            if (gone.size() == nodes.size())
                return ClusterHealth.down("every node has shut down or refuses connections");
            if (with("suspect").isEmpty())
                return ClusterHealth.unknown("no node responds; retrying all " + nodes.size());
        }
        if (lacksQuorum(down)) return ClusterHealth.down(describeDown(down) + ", too many for QUORUM");
        ClusterHealth disagreement = disagreement(alive);
        if (disagreement != null && (down.isEmpty() || disagreement.status() == ClusterHealth.Status.DOWN))
            return disagreement;
        if (!down.isEmpty()) return ClusterHealth.degraded(describeDown(down));
        List<Address> suspect = with("suspect");
        if (!suspect.isEmpty()) return ClusterHealth.degraded("the heartbeat of " + names(suspect) + " has stopped");
        List<Address> unobserved =
                select(node -> node.liveness() == Liveness.UNKNOWN || failures.containsKey(node.address()));
        if (!unobserved.isEmpty()) return ClusterHealth.unknown("no response from " + names(unobserved));
        List<Address> unread = select(node -> reports.containsKey(node.address())
                && !reports.get(node.address()).error().isEmpty());
        if (!unread.isEmpty()) return ClusterHealth.unknown("all nodes gossip, but JMX fails for " + names(unread));
        List<Address> withoutCql = select(node -> reports.containsKey(node.address())
                && !reports.get(node.address()).servesCql());
        if (withoutCql.size() == nodes.size())
            return ClusterHealth.down("no node accepts CQL clients (see nodetool statusbinary)");
        if (!withoutCql.isEmpty()) return ClusterHealth.degraded("CQL is disabled on " + names(withoutCql));
        if (nodes.size() == 1) return ClusterHealth.healthy("its only node is up");
        boolean allReported = nodes.stream().allMatch(node -> reports.containsKey(node.address()));
        return ClusterHealth.healthy("all " + nodes.size() + " nodes are up"
                + (!allReported
                        ? "; that they see each other is only inferred (--jmx asks them)"
                        : " and see each other"));
    }

    /** Gossip does not carry replication factors, but with any of them some range then lacks a quorum of replicas. */
    private boolean lacksQuorum(List<Address> unavailable) {
        List<Address> owners = select(Endpoint::isInRing);
        return !owners.isEmpty()
                && 2 * owners.stream().filter(unavailable::contains).count() >= owners.size();
    }

    private String describeDown(List<Address> down) {
        List<String> parts = new ArrayList<>();
        for (String status : List.of("failed", SHUT_DOWN))
            if (!with(status).isEmpty()) parts.add(names(with(status)) + " " + status);
        return down.size() + " of " + nodes.size() + " nodes " + (down.size() == 1 ? "is" : "are") + " down ("
                + String.join("; ", parts) + ")";
    }

    /** Describes the node that is cut off from the most others although they are up, or returns null if none is. */
    private @Nullable ClusterHealth disagreement(List<Address> alive) {
        Map.Entry<Address, MemberView> worst = null;
        List<Address> worstUnseen = List.of();
        for (Map.Entry<Address, MemberView> entry : views.entrySet()) {
            List<Address> unseen = alive.stream()
                    .filter(node -> entry.getValue().suspicions().containsKey(node.toString()))
                    .toList();
            if (unseen.size() > worstUnseen.size()) {
                worst = entry;
                worstUnseen = unseen;
            }
        }
        if (worst == null) return null;
        MemberView view = worst.getValue();
        String summary = worst.getKey() + " does not see " + names(worstUnseen) + ", which "
                + (worstUnseen.size() == 1 ? "is" : "are") + " up";
        String basis = view.inferred() ? " (inferred)" : "";
        return lacksQuorum(select(
                        node -> view.suspicions().containsKey(node.address().toString())))
                ? ClusterHealth.down(summary + ", so it cannot reach QUORUM" + basis)
                : ClusterHealth.degraded(summary + basis);
    }
}
