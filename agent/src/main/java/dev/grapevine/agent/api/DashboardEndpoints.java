package dev.grapevine.agent.api;

import static dev.grapevine.agent.http.Route.Methods.READ;
import static dev.grapevine.agent.http.Route.route;

import dev.grapevine.Service;
import dev.grapevine.Service.Check;
import dev.grapevine.Service.Health;
import dev.grapevine.agent.catalog.CatalogView;
import dev.grapevine.agent.catalog.Host;
import dev.grapevine.agent.catalog.Instance;
import dev.grapevine.agent.http.HttpException;
import dev.grapevine.agent.http.Request;
import dev.grapevine.agent.http.Response;
import dev.grapevine.agent.http.Route;
import dev.grapevine.management.CheckInfo;
import dev.grapevine.management.MembersReport;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The catalog as the dashboard reads it: counts for everything, and details a page at a time. The instances of a replaced member do not count. An object answers one request. See {@code openapi.json}. */
public final class DashboardEndpoints {
    private record Counts(int passing, int warning, int critical) {
        static Counts of(List<Instance> instances) {
            Map<Health, Integer> counts = new TreeMap<>();
            for (Instance instance : instances) counts.merge(instance.health(), 1, Integer::sum);
            return new Counts(
                    counts.getOrDefault(Health.PASSING, 0),
                    counts.getOrDefault(Health.WARNING, 0),
                    counts.getOrDefault(Health.CRITICAL, 0));
        }
    }

    private record Summary(List<ServiceSummary> services, List<HostSummary> hosts, Map<String, String> replaced) {}

    private record ServiceSummary(String name, Counts counts, Set<String> tags) {}

    private record HostSummary(
            String name, String address, boolean external, String health, String reason, int instances) {}

    private record HostInfo(
            String name,
            List<String> addresses,
            boolean external,
            String health,
            Map<String, String> metadata,
            @Nullable String maintenance,
            List<CheckInfo> checks,
            @Nullable String failure) {}

    private record InstanceInfo(
            String service,
            String id,
            String address,
            int port,
            String health,
            String reason,
            List<String> tags,
            Map<String, String> metadata,
            @Nullable String maintenance,
            List<CheckInfo> checks,
            HostInfo host) {}

    private record InstancePage(Counts counts, int matching, List<InstanceInfo> instances, List<String> replaced) {}

    private final CatalogView catalog;
    private final Consumer<Boolean> requireServable;
    private final Map<String, MembersReport.MemberInfo> failed;
    private final Map<String, String> successors = new TreeMap<>();

    private DashboardEndpoints(CatalogView catalog, Consumer<Boolean> requireServable) {
        this.catalog = catalog;
        this.requireServable = requireServable;
        this.failed = catalog.failedMembers();
        for (MembersReport.MemberInfo member : failed.values())
            if (!member.successor().isEmpty()) successors.put(member.name(), member.successor());
    }

    /**
     * Returns the routes.
     *
     * @param requireServable is told whether a result has any content, and throws if it may not be served
     */
    public static List<Route> routes(Supplier<CatalogView> catalog, Consumer<Boolean> requireServable) {
        Supplier<DashboardEndpoints> current = () -> new DashboardEndpoints(catalog.get(), requireServable);
        return List.of(
                route(READ, "/v1/summary", request -> current.get().summary()),
                route(READ, "/v1/instances", request -> current.get().instances(request)),
                route(READ, "/v1/hosts/<name>", request -> current.get().host(request)));
    }

    private List<Instance> withoutReplaced(List<Instance> instances) {
        return instances.stream()
                .filter(instance -> !successors.containsKey(instance.host().name()))
                .toList();
    }

    private Response summary() {
        List<ServiceSummary> services = new ArrayList<>();
        for (String name : serviceNames()) {
            List<Instance> instances = withoutReplaced(catalog.instances(name));
            Set<String> tags = new TreeSet<>();
            for (Instance instance : instances) tags.addAll(instance.service().tags());
            services.add(new ServiceSummary(name, Counts.of(instances), tags));
        }
        requireServable.accept(!services.isEmpty());
        List<HostSummary> hosts = catalog.hosts().stream()
                .filter(host -> host.member() == null || host.health() != Health.PASSING)
                .filter(host -> !successors.containsKey(host.name()))
                .map(host -> new HostSummary(
                        host.name(),
                        host.address(),
                        host.member() == null,
                        Consul.status(host.health()),
                        Diagnosis.of(host),
                        catalog.servicesOf(host).size()))
                .toList();
        return Response.json(new Summary(services, hosts, successors));
    }

