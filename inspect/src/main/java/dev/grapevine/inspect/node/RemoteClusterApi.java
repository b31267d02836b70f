package dev.grapevine.inspect.node;

import static dev.grapevine.agent.http.Route.Methods.READ;
import static dev.grapevine.agent.http.Route.route;

import dev.grapevine.Service;
import dev.grapevine.agent.api.DashboardEndpoints;
import dev.grapevine.agent.api.ManagementAccess;
import dev.grapevine.agent.api.ManagementEndpoints;
import dev.grapevine.agent.api.RepairEndpoints;
import dev.grapevine.agent.catalog.CatalogView;
import dev.grapevine.agent.http.ClusterEvent;
import dev.grapevine.agent.http.Dashboard;
import dev.grapevine.agent.http.EventStream;
import dev.grapevine.agent.http.Response;
import dev.grapevine.agent.http.Route;
import dev.grapevine.agent.http.ServerStatus;
import dev.grapevine.management.HealthReport;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Serves the agent's dashboard for a cluster that this process is no member of. */
public final class RemoteClusterApi {
    private record MemberRow(
            String name, String status, String address, Map<String, String> tags, List<String> services) {}

    private final RemoteCluster cluster;
    private final EventStream events = new EventStream();
    private final MemberEvents memberEvents = new MemberEvents();
    private boolean hasContact = true; // only the polling thread uses it

    public RemoteClusterApi(RemoteCluster cluster) {
        this.cluster = cluster;
    }

    /** See {@link RepairEndpoints} for the parameters. */
    public List<Route> routes(boolean isAuthenticated, boolean isEncrypted) {
        List<Route> routes = new ArrayList<>(List.of(
                route(READ, "/v1/state", request -> Response.json(status())),
                route(READ, "/v1/members", request -> Response.json(members())),
                new Route(Route.Methods.GET, "/v1/events", events)));
        routes.addAll(DashboardEndpoints.routes(() -> cluster.latest().catalog(), found -> {}));
        routes.addAll(new ManagementEndpoints(cluster, isAuthenticated).routes());
        routes.addAll(
                new RepairEndpoints(new ManagementAccess(client -> cluster, isAuthenticated, isEncrypted)).routes());
        routes.addAll(Dashboard.routes());
        return routes;
    }

    /** Polls the cluster, and publishes what has changed. */
    public void update() {
        RemoteCluster.Snapshot before = cluster.latest();
        cluster.poll();
        RemoteCluster.Snapshot now = cluster.latest();
        String error = cluster.error();
        if (hasContact && error != null) publishContact("lost", "no node of the cluster answers: " + error);
        if (!hasContact && error == null)
            publishContact(
                    "regained",
                    now.health().member() + " answers, after "
                            + Duration.between(before.time(), now.time()).toSeconds() + " s without an answer");
        hasContact = error == null;
        if (!now.health().member().equals(before.health().member()))
            events.publish(
                    "state",
                    new ClusterEvent(
                            ClusterEvent.now(),
                            "answers",
                            now.health().member(),
                            "this page had its data from " + before.health().member() + " until now",
                            List.of()));
        for (ClusterEvent event : memberEvents.between(
                before.members(), now.members(), now.health().member())) events.publish("member", event);
    }

    private void publishContact(String kind, String message) {
        events.publish("state", new ClusterEvent(ClusterEvent.now(), kind, "contact", message, List.of()));
    }

    private ServerStatus status() {
        RemoteCluster.Snapshot snapshot = cluster.latest();
        HealthReport.MemberHealth health = snapshot.health();
        String isolatedSince = reason(health, "ISOLATED", "NOT_JOINED")
                .map(HealthReport.Reason::since)
                .orElse(null);
        String error = cluster.error();
        if (error != null)
            error = "No updates: " + error + ". This is the last known state, from "
                    + Duration.between(snapshot.time(), Instant.now()).toSeconds() + " s ago.";
        else if (isolatedSince == null)
            error = reason(health, "NAME_CONFLICT", "STATE_LAGGING")
                    .map(HealthReport.Reason::message)
                    .orElse(null);
        return new ServerStatus(
                "Grapevine",
                health.member(),
                snapshot.source().cluster(),
                snapshot.source().address(),
                false,
                null,
                health.reasons().stream().map(HealthReport.Reason::message).toList(),
                health.ready(),
                isolatedSince,
                error);
    }

    private static Optional<HealthReport.Reason> reason(HealthReport.MemberHealth health, String... kinds) {
        return health.reasons().stream()
                .filter(reason -> List.of(kinds).contains(reason.kind()))
                .findFirst();
    }

    private List<MemberRow> members() {
        RemoteCluster.Snapshot snapshot = cluster.latest();
        return snapshot.members().stream()
                .map(member -> new MemberRow(
                        member.name(),
                        member.status(),
                        member.address(),
                        member.tags(),
                        services(snapshot.catalog(), member.name())))
                .toList();
    }

    private static List<String> services(CatalogView catalog, String member) {
        return catalog.host(member).map(catalog::servicesOf).orElse(List.of()).stream()
                .map(Service::name)
                .distinct()
                .toList();
    }
}
