package dev.grapevine.agent;

import static dev.grapevine.agent.http.Json.object;

import dev.grapevine.Grapevine;
import dev.grapevine.Service;
import dev.grapevine.Service.Check;
import dev.grapevine.Service.Health;
import dev.grapevine.ServiceRegistry.Instance;
import dev.grapevine.agent.http.HttpException;
import dev.grapevine.agent.http.Request;
import dev.grapevine.agent.http.Response;
import dev.grapevine.core.Event;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent.Isolated;
import dev.grapevine.membership.MembershipEvent.Kind;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.membership.MembershipEvent.Rejoined;
import dev.grapevine.membership.Status;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * What this agent knows of the cluster, in Consul's words. It answers from its own memory. Clients take an empty list for
 * the truth, so an agent that has not caught up with the others never gives one. If none of them answers, it returns what
 * it knows, and refuses the rest.
 */
final class Catalog {
    /** What clients can watch besides each service. */
    static final String SERVICES = "/services";

    static final String NODES = "/nodes";
    static final String CHECKS = "/checks";

    private static final String NODE_CHECK = "serfHealth";

    final Grapevine node;
    final String datacenter;
    final Changes changes = new Changes();
    private static final Duration CATCH_UP = Duration.ofSeconds(5);

    private volatile boolean ready;
    private volatile @Nullable String missing; // after a first try to catch up
    private final boolean keeps;
    private final Map<String, Long> failed = new ConcurrentHashMap<>(); // members, and when, as System.nanoTime
    private volatile @Nullable Long cutOff; // likewise
    private final Map<String, Set<String>> tags = new HashMap<>(); // of each service; guarded by itself

    /** @param keeps whether services of members that failed since this agent is cut off keep their health */
    Catalog(Grapevine node, String datacenter, boolean keeps) {
        this.node = node;
        this.datacenter = datacenter;
        this.keeps = keeps;
        node.listen(this::happened);
        node.services().listen(service -> {
            changes.changed(service);
            changes.changed(CHECKS);
            if (hasOtherTags(service)) changes.changed(SERVICES);
        });
        node.onMember(change -> {
            changes.changed(NODES);
            changes.changed(CHECKS);
        });
        catchUp();
    }

    /** Whoever follows the list of services hears of new names and tags, not of each that changes its health. */
    private boolean hasOtherTags(String service) {
        synchronized (tags) {
            List<Instance> all = node.services().find(service);
            Set<String> now = new HashSet<>();
            for (Instance each : all) now.addAll(each.service().tags());
            return !Objects.equals(
                    all.isEmpty() ? tags.remove(service) : tags.put(service, now), all.isEmpty() ? null : now);
        }
    }

    private void happened(Event event) {
        switch (event) {
            case MemberChanged change
            when change.kind() == Kind.FAILED -> failed.put(change.member().name(), System.nanoTime());
            case MemberChanged change
            when change.member().isLive() || change.kind() == Kind.REAPED ->
                failed.remove(change.member().name());
            case Isolated alone -> cutOff(System.nanoTime() - alone.silentNanos());
            case Rejoined again -> cutOff(null);
            default -> {}
        }
    }

    private void cutOff(@Nullable Long since) {
        cutOff = since;
        if (!keeps) return;
        // What this agent says of the others' services is different from now on.
        for (String service : node.services().names()) changes.changed(service);
        changes.changed(CHECKS);
    }

    /** For how long nobody has answered this agent; null if somebody does. */
    @Nullable
    Duration cutOff() {
        Long since = cutOff;
        return since == null ? null : Duration.ofNanos(System.nanoTime() - since);
    }

    private void catchUp() {
        node.initialSync(CATCH_UP).whenComplete((done, failed) -> {
            if (failed == null) ready = true;
            else if (!node.isClosed()) {
                missing = String.valueOf(failed.getMessage());
                catchUp();
            }
        });
    }

    boolean isReady() {
        return ready;
    }

    /**
     * Whether this agent may give an answer.
     *
     * @param positive whether the answer names what a client asks for. It is then true even if no other agent can confirm
     *     it
     */
    boolean mayAnswer(boolean positive) {
        return ready || positive && missing != null && node.liveMembers() == 1;
    }

    /** @throws HttpException if {@link #mayAnswer} says so */
    void check(boolean positive) {
        if (!mayAnswer(positive)) throw new HttpException(503, problem().orElse(""));
    }

    /** What keeps this agent from the cluster or from its data, as a sentence. */
    Optional<String> problem() {
        return node.nameConflict()
                .or(() -> ready
                        ? Optional.empty()
                        : Optional.of("this agent has not caught up with the others yet: "
                                + Objects.requireNonNullElse(missing, "it has just started")));
    }

