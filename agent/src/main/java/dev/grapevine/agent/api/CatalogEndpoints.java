package dev.grapevine.agent.api;

import dev.grapevine.Grapevine;
import dev.grapevine.Service.Health;
import dev.grapevine.agent.api.Consul.AgentService;
import dev.grapevine.agent.api.Consul.CatalogService;
import dev.grapevine.agent.api.Consul.CheckStatus;
import dev.grapevine.agent.catalog.Catalog;
import dev.grapevine.agent.catalog.Host;
import dev.grapevine.agent.catalog.Instance;
import dev.grapevine.agent.http.Request;
import dev.grapevine.agent.http.Response;
import dev.grapevine.membership.Member;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Consul's {@code /v1/catalog} and {@code /v1/health}: blocking queries on the whole cluster. */
final class CatalogEndpoints {
    /** Sorts members without an RTT estimate last. */
    private static final Duration UNKNOWN_RTT = Duration.ofDays(1);

    private final Catalog catalog;
    private final Answers answers;
    private final Grapevine node;
    private final Documents documents;
    private final boolean preferZone;

    /** @param preferZone the default of the parameter {@code prefer-zone} */
    CatalogEndpoints(Catalog catalog, Answers answers, boolean preferZone) {
        this.catalog = catalog;
        this.answers = answers;
        this.node = catalog.node();
        this.documents = new Documents(catalog);
        this.preferZone = preferZone;
    }

    Response datacenters(Request request) {
        return Consul.json(List.of(catalog.datacenter()));
    }

    Response nodes(Request request) throws InterruptedException {
        Predicate<Object> filter = Filter.of(request, Consul.Node.class);
        return queryCluster(
                request,
                Catalog.NODES,
                () -> selectHosts(request).stream()
                        .map(documents::node)
                        .filter(filter)
                        .toList());
    }

    Response node(Request request) throws InterruptedException {
        return queryNode(request, services -> services.collect(Collectors.toMap(AgentService::id, service -> service)));
    }

    Response nodeServices(Request request) throws InterruptedException {
        return queryNode(request, Stream::toList);
    }

    Response services(Request request) throws InterruptedException {
        Predicate<Object> filter = Filter.of(request, CatalogService.class);
        boolean hasFilter = !request.query("filter").isEmpty();
        Predicate<Instance> selected = instance -> matchesNodeMeta(request, instance.host())
                && (!hasFilter || filter.test(documents.catalogService(instance)));
        // Any change to an instance can change what a filter selects.
        String resource = hasFilter || request.has("node-meta") ? Catalog.CHECKS : Catalog.SERVICES;
        return BlockingQuery.read(catalog, answers, request, resource, () -> {
            BlockingQuery.requireServable(catalog, false);
            // Gateways such as APISIX and Traefik read the instances again only when this index moves.
            long instances = digest(catalog.serviceNames().stream()
                    .flatMap(name -> catalog.instances(name).stream())
                    .map(Instance::registration));
            return new Answers.Rendered(Consul.json(catalog.serviceTags(selected)), instances, 0);
        });
    }

    Response service(Request request) throws InterruptedException {
        return queryInstances(request, CatalogService.class, documents::catalogService, instance -> true);
    }

    Response serviceHealth(Request request) throws InterruptedException {
        boolean passingOnly = request.flag("passing");
        return queryInstances(
                request,
                Consul.ServiceEntry.class,
                documents::entry,
                instance -> !passingOnly || instance.health() == Health.PASSING);
    }

    Response serviceChecks(Request request) throws InterruptedException {
        Predicate<Object> filter = Filter.of(request, CheckStatus.class);
        return queryService(
                request,
                List.of(), // Consul ignores the parameter tag here
                instances -> instances.stream()
                        .flatMap(instance -> documents.checks(instance).stream())
                        .filter(filter)
                        .toList());
    }

    Response nodeChecks(Request request) throws InterruptedException {
        String name = request.requirePathParam("node");
        Predicate<Object> filter = Filter.of(request, CheckStatus.class);
        return queryCluster(
                request,
                Catalog.CHECKS,
                () -> catalog.host(name).stream()
                        .flatMap(this::checksOf)
                        .filter(filter)
                        .toList());
    }

    Response checksInState(Request request) throws InterruptedException {
        String state = request.requirePathParam("state");
        Predicate<Object> filter = Filter.of(request, CheckStatus.class);
        return queryCluster(
                request,
                Catalog.CHECKS,
                () -> selectHosts(request).stream()
                        .flatMap(this::checksOf)
                        .filter(check -> state.equals("any") || state.equals(check.status()))
                        .filter(filter)
                        .toList());
    }

