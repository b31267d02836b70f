package dev.grapevine.agent;

import static dev.grapevine.agent.http.Json.object;

import dev.grapevine.Grapevine;
import dev.grapevine.Service;
import dev.grapevine.Service.Health;
import dev.grapevine.ServiceRegistry.Instance;
import dev.grapevine.agent.Registration.CheckSpec;
import dev.grapevine.agent.http.ApiServer;
import dev.grapevine.agent.http.HttpException;
import dev.grapevine.agent.http.Request;
import dev.grapevine.agent.http.Response;
import dev.grapevine.core.Address;
import dev.grapevine.core.Version;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Consul's HTTP API as far as it needs no consensus: {@code /v1/agent}, {@code /v1/catalog} and {@code /v1/health}. */
final class ConsulApi implements ApiServer.Part {
    private static final String NO_CONSENSUS =
            " need a consensus, which gossip does not have: use a database or Consul";

    private final Catalog catalog;
    private final Grapevine node;
    private final LocalServices local;
    private final boolean scripts;

    /** @param scripts whether clients may register checks that run programs, if the agent runs any */
    ConsulApi(Catalog catalog, LocalServices local, boolean scripts) {
        this.catalog = catalog;
        this.node = catalog.node;
        this.local = local;
        this.scripts = scripts;
    }

    @Override
    public @Nullable Response answer(Request request) throws Exception {
        List<String> path = request.path;
        if (path.size() < 2 || !path.getFirst().equals("v1")) return null;
        if (List.of("session", "txn").contains(path.get(1)))
            throw new HttpException(501, "sessions, locks and transactions" + NO_CONSENSUS);
        if (path.size() < 3) return null;
        String datacenter = request.query("dc");
        if (datacenter != null && !datacenter.isEmpty() && !datacenter.equals(catalog.datacenter))
            return Response.text(500, "No path to datacenter");
        return switch (path.get(1)) {
            case "agent" -> agent(request, path.get(2), request.rest(3));
            case "catalog" -> catalog(request, path.get(2), request.rest(3));
            case "health" -> health(request, path.get(2), request.rest(3));
            case "status" ->
                switch (path.get(2)) {
                    case "leader" -> Response.json(node.address().toString());
                    case "peers" -> Response.json(List.of(node.address().toString()));
                    default -> null;
                };
            default -> null;
        };
    }

    // ---- /v1/agent: this host ----

    private @Nullable Response agent(Request request, String what, String rest) throws Exception {
        return switch (what) {
            case "self" -> Response.json(self());
            case "members" ->
                Response.json(node.members().stream().map(ConsulApi::member).toList());
            case "services" -> Response.json(filtered(request, byId(local.all(), Service::id, Catalog::service)));
            case "checks" -> {
                Map<String, Object> checks = new TreeMap<>();
                for (Service service : local.all())
                    for (Map<String, Object> check : Catalog.checks(node.name(), service))
                        checks.put(String.valueOf(check.get("CheckID")), check);
                yield Response.json(filtered(request, checks));
            }
            case "join" -> {
                request.checkNoPage();
                join(rest);
                yield Response.EMPTY;
            }
            case "force-leave" -> {
                request.checkNoPage();
                yield forget(rest);
            }
            case "service" -> service(request, request.part(3), request.rest(4));
            case "check" -> check(request, request.part(3), request.rest(4));
            case "health" -> agentHealth(request.part(4), request.rest(5));
            default -> null;
        };
    }

    private Map<String, Object> self() {
        Member self = catalog.member(node.name()).orElseThrow();
        return object(
                "Config",
                        object(
                                "Datacenter",
                                catalog.datacenter,
                                "PrimaryDatacenter",
                                catalog.datacenter,
                                "NodeName",
                                node.name(),
                                "NodeID",
                                Catalog.id(node.name()),
                                "Server",
                                false,
                                "Version",
                                Version.current()),
                "Member", member(self),
                "Meta", self.tags().asMap(),
                "Stats", object("grapevine", node.metrics()));
    }

