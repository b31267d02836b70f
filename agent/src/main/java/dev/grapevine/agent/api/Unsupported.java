package dev.grapevine.agent.api;

import dev.grapevine.agent.http.Response;
import dev.grapevine.agent.http.Route;
import java.util.ArrayList;
import java.util.List;

/** The parts of Consul's API that the agent does not have. Each responds with 501 and the reason. */
final class Unsupported {
    private Unsupported() {}

    static List<Route> routes() {
        List<Route> routes = new ArrayList<>();
        add(
                routes,
                "sessions, locks and transactions need consensus, which gossip does not provide: use a database or Consul",
                "session txn");
        add(
                routes,
                "ACL policies need consensus, which gossip does not provide: set http.token and http.read-token",
                "acl agent/token");
        add(
                routes,
                "the agent has no service mesh (Connect): use Consul for that",
                "connect agent/connect health/connect health/ingress catalog/connect catalog/gateway-services"
                        + " discovery-chain");
        add(routes, "configuration entries configure the service mesh, which the agent does not have", "config");
        add(
                routes,
                "prepared queries are not supported: use /v1/health/service with tag, near, filter or prefer-zone",
                "query");
        add(routes, "there is no Raft log to take a snapshot of: back up keys with 'consul kv export'", "snapshot");
        add(
                routes,
                "there are no servers and no Raft: see /v1/agent/members",
                "operator/raft operator/autopilot operator/usage");
        add(
                routes,
                "a cluster is one datacenter with one namespace: run a cluster for each",
                "peering peerings exported-services namespace namespaces partition partitions operator/area"
                        + " operator/segment");
        add(routes, "the log is not streamed: read the agent's stderr, or /v1/events", "agent/monitor");
        add(routes, "the agent does not report on its host: use a tool such as node_exporter", "agent/host");
        add(routes, "coordinates come from the agents' own probes and cannot be set", "coordinate/update");
        add(routes, "this is the private API of Consul's UI: the agent's dashboard is at /", "internal");
        return routes;
    }

    private static void add(List<Route> routes, String reason, String paths) {
        for (String path : paths.split(" ", -1))
            for (String suffix : List.of("", "/<rest>"))
                routes.add(Route.route(
                        Route.Methods.ANY, "/v1/" + path + suffix, request -> Response.text(501, reason + "\n")));
    }
}