    /** Runs a query over all members or services, whose result would be incomplete before the initial sync. */
    private Response queryCluster(Request request, String resource, Supplier<? extends @Nullable Object> query)
            throws InterruptedException {
        return BlockingQuery.read(catalog, answers, request, resource, () -> {
            BlockingQuery.requireServable(catalog, false);
            return new Answers.Rendered(Consul.json(query.get()));
        });
    }

    private Response queryNode(Request request, Function<Stream<AgentService>, Object> formatServices)
            throws InterruptedException {
        String name = request.requirePathParam("node");
        Predicate<Object> filter = Filter.of(request, AgentService.class);
        return queryCluster(
                request,
                Catalog.CHECKS,
                () -> catalog.host(name)
                        .map(host -> new Consul.CatalogNode(
                                documents.node(host),
                                formatServices.apply(instancesOf(host)
                                        .map(documents::service)
                                        .filter(filter))))
                        .orElse(null));
    }

    /** Lists instances. The zone is chosen last, so that it is left only if nothing usable in it matches the query. */
    private <T extends Record> Response queryInstances(
            Request request, Class<T> type, Function<Instance, T> toDocument, Predicate<Instance> selected)
            throws InterruptedException {
        Predicate<Object> filter = Filter.of(request, type);
        boolean hasFilter = !request.query("filter").isEmpty();
        boolean nearestZone = request.has("prefer-zone") ? request.flag("prefer-zone") : preferZone;
        // As in Consul, an empty tag is a tag like any other.
        return queryService(request, request.queries("tag"), all -> {
            List<Instance> instances = all.stream()
                    .filter(selected)
                    .filter(instance -> !hasFilter || filter.test(toDocument.apply(instance)))
                    .toList();
            if (nearestZone)
                instances = catalog.preferNearestZone(instances, instance -> instance.health() != Health.CRITICAL);
            return instances.stream().map(toDocument).toList();
        });
    }

    /** Runs a query over the instances of the service in the request's path that have all these tags. */
    private Response queryService(Request request, List<String> tags, Function<List<Instance>, List<?>> query)
            throws InterruptedException {
        String service = request.requirePathParam("service");
        return BlockingQuery.read(catalog, answers, request, Catalog.serviceResource(service), () -> {
            List<Instance> instances = selectInstances(request, service, tags);
            List<?> result = query.apply(instances);
            BlockingQuery.requireServable(catalog, !result.isEmpty());
            // A client may watch catalog/service, and read the health when that index moves.
            return new Answers.Rendered(
                    Consul.json(result), digest(instances.stream().map(Instance::health)), 0);
        });
    }

    private static long digest(Stream<?> values) {
        return Digest.of(
                values.map(Object::toString).collect(Collectors.joining("\n")).getBytes(StandardCharsets.UTF_8));
    }

    private Stream<Instance> instancesOf(Host host) {
        return catalog.servicesOf(host).stream().map(service -> new Instance(host, service));
    }

    private Stream<CheckStatus> checksOf(Host host) {
        return Stream.concat(
                documents.checks(host).stream(),
                instancesOf(host).flatMap(instance -> documents.checks(instance).stream()));
    }

    private List<Host> selectHosts(Request request) {
        List<Host> hosts = catalog.hosts().stream()
                .filter(host -> matchesNodeMeta(request, host))
                .toList();
        return sortByRtt(request, hosts, Host::name);
    }

    private List<Instance> selectInstances(Request request, String service, List<String> tags) {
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
        String origin = near.equals("_agent")
                ? node.name()
                : catalog.host(near).map(Host::name).orElse(near);
        Map<String, Duration> rtts = new HashMap<>();
        for (T item : items) rtts.computeIfAbsent(memberName.apply(item), name -> rtt(origin, name));
        return items.stream()
                .sorted(Comparator.comparing(item -> rtts.get(memberName.apply(item))))
                .toList();
    }

    private Duration rtt(String from, String to) {
        if (from.equals(to)) return Duration.ZERO;
        // The client may name anything, and an external host is no member.
        if (!Member.isValidName(from) || !Member.isValidName(to)) return UNKNOWN_RTT;
        if (node.member(from).isEmpty() || node.member(to).isEmpty()) return UNKNOWN_RTT;
        return node.rtt(from, to)
                .completeOnTimeout(UNKNOWN_RTT, 1, TimeUnit.SECONDS)
                .exceptionally(failure -> UNKNOWN_RTT)
                .join();
    }

    /** As in Consul, the last value of a repeated key counts. */
    private static boolean matchesNodeMeta(Request request, Host host) {
        Map<String, String> wanted = new HashMap<>();
        for (String meta : request.queries("node-meta")) {
            String[] keyAndValue = meta.split(":", 2);
            wanted.put(keyAndValue[0], keyAndValue.length < 2 ? "" : keyAndValue[1]);
        }
        return host.meta().entrySet().containsAll(wanted.entrySet());
    }
}