    private static Map<String, Object> member(Member member) {
        return object(
                "Name", member.name(),
                "Addr", member.address().host(),
                "Port", member.address().port(),
                "Tags", member.tags().asMap(),
                "Status", member.isLive() ? 1 : member.status() == Status.LEFT ? 3 : 4,
                "ProtocolMin", 1,
                "ProtocolMax", 5,
                "ProtocolCur", 2,
                "DelegateMin", 2,
                "DelegateMax", 5,
                "DelegateCur", 4);
    }

    private @Nullable Response service(Request request, String what, String rest) throws IOException {
        if (List.of("register", "deregister", "maintenance").contains(what)) request.checkWrites();
        switch (what) {
            case "register" -> {
                Registration registration = request.json(Registration.class);
                checkScripts(registration.allChecks());
                local.register(registration, true);
            }
            case "deregister" -> {
                if (!local.deregister(rest))
                    throw new HttpException(404, "there is no service '" + rest + "' on this agent");
            }
            case "maintenance" -> {
                String reason = request.query("reason");
                local.maintenance(rest, "true".equals(request.query("enable")), reason == null ? "" : reason);
            }
            default -> {
                for (Service each : local.all())
                    if (each.id().equals(request.rest(3))) return Response.json(Catalog.service(each));
                return request.method.equals("GET")
                        ? Response.text(404, "unknown service ID: " + request.rest(3))
                        : null;
            }
        }
        return Response.EMPTY;
    }

    private @Nullable Response check(Request request, String what, String rest) throws IOException {
        request.checkWrites();
        String given = request.query("note");
        String note = given == null ? "" : given;
        switch (what) {
            case "pass" -> local.report(rest, Health.PASSING, note);
            case "warn" -> local.report(rest, Health.WARNING, note);
            case "fail" -> local.report(rest, Health.CRITICAL, note);
            case "update" -> {
                StatusUpdate update = request.json(StatusUpdate.class);
                local.report(
                        rest,
                        HealthCheck.health(update.status(), Health.PASSING),
                        update.output() == null ? "" : update.output());
            }
            case "register" -> {
                CheckSpec check = request.json(CheckSpec.class);
                checkScripts(List.of(check));
                local.addCheck(check);
            }
            case "deregister" -> local.removeCheck(rest);
            default -> {
                return null;
            }
        }
        return Response.EMPTY;
    }

    /** Without a token, every program that reaches the port could run others as this agent's user. */
    private void checkScripts(List<CheckSpec> checks) {
        if (!scripts && checks.stream().anyMatch(each -> !each.command().isEmpty()))
            throw new HttpException(
                    403,
                    "this agent runs no scripts of its clients: its owner can allow them with checks.scripts = true"
                            + " and http.token, or name the service in the settings");
    }

    private record StatusUpdate(
            @Nullable String status, @Nullable String output) {}

    /** The health of a service of this host as a status code, for load balancers: {@code name/NAME} or {@code id/ID}. */
    private Response agentHealth(String by, String value) {
        List<Service> found = local.all().stream()
                .filter(each -> value.equals(by.equals("id") ? each.id() : each.name()))
                .toList();
        if (found.isEmpty()) return Response.text(404, "there is no service '" + value + "' on this agent");
        Health worst = found.stream()
                .map(Service::health)
                .max(Comparator.naturalOrder())
                .orElseThrow();
        Response answer = Response.json(found.stream()
                .map(each -> object(
                        "AggregatedStatus", Catalog.word(each.health()),
                        "Service", Catalog.service(each),
                        "Checks", Catalog.checks(node.name(), each)))
                .toList());
        int status = worst == Health.PASSING ? 200 : worst == Health.WARNING ? 429 : 503;
        return new Response(status, answer.type(), answer.body(), Map.of());
    }

    /** Removes a failed member with all its services. Clients ask once for each service, so they may ask again. */
    private Response forget(String name) {
        Member member =
                catalog.member(name).orElseThrow(() -> new HttpException(404, "there is no member '" + name + "'"));
        if (member.isLive())
            throw new HttpException(409, name + " is alive: stop it, or remove its services at its own agent");
        return member.status() == Status.LEFT ? Response.EMPTY : done(node.forceLeave(name));
    }

    private static Response done(CompletableFuture<Void> command) {
        command.orTimeout(10, TimeUnit.SECONDS).join();
        return Response.EMPTY;
    }

