package dev.grapevine.inspect.cassandra;

import dev.grapevine.agent.http.ClusterEvent;
import dev.grapevine.agent.http.MemberView;
import dev.grapevine.cassandra.ClusterSnapshot;
import dev.grapevine.cassandra.ConnectFailure;
import dev.grapevine.cassandra.Endpoint;
import dev.grapevine.cassandra.Liveness;
import dev.grapevine.core.Address;
import dev.grapevine.inspect.ClusterHealth;
import dev.grapevine.inspect.Condition;
import dev.grapevine.inspect.InspectionSnapshot;
import dev.grapevine.inspect.InspectionSnapshot.MemberInfo;
import dev.grapevine.inspect.cassandra.CassandraJmx.Report;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;

/** Judges a Cassandra cluster from its gossip, the results of requests and, where there are any, the nodes' own reports. */
final class CassandraRing {
    static final String SHUT_DOWN = "shut down";
    private static final double SILENT_PHI = 1.5; // three or four missed heartbeats

    private static final double UNUSUAL_PHI = 3;

    private final ClusterSnapshot cluster;
    private final Map<Address, CassandraProbe.Result> probes;
    private final Map<Address, Report> reports;
    private final List<Endpoint> nodes; // without those that have left
    private final Map<Address, ConnectFailure> failures = new TreeMap<>();
    private final Map<Address, MemberView> views = new TreeMap<>();

    /** Takes what was observed; {@code reports} is empty without {@code --jmx}. */
    CassandraRing(ClusterSnapshot cluster, Map<Address, CassandraProbe.Result> probes, Map<Address, Report> reports) {
        this.probes = probes;
        this.cluster = cluster;
        this.reports = reports;
        this.nodes =
                cluster.endpoints().stream().filter(CassandraRing::isMember).toList();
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

    /** Returns false for a node that has left, and for a visible observer, which has neither a host ID nor tokens. */
    static boolean isMember(Endpoint node) {
        return !node.hasLeft() && (node.isInRing() || !node.hostId().isEmpty());
    }

    static String names(Collection<Address> nodes) {
        return String.join(", ", nodes.stream().map(Address::toString).limit(10).toList())
                + (nodes.size() > 10 ? ", ..." : "");
    }

    InspectionSnapshot toSnapshot(Address contact, List<ClusterEvent> events) {
        List<MemberInfo> members = new ArrayList<>();
        for (Endpoint node : cluster.endpoints())
            members.add(new MemberInfo(node.address().toString(), node.address().toString(), status(node), tags(node)));
        CassandraAgreement agreement = new CassandraAgreement(cluster);
        List<Condition> conditions = new ArrayList<>(List.of(
                nodesAreUp(), nodesSeeEachOther(), agreement.ring(), agreement.schema(), agreement.clocks(probes)));
        conditions.addAll(new CassandraService(nodes, probes, reports).conditions());
        ClusterHealth health = ClusterHealth.of(
                conditions,
                nodes.size() == 1
                        ? "its only node is up and serves clients"
                        : "all " + nodes.size() + " nodes are up and serve clients");
        Set<String> notes = new LinkedHashSet<>(agreement.notes());
        for (CassandraProbe.Result probe : probes.values()) notes.addAll(probe.notes());
        List<Address> responding = cluster.views().stream()
                .filter(view -> view.failure() == null)
                .map(ClusterSnapshot.View::node)
                .toList();
        Address source = responding.isEmpty() || responding.contains(contact) ? contact : responding.getFirst();
        return new InspectionSnapshot(
                "Cassandra",
                source.toString(),
                health,
                members,
                List.copyOf(views.values()),
                List.of(),
                events,
                List.copyOf(notes));
    }

    private String status(Endpoint node) {
        if (node.hasLeft()) return "left";
        if (node.isShutDown()) return SHUT_DOWN;
        double suspectPhi = failures.containsKey(node.address()) ? SILENT_PHI : UNUSUAL_PHI;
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

    private Condition nodesAreUp() {
        Condition.Builder up = new Condition.Builder("nodes", "every node is up");
        List<Address> suspect = with("suspect");
        boolean noneAlive = with("alive").isEmpty();
        if (noneAlive
                && nodes.stream()
                        .allMatch(node -> node.isShutDown() || failures.get(node.address()) == ConnectFailure.REFUSED))
            up.down("every node has shut down or refuses connections");
        else if (noneAlive && suspect.isEmpty()) up.notObserved("no node responds; retrying all " + nodes.size());
        else {
            List<Address> down = select(node -> node.liveness() == Liveness.DOWN);
            List<Address> silent = select(node -> status(node).equals("unknown")
                    || (status(node).equals("alive") && failures.containsKey(node.address())));
            if (lacksQuorum(down)) up.down(describeDown(down) + ", too many for QUORUM");
            else if (!down.isEmpty()) up.degraded(describeDown(down));
            if (!suspect.isEmpty()) up.degraded("the heartbeat of " + names(suspect) + " has stopped");
            if (!silent.isEmpty()) up.notObserved("no response from " + names(silent));
            up.verified("all heartbeats advance");
        }
        return up.build();
    }

    private Condition nodesSeeEachOther() {
        Condition.Builder seen = new Condition.Builder("views", "the live nodes see each other");
        List<Address> alive = with("alive");
        for (Address node : alive) {
            MemberView view = views.get(node);
            if (view == null) continue; // in a large ring, its turn has not come yet
            if (!view.error().isEmpty()) seen.notObserved("no response from " + node);
            else
                seen.verified(
                        view.inferred() ? "inferred from their heartbeats; --jmx asks them" : "each says so over JMX");
        }
        reports.forEach((node, report) -> {
            if (!report.error().isEmpty() && !failures.containsKey(node))
                seen.notObserved("cannot read " + node + " over JMX: " + report.error());
        });
        reportWorstView(seen, alive);
        return seen.build();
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

    /** Reports the node that is cut off from the most others although they are up. */
    private void reportWorstView(Condition.Builder seen, List<Address> alive) {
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
        if (worst == null) return;
        MemberView view = worst.getValue();
        String summary = worst.getKey() + " does not see " + names(worstUnseen) + ", which "
                + (worstUnseen.size() == 1 ? "is" : "are") + " up";
        String basis = view.inferred() ? " (inferred)" : "";
        if (lacksQuorum(
                select(node -> view.suspicions().containsKey(node.address().toString()))))
            seen.down(summary + ", so it cannot reach QUORUM" + basis);
        else seen.degraded(summary + basis);
    }
}
