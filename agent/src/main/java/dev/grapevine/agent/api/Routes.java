package dev.grapevine.agent.api;

import static dev.grapevine.agent.http.Route.Methods.ANY;
import static dev.grapevine.agent.http.Route.Methods.DELETE;
import static dev.grapevine.agent.http.Route.Methods.GET;
import static dev.grapevine.agent.http.Route.Methods.POST;
import static dev.grapevine.agent.http.Route.Methods.READ;
import static dev.grapevine.agent.http.Route.Methods.WRITE;
import static dev.grapevine.agent.http.Route.route;

import dev.grapevine.Service.Health;
import dev.grapevine.agent.catalog.Catalog;
import dev.grapevine.agent.catalog.Writes;
import dev.grapevine.agent.health.ExternalServices;
import dev.grapevine.agent.health.LocalServices;
import dev.grapevine.agent.http.Dashboard;
import dev.grapevine.agent.http.HttpException;
import dev.grapevine.agent.http.Response;
import dev.grapevine.agent.http.Route;
import dev.grapevine.runtime.ExtensionHost;
import java.util.ArrayList;
import java.util.List;

/**
 * The agent's routing table.
 *
 * @param authenticated whether clients must present a token, without which they may not register script checks
 * @param encrypted whether the node has a key or a certificate
 * @param preferZone the default of the parameter {@code prefer-zone}
 */