    /** Refuses a host that does not exist, since the node asks its seeds for ever. */
    private void join(String seed) throws InterruptedException {
        if (Address.parse(seed, 1) == null && !isHost(seed.replaceFirst(":[0-9]*$", "")))
            throw new HttpException(500, "there is no host for '" + seed + "'");
        try {
            done(node.join(seed));
        } catch (CompletionException refused) {
            throw new HttpException(
                    400,
                    String.valueOf(Objects.requireNonNullElse(refused.getCause(), refused)
                            .getMessage()));
        }
        if (node.liveMembers() == 1)
            throw new HttpException(500, "nobody answers at " + seed + " yet; this agent goes on to ask");
    }

    private static boolean isHost(String name) throws InterruptedException {
        AtomicBoolean found = new AtomicBoolean();
        // Not virtual: a lookup blocks the thread below.
        Thread lookup = Thread.ofPlatform().start(() -> {
            try {
                found.set(InetAddress.getByName(name) != null);
            } catch (UnknownHostException unknown) {
                // It stays false.
            }
        });
        lookup.join();
        return found.get();
    }

    private static <T> Map<String, Object> byId(Iterable<T> all, Function<T, String> id, Function<T, ?> value) {
        Map<String, Object> byId = new TreeMap<>();
        for (T each : all) byId.put(id.apply(each), value.apply(each));
        return byId;
    }

    // ---- /v1/catalog and /v1/health: the cluster ----

    private @Nullable Response catalog(Request request, String what, String rest) throws Exception {
        return switch (what) {
            case "datacenters" -> Response.json(List.of(catalog.datacenter));
            case "services" -> services(request);
            case "nodes" -> all(request, Catalog.NODES, () -> filtered(request, nodes(request)));
            case "service" -> each(request, rest, found -> found.map(catalog::flat));
            case "node" -> node(request, rest, services -> byId(services, Service::id, Catalog::service));
            case "node-services" ->
                node(
                        request,
                        rest,
                        services -> services.stream().map(Catalog::service).toList());
            case "deregister" -> {
                request.checkWrites();
                yield deregister(request.json(Gone.class));
            }
            default -> null;
        };
    }

    private Response services(Request request) throws InterruptedException {
        String text = request.query("filter");
        Filter filter = text == null || text.isEmpty() ? null : Filter.parse(text);
        // Any change of an instance can change what a filter selects.
        boolean selects = filter != null || !request.queries("node-meta").isEmpty();
        Predicate<Instance> wanted =
                each -> hasMeta(request, each.node()) && (filter == null || filter.matches(catalog.flat(each)));
        return all(request, selects ? Catalog.CHECKS : Catalog.SERVICES, () -> catalog.serviceTags(wanted));
    }

    private Response node(Request request, String name, Function<List<Service>, Object> services)
            throws InterruptedException {
        return all(
                request,
                Catalog.CHECKS,
                () -> catalog.member(name)
                        .map(member -> object(
                                "Node", catalog.node(member),
                                "Services", services.apply(node.services().of(name))))
                        .orElse(null));
    }

    private record Gone(
            @Nullable String node,
            @Nullable String serviceId,
            @Nullable String checkId) {}

    private Response deregister(Gone gone) {
        String name = gone.node();
        if (name == null) throw new HttpException(400, "the field Node is missing");
        if (!Objects.toString(gone.serviceId(), "").isEmpty()
                || !Objects.toString(gone.checkId(), "").isEmpty())
            throw new HttpException(
                    400,
                    "only the agent " + name
                            + " removes one of its services or checks; name the Node alone to remove a failed host with all of them");
        return forget(name);
    }

    private @Nullable Response health(Request request, String what, String rest) throws Exception {
        return switch (what) {
            case "service" -> {
                boolean passing = isPassingOnly(request);
                yield each(
                        request,
                        rest,
                        found -> found.filter(one -> !passing || one.health() == Health.PASSING)
                                .map(catalog::entry));
            }
            case "checks" ->
                each(
                        request,
                        rest,
                        found -> found.flatMap(one -> Catalog.checks(one.node().name(), one.service()).stream()));
            case "node" ->
                all(
                        request,
                        Catalog.CHECKS,
                        () -> filtered(
                                request,
                                allChecks(node.members().stream()
                                        .filter(each -> each.name().equals(rest))
                                        .toList())));
            case "state" ->
                all(
                        request,
                        Catalog.CHECKS,
                        () -> filtered(
                                request,
                                allChecks(nodesWanted(request)).stream()
                                        .filter(each -> rest.equals("any") || rest.equals(each.get("Status")))
                                        .toList()));
            default -> null;
        };
    }

