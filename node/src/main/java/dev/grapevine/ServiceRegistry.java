package dev.grapevine;

import dev.grapevine.Service.Check;
import dev.grapevine.Service.Health;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.runtime.Driver;
import dev.grapevine.state.StateEvent.Changed;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The service registry. Each node registers its own services, which are replicated to all members; lookups are local.
 * After a restart with a data directory, a node's previous services stay registered for one minute and are then removed
 * unless it has registered them again.
 * <pre>{@code
 * node.services().register(Service.named("web").port(8080));
 * List<Instance> web = other.services().healthy("web");
 * }</pre>
 */
public final class ServiceRegistry {
    /**
     * A service instance.
     *
     * @param node the member that hosts it
     * @param service its registration
     * @param nodeChecks the {@linkplain #setNodeChecks checks of its node}
     */
    public record Instance(Member node, Service service, List<Check> nodeChecks) {
        /** Returns the worst status of the service's and the node's checks, or critical if the node has failed. */
        public Health health() {
            return node.isLive() ? service.health().worse(Health.of(nodeChecks)) : Health.CRITICAL;
        }

        /** Returns the address for clients: the service's own if it has one, otherwise the node's. */
        public String address() {
            return service.address().isEmpty() ? node.address().host() : service.address();
        }
    }

    /** How long the services of a previous process stay registered. */
    private static final long RESTART_GRACE_NANOS = 60_000_000_000L;

    private static final String PREFIX = "service/";

    private static final String NODE_CHECKS = "node-checks";

    private static final Check UNCONFIRMED = new Check(
            "_restart", "Restart", Health.CRITICAL, "the node has restarted and not registered this service again");

    /** A service, and the last generation of its node for which it holds. */
    private record Listed(Service service, long generation) {
        Service on(@Nullable Member node) {
            return node != null && node.generation() > generation ? service.with(UNCONFIRMED) : service;
        }
    }

    private record NodeChecksChanged(String member) implements ListenerRegistry.InternalEvent {}

    private record ServiceChanged(String name) implements ListenerRegistry.InternalEvent {}

    private final Grapevine node;
    private final ServiceReaper reaper;
    private final Set<String> registered = new HashSet<>(); // ids registered by this process; guarded by itself
    private boolean hasSetNodeChecks; // guarded by registered
    private final ListenerRegistry listeners;
    private final Map<String, SortedMap<String, Listed>> byOwner = new HashMap<>(); // by id; guarded by this
    private final Map<String, List<Check>> nodeChecks = new HashMap<>(); // by member; guarded by this
    // Indexed by service name in any case, owner and id; guarded by this.
    private final SortedMap<String, SortedMap<String, SortedMap<String, Listed>>> byName =
            new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    private Map<String, Member> members = Map.of(); // guarded by this
    private long version = -1; // of members

    ServiceRegistry(Grapevine node, Driver driver, ListenerRegistry listeners) {
        this.node = node;
        this.listeners = listeners;
        this.reaper = new ServiceReaper(node, driver, this);
        listeners.addCoalescing(
                Coalescing.newest(Changed.class, Changed::key),
                change -> !change.key().isShared() && change.key().name().startsWith(PREFIX),
                change -> refresh(change.key().owner(), change.key().name()));
        listeners.addCoalescing(
                Coalescing.newest(Changed.class, Changed::key),
                change -> !change.key().isShared() && change.key().name().equals(NODE_CHECKS),
                change -> refreshNodeChecks(change.key().owner()));
        node.onMember(this::memberChanged);
        for (Member member : node.members()) refreshAll(member.name());
        reaper.registerHandler();
    }

    /** Schedules the removal of services restored from disk that this process does not register again. */
    static void scheduleRestartCleanup(Grapevine node, Driver driver) {
        driver.<Void>promise()
                .completeOnTimeout(null, RESTART_GRACE_NANOS, TimeUnit.NANOSECONDS)
                .thenRunAsync(() -> node.services().removeStaleRegistrations(), driver.executor());
    }

    /**
     * Registers a service on this node, replacing any service with the same id.
     *
     * @return completes when the write is applied locally; fails if the registration is too large
     */
    public CompletableFuture<WriteResult> register(Service service) {
        return register(service, text -> text);
    }