    private Response host(Request request) {
        String name = request.pathParam();
        Host host = catalog.host(name).orElse(null);
        requireServable.accept(host != null);
        if (host == null) throw new HttpException(404, "unknown host '" + name + "'");
        return Response.json(hostInfo(host));
    }

    private Response instances(Request request) {
        int limit = limit(request);
        List<Instance> all = select(request);
        List<Instance> selected = withoutReplaced(all);
        requireServable.accept(!selected.isEmpty());
        String search = request.query("search").toLowerCase(Locale.ROOT);
        List<Instance> matching = selected.stream()
                .filter(instance ->
                        !request.has("failing") || instance.service().health() != Health.PASSING)
                .filter(instance -> search.isEmpty() || searchText(instance).contains(search))
                .sorted(Comparator.comparing(Instance::health).reversed())
                .toList();
        Map<String, HostInfo> hosts = new HashMap<>();
        List<InstanceInfo> page = matching.stream()
                .limit(limit)
                .map(instance -> instanceInfo(
                        instance, hosts.computeIfAbsent(instance.host().name(), name -> hostInfo(instance.host()))))
                .toList();
        List<String> replaced = all.stream()
                .map(instance -> instance.host().name())
                .filter(successors::containsKey)
                .distinct()
                .toList();
        return Response.json(new InstancePage(Counts.of(selected), matching.size(), page, replaced));
    }

    private static int limit(Request request) {
        if (!request.has("limit")) return Integer.MAX_VALUE;
        String text = request.query("limit");
        if (!text.matches("[0-9]{1,9}"))
            throw new HttpException(400, "limit must be a number from 0 to 999999999: '" + text + "'");
        return Integer.parseInt(text);
    }

    private List<Instance> select(Request request) {
        String name = request.query("service");
        if (request.has("host"))
            return catalog.host(request.query("host")).stream()
                    .flatMap(host -> catalog.servicesOf(host).stream().map(service -> new Instance(host, service)))
                    .filter(instance ->
                            !request.has("service") || instance.service().name().equalsIgnoreCase(name))
                    .toList();
        if (request.has("service")) return catalog.instances(name);
        return serviceNames().stream()
                .flatMap(service -> catalog.instances(service).stream())
                .toList();
    }

    /** Returns one spelling of each name. */
    private Set<String> serviceNames() {
        Set<String> names = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
        names.addAll(catalog.serviceNames());
        return names;
    }

    private static String searchText(Instance instance) {
        Service service = instance.service();
        List<String> texts = new ArrayList<>(List.of(
                service.name(),
                service.id(),
                instance.host().name(),
                instance.address() + ":" + service.port().orElse(0),
                Consul.status(instance.health()),
                Diagnosis.of(instance)));
        if (instance.health() == Health.CRITICAL) texts.add("failing"); // the dashboard's word
        texts.addAll(service.tags());
        service.metadata().forEach((key, value) -> texts.add(key + "=" + value));
        return String.join("\n", texts).toLowerCase(Locale.ROOT);
    }

    private static InstanceInfo instanceInfo(Instance instance, HostInfo host) {
        Service service = instance.service();
        return new InstanceInfo(
                service.name(),
                service.id(),
                instance.address(),
                service.port().orElse(0),
                Consul.status(instance.health()),
                Diagnosis.of(instance),
                service.tags(),
                new TreeMap<>(service.metadata()),
                Diagnosis.maintenance(service.checks()).orElse(null),
                checkInfos(service.checks()),
                host);
    }

    private HostInfo hostInfo(Host host) {
        String failure = host.isLive()
                ? null
                : Optional.ofNullable(failed.get(host.name()))
                        .map(MembersReport.MemberInfo::evidence)
                        .orElse("");
        return new HostInfo(
                host.name(),
                host.addresses(),
                host.member() == null,
                Consul.status(host.health()),
                new TreeMap<>(host.meta()),
                Diagnosis.maintenance(host.checks()).orElse(null),
                checkInfos(host.checks()),
                failure);
    }

    private static List<CheckInfo> checkInfos(List<Check> checks) {
        return checks.stream()
                .filter(check -> !Diagnosis.isMaintenance(check))
                .sorted(Comparator.comparing(Check::health).reversed())
                .map(check -> new CheckInfo(
                        check.id(),
                        check.name(),
                        check.type(),
                        Consul.status(check.health()),
                        check.output(),
                        check.notes()))
                .toList();
    }
}