    /**
     * Answers when a thing has changed since the index that the client knows, or at once. The answer says how old it is,
     * in the headers that clients of Consul read.
     */
    Response held(Request request, String thing, Supplier<Response> answer) throws InterruptedException {
        request.checkReads();
        if (!ready) {
            Response unused = answer.get(); // refuses now, not after a wait
        }
        changes.await(thing, request);
        long index = changes.index(thing);
        Duration silent = cutOff();
        return answer.get()
                .with(Map.of(
                        "X-Consul-Index", String.valueOf(index),
                        "X-Consul-KnownLeader", String.valueOf(ready && silent == null),
                        "X-Consul-LastContact", String.valueOf(silent == null ? 0 : silent.toMillis())));
    }

    List<Instance> instances(String service) {
        Long since = cutOff;
        List<Instance> all = node.services().find(service);
        if (!keeps || since == null) return all;
        // It is this agent that nobody reaches. What it knew before is the better guess.
        return all.stream()
                .map(each -> failed.getOrDefault(each.node().name(), since) - since > 0
                        ? new Instance(
                                each.node().withStatus(Status.ALIVE, each.node().incarnation()), each.service())
                        : each)
                .toList();
    }

    Optional<Member> member(String name) {
        return node.member(name);
    }

    /** The tags of the wanted instances, by the name of their service. */
    Map<String, Collection<String>> serviceTags(Predicate<Instance> wanted) {
        Map<String, Collection<String>> all = new TreeMap<>();
        for (String name : node.services().names()) {
            for (Instance each : instances(name))
                if (wanted.test(each))
                    all.computeIfAbsent(name, none -> new TreeSet<>())
                            .addAll(each.service().tags());
        }
        return all;
    }

    // ---- as Consul prints them ----

    Map<String, Object> node(Member member) {
        String address = member.address().host();
        return object(
                "ID", id(member.name()),
                "Node", member.name(),
                "Address", address,
                "Datacenter", datacenter,
                "TaggedAddresses", object("lan", address, "wan", address),
                "Meta", member.tags().asMap(),
                "CreateIndex", 1,
                "ModifyIndex", changes.index(NODES));
    }

    static String id(String name) {
        return UUID.nameUUIDFromBytes(name.getBytes(StandardCharsets.UTF_8)).toString();
    }

    /** A service as a part of an answer. */
    static Map<String, Object> service(Service service) {
        return object(
                "ID", service.id(),
                "Service", service.name(),
                "Tags", service.tags(),
                "Address", service.address(),
                "TaggedAddresses", Map.of(),
                "Meta", service.metadata(),
                "Port", service.port(),
                "Weights", object("Passing", service.weight(), "Warning", 1),
                "EnableTagOverride", false,
                "CreateIndex", 1,
                "ModifyIndex", 1);
    }

    /** A service on its node, in one object. */
    Map<String, Object> flat(Instance instance) {
        Service service = instance.service();
        Map<String, Object> flat = node(instance.node());
        flat.put("ServiceID", service.id());
        flat.put("ServiceName", service.name());
        flat.put("ServiceTags", service.tags());
        flat.put("ServiceAddress", service.address());
        flat.put("ServicePort", service.port());
        flat.put("ServiceMeta", service.metadata());
        flat.put("ServiceWeights", object("Passing", service.weight(), "Warning", 1));
        flat.put("ServiceEnableTagOverride", false);
        return flat;
    }

    /** A service with its node and checks. */
    Map<String, Object> entry(Instance instance) {
        return object(
                "Node", node(instance.node()),
                "Service", service(instance.service()),
                "Checks", checks(instance));
    }

    List<Map<String, Object>> checks(Instance instance) {
        List<Map<String, Object>> checks = new ArrayList<>();
        checks.add(nodeCheck(instance.node()));
        checks.addAll(checks(instance.node().name(), instance.service()));
        return checks;
    }

    static List<Map<String, Object>> checks(String node, Service service) {
        return service.checks().stream()
                .map(each -> check(node, each, service.id(), service.name(), service.tags()))
                .toList();
    }

    /** Whether the node is alive, and if not, why. */
    Map<String, Object> nodeCheck(Member member) {
        boolean live = member.isLive();
        String output = live ? "Agent alive and reachable" : node.describe(member.name());
        Health health = live ? Health.PASSING : Health.CRITICAL;
        return check(member.name(), new Check(NODE_CHECK, "Serf Health Status", health, output), "", "", List.of());
    }

    private static Map<String, Object> check(
            String node, Check check, String serviceId, String serviceName, List<String> tags) {
        return object(
                "Node",
                node,
                "CheckID",
                check.id(),
                "Name",
                check.name(),
                "Status",
                word(check.health()),
                "Notes",
                "",
                "Output",
                check.output(),
                "ServiceID",
                serviceId,
                "ServiceName",
                serviceName,
                "ServiceTags",
                tags,
                "Type",
                "",
                "CreateIndex",
                1,
                "ModifyIndex",
                1);
    }

    static String word(Health health) {
        return health.name().toLowerCase(Locale.ROOT);
    }
}
