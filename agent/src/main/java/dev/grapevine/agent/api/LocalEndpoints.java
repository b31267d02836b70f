package dev.grapevine.agent.api;

import dev.grapevine.Service;
import dev.grapevine.Service.Check;
import dev.grapevine.Service.Health;
import dev.grapevine.agent.api.Consul.AgentService;
import dev.grapevine.agent.api.Consul.CheckStatus;
import dev.grapevine.agent.api.Consul.ServiceHealth;
import dev.grapevine.agent.catalog.Catalog;
import dev.grapevine.agent.health.LocalServices;
import dev.grapevine.agent.http.Request;
import dev.grapevine.agent.http.Response;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Consul's reads of this host's own services and checks, below {@code /v1/agent}. */
record LocalEndpoints(Catalog catalog, LocalServices local) {
    private static final String MAINTENANCE = "maintenance";
    private static final List<String> BY_SEVERITY = List.of("passing", "warning", "critical", MAINTENANCE);

    Response services(Request request) {
        Map<String, AgentService> services = new TreeMap<>();
        for (Service service : local.all()) services.put(service.id(), AgentService.of(service));
        services.values().removeIf(Filter.of(request, AgentService.class).negate());
        return Consul.json(services);
    }

    /** Blocks while the service's content hash is that of the parameter {@code hash}. */
    Response service(Request request) throws InterruptedException {
        String id = request.pathParam();
        long deadline = BlockingQuery.deadlineNanos(request);
        for (boolean mayWait = true; ; ) {
            long version = catalog.index().index(Catalog.CHECKS);
            Optional<Service> service =
                    local.all().stream().filter(each -> each.id().equals(id)).findFirst();
            if (service.isEmpty()) return Response.text(404, "unknown service ID: " + id);
            String hash = Long.toHexString(
                    Digest.of(Consul.json(AgentService.of(service.get())).body()));
            if (!mayWait || !hash.equals(request.query("hash")))
                return Consul.json(AgentService.of(service.get(), hash, 0, 0))
                        .withHeaders(Map.of("X-Consul-ContentHash", hash));
            mayWait = BlockingQuery.await(catalog, request, Catalog.CHECKS, version, deadline);
        }
    }

    Response checks(Request request) {
        Map<String, CheckStatus> checks = new TreeMap<>();
        for (Check check : local.nodeChecks()) checks.put(check.id(), status(null, check));
        for (Service service : local.all())
            for (Check check : service.checks()) checks.put(check.id(), status(service, check));
        checks.values().removeIf(Filter.of(request, CheckStatus.class).negate());
        return Consul.json(checks);
    }

    private CheckStatus status(@Nullable Service service, Check check) {
        return CheckStatus.of(catalog.node().name(), service, check, 0, 0);
    }

    Response healthById(Request request) {
        return health(
                request,
                service -> service.id().equals(request.pathParam()),
                found -> found.isEmpty() ? new ServiceHealth("critical", null, List.of()) : found.getFirst());
    }

    Response healthByName(Request request) {
        return health(request, service -> service.name().equalsIgnoreCase(request.pathParam()), found -> found);
    }

    /** Reports the worst health of the selected services as a status code too, for load balancers. */
    private Response health(
            Request request, Predicate<Service> selected, Function<List<ServiceHealth>, Object> toDocument) {
        request.requirePathParam("service");
        List<ServiceHealth> found =
                local.all().stream().filter(selected).map(this::healthOf).toList();
        String worst = found.stream()
                .map(ServiceHealth::aggregatedStatus)
                .max(Comparator.comparing(BY_SEVERITY::indexOf))
                .orElse("service not found");
        int status = found.isEmpty() ? 404 : worst.equals("passing") ? 200 : worst.equals("warning") ? 429 : 503;
        boolean asText = request.query("format").equals("text")
                || request.header("Accept").startsWith("text/plain");
        return (asText ? Response.text(status, worst) : Consul.json(toDocument.apply(found)))
                .withStatus(status)
                .withHeaders(Map.of("X-Consul-Reason", worst));
    }

    private ServiceHealth healthOf(Service service) {
        List<CheckStatus> checks = new ArrayList<>();
        List<Check> ofHost = local.nodeChecks();
        for (Check check : service.checks()) checks.add(status(service, check));
        for (Check check : ofHost) checks.add(status(null, check));
        boolean inMaintenance =
                Stream.concat(service.checks().stream(), ofHost.stream()).anyMatch(Diagnosis::isMaintenance);
        String status =
                inMaintenance ? MAINTENANCE : Consul.status(service.health().worse(Health.of(ofHost)));
        return new ServiceHealth(status, AgentService.of(service), checks);
    }
}