    /**
     * Like {@link #register}, for a service whose health only this process can vouch for: once the node has restarted,
     * members see the service as critical until it is registered again.
     */
    public CompletableFuture<WriteResult> registerUntilRestart(Service service) {
        long generation = node.member(node.name()).map(Member::generation).orElse(0L);
        return register(service, text -> ServiceCodec.withGeneration(text, generation));
    }

    /**
     * Checks that a service can be registered.
     *
     * @throws IllegalArgumentException if its id exceeds 247 bytes, or its URL-encoded form 131,072 characters
     */
    public static void validate(Service service) {
        if ((PREFIX + service.id()).getBytes(StandardCharsets.UTF_8).length > 255)
            throw new IllegalArgumentException("service id must not exceed 247 bytes: " + service.id());
        ServiceCodec.format(service);
    }

    private CompletableFuture<WriteResult> register(Service service, UnaryOperator<String> finisher) {
        try {
            String text = finisher.apply(ServiceCodec.format(service));
            synchronized (registered) {
                registered.add(service.id());
                return node.state().nodeState().put(PREFIX + service.id(), text);
            }
        } catch (IllegalArgumentException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /** Deregisters a service of this node. */
    public CompletableFuture<WriteResult> deregister(String id) {
        synchronized (registered) {
            registered.remove(id);
            return node.state().nodeState().remove(PREFIX + id);
        }
    }

    /**
     * Replaces the checks of this node as a whole, such as free disk space or maintenance mode. They count towards the
     * health of all its instances.
     *
     * @return completes when the write is applied locally; fails if the checks are too large
     */
    public CompletableFuture<WriteResult> setNodeChecks(List<Check> checks) {
        try {
            synchronized (registered) {
                hasSetNodeChecks = true;
                NodeState state = node.state().nodeState();
                return checks.isEmpty()
                        ? state.remove(NODE_CHECKS)
                        : state.put(NODE_CHECKS, ServiceCodec.formatChecks(checks));
            }
        } catch (IllegalArgumentException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /** Returns the {@linkplain #setNodeChecks checks of a member}, sorted by id. */
    public synchronized List<Check> nodeChecks(String member) {
        return nodeChecks.getOrDefault(member, List.of());
    }

    /** Adds a listener that receives a member's name when its {@link #nodeChecks} change. */
    public Subscription onNodeChecks(Consumer<? super String> listener) {
        return listeners.addCoalescing(
                Coalescing.newest(NodeChecksChanged.class, NodeChecksChanged::member),
                change -> true,
                change -> listener.accept(change.member()));
    }

    /** Removes the services that only a previous process of this node registered. */
    private void removeStaleRegistrations() {
        synchronized (registered) {
            for (String key : node.state().nodeState().of(node.name()).keySet())
                if (key.startsWith(PREFIX) && !registered.contains(key.substring(PREFIX.length())))
                    node.state().nodeState().remove(key);
            if (!hasSetNodeChecks && !nodeChecks(node.name()).isEmpty())
                node.state().nodeState().remove(NODE_CHECKS);
        }
    }

    /** Returns all instances of a service, including unhealthy ones, sorted by node and id. Names are case-insensitive, as in DNS. */
    public synchronized List<Instance> find(String name) {
        List<Instance> found = new ArrayList<>();
        byName.getOrDefault(name, new TreeMap<>()).forEach((owner, services) -> {
            Member member = member(owner);
            if (member != null)
                for (Listed listed : services.values())
                    found.add(new Instance(member, listed.on(member), nodeChecks(owner)));
        });
        return found;
    }

    /** Returns the instances of a service whose checks all pass and whose node is live. */
    public List<Instance> healthy(String name) {
        return find(name).stream()
                .filter(instance -> instance.health() == Health.PASSING)
                .toList();
    }

    /** Returns the services of a member. */
    public synchronized List<Service> of(String member) {
        return byOwner.getOrDefault(member, new TreeMap<>()).values().stream()
                .map(listed -> listed.on(member(member)))
                .toList();
    }

    /** Returns the names of all services in ascending order, in each spelling that an instance uses. */
    public synchronized Set<String> names() {
        Set<String> names = new TreeSet<>();
        for (SortedMap<String, Listed> services : byOwner.values())
            for (Listed listed : services.values()) names.add(listed.service().name());
        return names;
    }

    /**
     * Adds a listener that receives a service's name whenever one of its instances is registered, deregistered or
     * changes health, or the instance's node changes status. If it falls behind, it gets each name once.
     */
    public Subscription listen(Consumer<? super String> listener) {
        return listeners.addCoalescing(
                Coalescing.newest(ServiceChanged.class, ServiceChanged::name),
                change -> true,
                change -> listener.accept(change.name()));
    }

    private synchronized @Nullable Member member(String name) {
        if (version != node.version()) {
            Grapevine.Snapshot now = node.snapshot();
            Map<String, Member> fresh = new HashMap<>();
            for (Member member : now.members()) fresh.put(member.name(), member);
            members = fresh;
            version = now.version();
        }
        return members.get(name);
    }

    private synchronized List<String> namesOf(String owner) {
        return byOwner.getOrDefault(owner, new TreeMap<>()).values().stream()
                .map(listed -> listed.service().name())
                .toList();
    }

    private void memberChanged(MemberChanged change) {
        String name = change.member().name();
        if (reaper.onMemberChanged(change)) refreshAll(name);
        notifyListeners(new HashSet<>(namesOf(name)));
    }

    /** Re-reads all services of a member. */
    void refreshAll(String owner) {
        Set<String> keys = new TreeSet<>(node.state().nodeState().of(owner).keySet());
        for (Service listed : of(owner)) keys.add(PREFIX + listed.id());
        for (String key : keys) if (key.startsWith(PREFIX)) refresh(owner, key);
        refreshNodeChecks(owner);
    }

    private void refreshNodeChecks(String owner) {
        synchronized (this) {
            List<Check> checks = node.state()
                    .nodeState()
                    .get(owner, NODE_CHECKS)
                    .map(bytes -> ServiceCodec.parseChecks(new String(bytes, StandardCharsets.UTF_8)))
                    .orElse(List.of());
            if (checks.equals(nodeChecks(owner))) return;
            if (checks.isEmpty()) nodeChecks.remove(owner);
            else nodeChecks.put(owner, checks);
        }
        listeners.publish(new NodeChecksChanged(owner));
        notifyListeners(new HashSet<>(namesOf(owner)));
    }

    /** Re-reads one entry from the replica instead of applying the event, so the order of events does not matter. */
    private void refresh(String owner, String key) {
        String id = key.substring(PREFIX.length());
        Set<String> names = new HashSet<>();
        synchronized (this) {
            String text = node.state().nodeState().getString(owner, key).orElse("");
            Listed now = Optional.ofNullable(ServiceCodec.parse(id, text))
                    .filter(service ->
                            service.expiry().isZero() || !reaper.isExpired(service.expiry(), owner, member(owner)))
                    .map(service -> new Listed(service, ServiceCodec.generation(text)))
                    .orElse(null);
            SortedMap<String, Listed> services = byOwner.computeIfAbsent(owner, k -> new TreeMap<>());
            Listed before = now == null ? services.remove(id) : services.put(id, now);
            if (services.isEmpty()) byOwner.remove(owner);
            if (Objects.equals(before, now)) return;
            if (before != null) {
                names.add(before.service().name());
                // Both maps exist while they contain a service.
                SortedMap<String, SortedMap<String, Listed>> owners =
                        Objects.requireNonNull(byName.get(before.service().name()));
                SortedMap<String, Listed> instances = Objects.requireNonNull(owners.get(owner));
                instances.remove(id);
                if (instances.isEmpty()) owners.remove(owner);
                if (owners.isEmpty()) byName.remove(before.service().name());
            }
            if (now != null) {
                names.add(now.service().name());
                byName.computeIfAbsent(now.service().name(), k -> new TreeMap<>())
                        .computeIfAbsent(owner, k -> new TreeMap<>())
                        .put(id, now);
            }
        }
        notifyListeners(names);
    }

    private void notifyListeners(Set<String> names) {
        for (String name : names) listeners.publish(new ServiceChanged(name));
    }
}