    /** Answers with something about all members or services. */
    private Response all(Request request, String thing, Supplier<? extends @Nullable Object> value)
            throws InterruptedException {
        return catalog.held(request, thing, () -> {
            catalog.check(false);
            return Response.json(value.get());
        });
    }

    /** Answers with something about each instance of a service. */
    private Response each(
            Request request, String service, Function<Stream<Instance>, Stream<Map<String, Object>>> description)
            throws InterruptedException {
        return catalog.held(request, service, () -> {
            List<Map<String, Object>> found = filtered(
                    request,
                    description.apply(instances(request, service).stream()).toList());
            catalog.check(!found.isEmpty());
            return Response.json(found);
        });
    }

    private List<Map<String, Object>> allChecks(List<Member> members) {
        List<Map<String, Object>> checks = new ArrayList<>();
        for (Member member : members) {
            checks.add(catalog.nodeCheck(member));
            for (Service service : node.services().of(member.name()))
                checks.addAll(Catalog.checks(member.name(), service));
        }
        return checks;
    }

    private List<Map<String, Object>> nodes(Request request) {
        return nodesWanted(request).stream().map(catalog::node).toList();
    }

    private List<Member> nodesWanted(Request request) {
        List<Member> found = node.members().stream()
                .filter(each -> each.status() != Status.LEFT && hasMeta(request, each))
                .toList();
        return nearestFirst(request, found, Member::name);
    }

    private List<Instance> instances(Request request, String service) {
        List<String> tags = new ArrayList<>(request.queries("tag"));
        tags.removeIf(String::isEmpty);
        List<Instance> found = catalog.instances(service).stream()
                .filter(each -> each.service().tags().containsAll(tags) && hasMeta(request, each.node()))
                .toList();
        return nearestFirst(request, found, each -> each.node().name());
    }

    private <T> List<T> nearestFirst(Request request, List<T> found, Function<T, String> member) {
        String near = request.query("near");
        if (near == null || near.isEmpty()) return found;
        String to = near.equals("_agent") ? node.name() : near;
        Map<String, Duration> times = new HashMap<>();
        for (T each : found)
            times.computeIfAbsent(
                    member.apply(each),
                    name -> name.equals(to)
                            ? Duration.ZERO
                            : node.rtt(to, name)
                                    .completeOnTimeout(Duration.ofDays(1), 1, TimeUnit.SECONDS)
                                    .exceptionally(unknown -> Duration.ofDays(1))
                                    .join());
        return found.stream()
                .sorted(Comparator.comparing(each -> times.get(member.apply(each))))
                .toList();
    }

    private static boolean hasMeta(Request request, Member member) {
        for (String meta : request.queries("node-meta")) {
            int colon = meta.indexOf(':');
            if (colon < 0
                    || !meta.substring(colon + 1).equals(member.tags().asMap().get(meta.substring(0, colon))))
                return false;
        }
        return true;
    }

    private static boolean isPassingOnly(Request request) {
        String passing = request.query("passing");
        return switch (passing == null ? "false" : passing) {
            case "", "1", "t", "T", "true", "True", "TRUE" -> true;
            case "0", "f", "F", "false", "False", "FALSE" -> false;
            default -> throw new HttpException(400, "Invalid value for ?passing");
        };
    }

    private static List<Map<String, Object>> filtered(Request request, List<Map<String, Object>> all) {
        String filter = request.query("filter");
        if (filter == null || filter.isEmpty()) return all;
        Filter wanted = Filter.parse(filter);
        return all.stream().filter(wanted::matches).toList();
    }

    @SuppressWarnings("unchecked") // the values are objects
    private static Map<String, Object> filtered(Request request, Map<String, Object> all) {
        String filter = request.query("filter");
        if (filter == null || filter.isEmpty()) return all;
        Filter wanted = Filter.parse(filter);
        Map<String, Object> left = new TreeMap<>(all);
        left.values().removeIf(each -> !wanted.matches((Map<String, Object>) each));
        return left;
    }
}