public record Routes(
        Catalog catalog,
        String clusterName,
        LocalServices services,
        Writes writes,
        AgentControl control,
        boolean authenticated,
        boolean encrypted,
        boolean preferZone) {
    /** Creates the endpoints, which subscribe to the node, and returns their routes in the order in which they are matched. */
    public List<Route> table() {
        ManagementAccess access =
                new ManagementAccess(ExtensionHost.of(catalog.node())::management, authenticated, encrypted);
        AgentEndpoints agent = new AgentEndpoints(catalog.node(), access);
        RegistrationEndpoints registration = new RegistrationEndpoints(services, authenticated);
        ExternalEndpoints external = new ExternalEndpoints(catalog, new ExternalServices(catalog, writes), agent);
        OperatorEndpoints operator = new OperatorEndpoints(catalog, control, access);
        Answers answers = new Answers(catalog.index());
        CatalogEndpoints cluster = new CatalogEndpoints(catalog, answers, preferZone);
        SelfEndpoints self = new SelfEndpoints(catalog.node(), catalog, services, control);
        LocalEndpoints local = new LocalEndpoints(catalog, services);
        CoordinateEndpoints coordinates = new CoordinateEndpoints(catalog);
        KvEndpoints kv = new KvEndpoints(catalog, answers, writes);
        ClusterEvents stream = new ClusterEvents(catalog);
        EventEndpoints events = new EventEndpoints(catalog, stream);
        MetricsEndpoint metrics = new MetricsEndpoint(catalog.node());
        GrapevineEndpoints grapevine = new GrapevineEndpoints(catalog, clusterName);
        ManagementEndpoints management =
                new ManagementEndpoints(ExtensionHost.of(catalog.node()).management("the dashboard"), authenticated);

        List<Route> routes = new ArrayList<>(List.of(
                consul(READ, "/v1/agent/self", self::self),
                consul(READ, "/v1/agent/members", self::members),
                consul(READ, "/v1/agent/metrics", metrics::get),
                consul(WRITE, "/v1/agent/join/<address>", agent::join),
                consul(WRITE, "/v1/agent/force-leave/<node>", agent::forceLeave),
                new Route(WRITE, "/v1/agent/leave", operator::leave),
                consul(WRITE, "/v1/agent/reload", operator::reload),
                consul(ANY, "/v1/operator/keyring", operator::keyring),
                consul(READ, "/v1/agent/services", local::services),
                consul(WRITE, "/v1/agent/service/register", registration::registerService),
                consul(WRITE, "/v1/agent/service/deregister/<id>", registration::deregisterService),
                consul(WRITE, "/v1/agent/service/maintenance/<id>", registration::serviceMaintenance),
                consul(WRITE, "/v1/agent/maintenance", registration::nodeMaintenance),
                consul(READ, "/v1/agent/service/<id>", local::service),
                consul(READ, "/v1/agent/checks", local::checks),
                consul(WRITE, "/v1/agent/check/register", registration::registerCheck),
                consul(WRITE, "/v1/agent/check/deregister/<id>", registration::deregisterCheck),
                consul(WRITE, "/v1/agent/check/pass/<id>", request -> registration.setCheck(request, Health.PASSING)),
                consul(WRITE, "/v1/agent/check/warn/<id>", request -> registration.setCheck(request, Health.WARNING)),
                consul(WRITE, "/v1/agent/check/fail/<id>", request -> registration.setCheck(request, Health.CRITICAL)),
                consul(WRITE, "/v1/agent/check/update/<id>", registration::updateCheck),
                consul(READ, "/v1/agent/health/service/id/<id>", local::healthById),
                consul(READ, "/v1/agent/health/service/name/<name>", local::healthByName),
                consul(READ, "/v1/catalog/datacenters", cluster::datacenters),
                consul(READ, "/v1/catalog/nodes", cluster::nodes),
                consul(READ, "/v1/catalog/node/<node>", cluster::node),
                consul(READ, "/v1/catalog/node-services/<node>", cluster::nodeServices),
                consul(READ, "/v1/catalog/services", cluster::services),
                consul(READ, "/v1/catalog/service/<name>", cluster::service),
                consul(WRITE, "/v1/catalog/register", external::register),
                consul(WRITE, "/v1/catalog/deregister", external::deregister),
                consul(READ, "/v1/health/service/<name>", cluster::serviceHealth),
                consul(READ, "/v1/health/checks/<name>", cluster::serviceChecks),
                consul(READ, "/v1/health/node/<node>", cluster::nodeChecks),
                consul(READ, "/v1/health/state/<state>", cluster::checksInState),
                consul(READ, "/v1/coordinate/datacenters", coordinates::datacenters),
                consul(READ, "/v1/coordinate/nodes", coordinates::nodes),
                consul(READ, "/v1/coordinate/node/<node>", coordinates::node),
                consul(READ, "/v1/agent/version", self::version),
                route(READ, "/livez", self::liveness),
                route(READ, "/readyz", self::readiness),
                consul(READ, "/v1/status/leader", self::leader),
                consul(READ, "/v1/status/peers", self::peers),
                consul(GET, "/v1/kv/<key>", kv::get),
                consul(WRITE, "/v1/kv/<key>", kv::put),
                consul(DELETE, "/v1/kv/<key>", kv::delete),
                consul(GET, "/v1/kv", kv::get),
                consul(WRITE, "/v1/event/fire/<name>", events::fire),
                consul(READ, "/v1/event/list", events::list),
                route(READ, "/v1/members", grapevine::members),
                route(READ, "/v1/external-checks", request -> external.results()),
                route(READ, "/v1/services", grapevine::services),
                route(READ, "/v1/state", grapevine::state),
                route(READ, "/v1/views", grapevine::views),
                route(POST, "/v1/topics/<topic>", grapevine::publish),
                route(POST, "/v1/queries/<name>", grapevine::query),
                new Route(GET, "/v1/events", stream.stream())));
        routes.addAll(DashboardEndpoints.routes(() -> catalog, found -> BlockingQuery.requireServable(catalog, found)));
        routes.addAll(management.routes());
        routes.addAll(new RepairEndpoints(access).routes());
        routes.addAll(Unsupported.routes());
        routes.addAll(Dashboard.routes());
        return routes;
    }

    /** Returns a route that answers a request for another datacenter as Consul does. */
    private Route consul(Route.Methods methods, String path, Route.Endpoint endpoint) {
        return route(methods, path, request -> {
            for (String scope : List.of("ns", "partition", "peer"))
                if (!List.of("", "default").contains(request.query(scope)))
                    throw new HttpException(400, "there are no namespaces, partitions or peers: remove ?" + scope);
            String datacenter = request.query("dc");
            if (!datacenter.isEmpty() && !datacenter.equals(catalog.datacenter()))
                return Response.text(500, "No path to datacenter");
            Response response = endpoint.handle(request);
            return request.has("pretty") ? Consul.pretty(response) : response;
        });
    }
}
