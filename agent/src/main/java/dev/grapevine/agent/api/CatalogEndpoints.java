package dev.grapevine.agent.api;

import dev.grapevine.Grapevine;
import dev.grapevine.Service;
import dev.grapevine.Service.Health;
import dev.grapevine.agent.api.Consul.AgentService;
import dev.grapevine.agent.api.Consul.CatalogService;
import dev.grapevine.agent.api.Consul.CheckStatus;
import dev.grapevine.agent.catalog.Catalog;
import dev.grapevine.agent.catalog.Host;
import dev.grapevine.agent.catalog.Instance;
import dev.grapevine.agent.http.Request;
import dev.grapevine.agent.http.Response;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Consul's {@code /v1/catalog} and {@code /v1/health}: blocking queries on the whole cluster. */
final class CatalogEndpoints {
    /** Sorts members without an RTT estimate last. */
    private static final Duration UNKNOWN_RTT = Duration.ofDays(1);

    private final Catalog catalog;
    private final Grapevine node;

    CatalogEndpoints(Catalog catalog) {
        this.catalog = catalog;
        this.node = catalog.node();
    }

    Response datacenters(Request request) {
        return Consul.json(List.of(catalog.datacenter()));
    }

    Response nodes(Request request) throws InterruptedException {
        return queryCluster(
                request,
                Catalog.NODES,
                () -> selectHosts(request).stream()
                        .map(host -> Consul.Node.of(host, catalog))
                        .filter(Consul.filter(request))
                        .toList());
    }

    Response node(Request request) throws InterruptedException {
        return queryNode(request, AgentService::byId);
    }

    Response nodeServices(Request request) throws InterruptedException {
        return queryNode(
                request, services -> services.stream().map(AgentService::of).toList());
    }

    Response services(Request request) throws InterruptedException {
        Predicate<Object> filter = Consul.filter(request);
        boolean hasFilter = !request.query("filter").isEmpty();
        Predicate<Instance> selected = instance -> matchesNodeMeta(request, instance.host())
                && (!hasFilter || filter.test(CatalogService.of(instance, catalog)));
        // Any change to an instance can change what a filter selects.
        String resource = hasFilter || request.has("node-meta") ? Catalog.CHECKS : Catalog.SERVICES;
        return queryCluster(request, resource, () -> catalog.serviceTags(selected));
    }

    Response service(Request request) throws InterruptedException {
        return queryInstances(request, instance -> Stream.of(CatalogService.of(instance, catalog)));
    }

    Response serviceHealth(Request request) throws InterruptedException {
        boolean passingOnly = request.flag("passing");
        return queryInstances(
                request,
                instance -> passingOnly && instance.health() != Health.PASSING
                        ? Stream.empty()
                        : Stream.of(Consul.ServiceEntry.of(instance, catalog)));
    }

    Response serviceChecks(Request request) throws InterruptedException {
        return queryInstances(
                request, instance -> CheckStatus.ofService(instance.host().name(), instance.service()).stream());
    }

    Response nodeChecks(Request request) throws InterruptedException {
        String name = request.pathParam();
        return queryCluster(
                request,
                Catalog.CHECKS,
                () -> catalog.host(name).stream()
                        .flatMap(this::checksOf)
                        .filter(Consul.filter(request))
                        .toList());
    }

    Response checksInState(Request request) throws InterruptedException {
        String state = request.pathParam();
        return queryCluster(
                request,
                Catalog.CHECKS,
                () -> selectHosts(request).stream()
                        .flatMap(this::checksOf)
                        .filter(check -> state.equals("any") || state.equals(check.status()))
                        .filter(Consul.filter(request))
                        .toList());
    }

    /** Runs a query over all members or services, whose result would be incomplete before the initial sync. */
    private Response queryCluster(Request request, String resource, Supplier<? extends @Nullable Object> query)
            throws InterruptedException {
        return BlockingQuery.read(catalog, request, resource, () -> {
            BlockingQuery.requireServable(catalog, false);
            return Consul.json(query.get());
        });
    }

    private Response queryNode(Request request, Function<List<Service>, Object> formatServices)
            throws InterruptedException {
        String name = request.pathParam();
        return queryCluster(
                request,
                Catalog.CHECKS,
                () -> catalog.host(name)
                        .map(host -> new Consul.CatalogNode(
                                Consul.Node.of(host, catalog), formatServices.apply(catalog.servicesOf(host))))
                        .orElse(null));
    }

    /** Runs a query over the instances of the service in the request's path. */
    private Response queryInstances(Request request, Function<Instance, Stream<?>> toDocuments)
            throws InterruptedException {
        String service = request.pathParam();
        return BlockingQuery.read(catalog, request, service.toLowerCase(Locale.ROOT), () -> {
            List<?> documents = selectInstances(request, service).stream()
                    .flatMap(toDocuments)
                    .filter(Consul.filter(request))
                    .toList();
            BlockingQuery.requireServable(catalog, !documents.isEmpty());
            return Consul.json(documents);
        });
    }

    private Stream<CheckStatus> checksOf(Host host) {
        return Stream.concat(
                Stream.of(CheckStatus.ofNode(host, node)),
                catalog.servicesOf(host).stream()
                        .flatMap(service -> CheckStatus.ofService(host.name(), service).stream()));
    }

    private List<Host> selectHosts(Request request) {
        List<Host> hosts = catalog.hosts().stream()
                .filter(host -> matchesNodeMeta(request, host))
                .toList();
        return sortByRtt(request, hosts, Host::name);
    }

    private List<Instance> selectInstances(Request request, String service) {
        List<String> tags =
                request.queries("tag").stream().filter(tag -> !tag.isEmpty()).toList();
        List<Instance> instances = catalog.instances(service).stream()
                .filter(instance ->
                        tags.stream().allMatch(instance::hasTag) && matchesNodeMeta(request, instance.host()))
                .toList();
        return sortByRtt(request, instances, instance -> instance.host().name());
    }

    /** Sorts by the estimated round-trip time from the node in the {@code near} parameter, if there is one. */
    private <T> List<T> sortByRtt(Request request, List<T> items, Function<T, String> memberName) {
        String near = request.query("near");
        if (near.isEmpty()) return items;
        String origin = near.equals("_agent") ? node.name() : near;
        Map<String, Duration> rtts = new HashMap<>();
        for (T item : items) rtts.computeIfAbsent(memberName.apply(item), name -> rtt(origin, name));
        return items.stream()
                .sorted(Comparator.comparing(item -> rtts.get(memberName.apply(item))))
                .toList();
    }

    private Duration rtt(String from, String to) {
        if (from.equals(to)) return Duration.ZERO;
        return node.rtt(from, to)
                .completeOnTimeout(UNKNOWN_RTT, 1, TimeUnit.SECONDS)
                .exceptionally(failure -> UNKNOWN_RTT)
                .join();
    }

    private static boolean matchesNodeMeta(Request request, Host host) {
        for (String meta : request.queries("node-meta")) {
            String[] keyAndValue = meta.split(":", 2);
            if (keyAndValue.length < 2 || !keyAndValue[1].equals(host.meta().get(keyAndValue[0]))) return false;
        }
        return true;
    }
}
