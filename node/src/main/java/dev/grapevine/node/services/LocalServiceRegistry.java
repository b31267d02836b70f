package dev.grapevine.node.services;

import static dev.grapevine.node.metrics.LocalMeters.sample;

import dev.grapevine.Codec;
import dev.grapevine.Meters;
import dev.grapevine.Metric;
import dev.grapevine.NodeHealth;
import dev.grapevine.RejectedException;
import dev.grapevine.Rpc;
import dev.grapevine.Service;
import dev.grapevine.Service.Check;
import dev.grapevine.Service.Health;
import dev.grapevine.ServiceRegistry;
import dev.grapevine.Subscription;
import dev.grapevine.WriteResult;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.membership.MembershipEvent.SelfChanged;
import dev.grapevine.node.health.HealthMonitor;
import dev.grapevine.node.listeners.Coalescing;
import dev.grapevine.node.listeners.ListenerRegistry;
import dev.grapevine.node.members.MemberList;
import dev.grapevine.node.metrics.LocalMeters;
import dev.grapevine.node.services.ServiceIndex.Ref;
import dev.grapevine.node.state.LocalNodeState;
import dev.grapevine.node.state.LocalReplicatedState;
import dev.grapevine.runtime.Driver;
import dev.grapevine.state.Entry;
import dev.grapevine.state.Namespaces;
import dev.grapevine.state.StateEvent.Changed;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Keeps this node's services in its per-node state, and an index of those of all members. */
public final class LocalServiceRegistry implements ServiceRegistry {
    /** How long the services of a previous process stay registered. */
    private static final long RESTART_GRACE_NANOS = 60_000_000_000L;

    private static final String PREFIX = Namespaces.SERVICE_PREFIX;

    private static final String NODE_CHECKS = Namespaces.NODE_CHECKS;

    private static final Check UNCONFIRMED = new Check(
            "_restart", "Restart", Health.CRITICAL, "the node has restarted and not registered this service again");

    /** Unlike {@link Codec#STRING} it rejects nothing, so that a peer's bad bytes cannot fail a lookup. */
    private static final Codec<String> TEXT =
            Codec.of(text -> text.getBytes(StandardCharsets.UTF_8), bytes -> new String(bytes, StandardCharsets.UTF_8));

    private record NodeChecksChanged(String member) implements ListenerRegistry.InternalEvent {}

    private record ServiceChanged(String name) implements ListenerRegistry.InternalEvent {}

    private final MemberList memberList;
    private final LocalMeters meters;
    private final Driver driver;
    private final LocalNodeState<String> state;
    private final LocalNodeState<String> registrations; // by id
    private final ServiceReaper reaper;
    private final Map<String, Service> registered =
            new ConcurrentHashMap<>(); // this process's services by id; changed under its lock
    private final Map<String, NodeHealth.Reason> rejections = new ConcurrentSkipListMap<>(); // by id
    private volatile String firstName = "";
    // Until these are set, a change of a member is no reason to read its services.
    private volatile boolean hasListeners;
    private volatile boolean hasExpiringServices;
    private boolean hasSetNodeChecks; // guarded by registered
    private final ListenerRegistry listeners;
    private final ServiceIndex index = new ServiceIndex(); // without expired services; changed under the lock of this

    public LocalServiceRegistry(
            MemberList memberList,
            LocalMeters meters,
            Driver driver,
            ListenerRegistry listeners,
            LocalReplicatedState replicated,
            Rpc rpc,
            HealthMonitor health,
            BooleanSupplier isClosed) {
        this.memberList = memberList;
        this.meters = meters;
        this.driver = driver;
        this.listeners = listeners;
        this.state = replicated.unrestrictedNodeState("", TEXT);
        this.registrations = replicated.unrestrictedNodeState(PREFIX, TEXT);
        this.reaper = new ServiceReaper(memberList, isClosed, driver, rpc, this::refreshAll);
        listeners.internally(
                driver.executor(),
                () -> List.of(
                        listeners.addCoalescing(
                                // Merging a rename would lose a name that the index may list.
                                Coalescing.newest(Changed.class, change -> List.of(change.key(), namesIn(change))),
                                change -> !change.key().isShared()
                                        && change.key().name().startsWith(PREFIX)
                                        && hasNewValue(change),
                                this::serviceChanged),
                        listeners.addCoalescing(
                                Coalescing.newest(Changed.class, Changed::key),
                                change -> !change.key().isShared()
                                        && change.key().name().equals(NODE_CHECKS)
                                        && hasNewValue(change),
                                change -> nodeChecksChanged(change.key().owner())),
                        listeners.addCoalescing(Coalescing.MEMBERS, change -> true, this::memberChanged),
                        listeners.addCoalescing(
                                Coalescing.newest(SelfChanged.class, SelfChanged::getClass),
                                change -> true,
                                this::selfChanged)));
        for (Member member : memberList.all()) refreshAll(member.name());
        reaper.registerHandler();
        meters.add(this::addMetrics);
        health.add(() -> List.copyOf(rejections.values()));
    }

    /** Schedules the removal of services restored from disk that this process does not register again. */
    public static void scheduleRestartCleanup(Supplier<LocalServiceRegistry> services, Driver driver) {
        driver.delay(RESTART_GRACE_NANOS)
                .thenRunAsync(() -> services.get().removeStaleRegistrations(), driver.executor());
    }

    @Override
    public CompletableFuture<WriteResult> register(Service service) {
        return register(service, text -> text);
    }

    @Override
    public CompletableFuture<WriteResult> registerUntilRestart(Service service) {
        ServiceRegistry.validate(service);
        try {
            long generation =
                    memberList.find(memberList.self()).map(Member::generation).orElse(0L);
            return register(service, text -> ServiceCodec.withGeneration(text, generation));
        } catch (RejectedException e) { // reading the member list needs room in the command queue
            return driver.failed(e);
        }
    }

    private CompletableFuture<WriteResult> register(Service service, UnaryOperator<String> finisher) {
        String text = finisher.apply(service.urlEncoded());
        synchronized (registered) {
            CompletableFuture<WriteResult> write =
                    meters.time(Metric.SERVICE_REGISTRATIONS, () -> registrations.put(service.id(), text));
            if (firstName.isEmpty()) firstName = service.name();
            Ref ref = new Ref(service.name(), memberList.self(), service.id());
            Ref previous = refOf(registered.put(service.id(), service));
            return thenIndex(
                    thenIndex(write.whenComplete((result, error) -> onWritten(service, error)), ref),
                    ref.equals(previous) ? null : previous);
        }
    }

    private void onWritten(Service service, @Nullable Throwable error) {
        synchronized (registered) {
            if (!service.equals(registered.get(service.id()))) return;
            if (error == null) rejections.remove(service.id());
            else
                rejections.put(
                        service.id(),
                        new NodeHealth.Reason(
                                NodeHealth.Kind.SERVICE_NOT_REGISTERED,
                                List.of(service.name()),
                                "the registration of " + service.id() + " was rejected: " + error.getMessage()));
        }
    }

    /** Returns the name of the service that this process has registered first; empty if it has none. */
    public String firstName() {
        return firstName;
    }

    public Set<String> owners(Predicate<String> names) {
        return index.owners(names);
    }

    @Override
    public CompletableFuture<WriteResult> deregister(String id) {
        synchronized (registered) {
            rejections.remove(id);
            return thenIndex(registrations.remove(id), refOf(registered.remove(id)));
        }
    }

    /** Updates the index ahead of {@link #serviceChanged}, so that this node reads its own writes. */
    private CompletableFuture<WriteResult> thenIndex(CompletableFuture<WriteResult> write, @Nullable Ref ref) {
        if (ref == null) return write;
        return write.thenApply(result -> {
            // That method reports an instance that is listed, but would no longer notice a removal.
            if (refresh(ref) && !index.contains(ref)) listeners.publish(new ServiceChanged(ref.name()));
            return result;
        });
    }

    @Override
    public CompletableFuture<WriteResult> setNodeChecks(List<Check> checks) {
        String text = checks.isEmpty() ? null : ServiceCodec.formatChecks(checks);
        synchronized (registered) {
            hasSetNodeChecks = true;
            return text == null ? state.remove(NODE_CHECKS) : state.put(NODE_CHECKS, text);
        }
    }

    @Override
    public List<Check> nodeChecks(String member) {
        return state.get(member, NODE_CHECKS).map(ServiceCodec::parseChecks).orElse(List.of());
    }

    @Override
    public Subscription onNodeChecks(Consumer<? super String> listener) {
        Objects.requireNonNull(listener, "listener must not be null");
        return listeners.addCoalescing(
                Coalescing.distinct(NodeChecksChanged.class),
                change -> true,
                change -> listener.accept(change.member()));
    }

    /** Removes the services that only a previous process of this node registered. */
    private void removeStaleRegistrations() {
        synchronized (registered) {
            for (String id : registrations.keys(memberList.self()))
                if (!registered.containsKey(id)) registrations.remove(id);
            if (!hasSetNodeChecks && !nodeChecks(memberList.self()).isEmpty()) state.remove(NODE_CHECKS);
        }
    }

    @Override
    public List<Instance> find(String name) {
        Objects.requireNonNull(name, "name must not be null");
        List<Instance> found = new ArrayList<>();
        MemberList.Snapshot members = memberList.snapshot();
        for (Ref ref : index.find(name)) {
            Member member = members.find(ref.owner());
            String text = textOf(ref.owner(), ref.id());
            Service service = ServiceCodec.parse(ref.id(), text);
            if (member != null && service != null && service.name().equals(ref.name())) // the index may lag
            found.add(new Instance(member, asSeenOn(member, service, text), nodeChecks(ref.owner())));
        }
        return found;
    }

    private static Service asSeenOn(@Nullable Member member, Service service, String text) {
        boolean hasRestarted = member != null && member.generation() > ServiceCodec.generation(text);
        return hasRestarted ? service.with(UNCONFIRMED) : service;
    }

    @Override
    public List<Service> of(String member) {
        List<Service> services = new ArrayList<>();
        Member owner = memberList.find(member).orElse(null);
        new TreeMap<>(registrations.asMap(member)).forEach((id, text) -> {
            Service service = ServiceCodec.parse(id, text);
            if (service != null && index.contains(new Ref(service.name(), member, id)))
                services.add(asSeenOn(owner, service, text));
        });
        return List.copyOf(services);
    }

    @Override
    public Set<String> names() {
        return index.names();
    }

    @Override
    public Subscription onChange(Consumer<? super String> listener) {
        Objects.requireNonNull(listener, "listener must not be null");
        hasListeners = true;
        return listeners.addCoalescing(
                Coalescing.distinct(ServiceChanged.class), change -> true, change -> listener.accept(change.name()));
    }

    private String textOf(String owner, String id) {
        return registrations.get(owner, id).orElse("");
    }

    private static boolean hasNewValue(Changed change) {
        Entry before = change.before();
        Entry after = change.after();
        return before.hasValue() != after.hasValue()
                || after.hasValue()
                        && !before.latest().value().equals(after.latest().value());
    }

    /** Returns the service's names before and after a change. */
    private static Set<String> namesIn(Changed change) {
        Set<String> names = new TreeSet<>();
        for (Entry entry : List.of(change.before(), change.after())) {
            byte[] value = entry.latestValue();
            if (value != null)
                ServiceCodec.name(new String(value, StandardCharsets.UTF_8)).ifPresent(names::add);
        }
        return names;
    }

    private void serviceChanged(Changed change) {
        String id = change.key().name().substring(PREFIX.length());
        for (String name : namesIn(change)) {
            Ref ref = new Ref(name, change.key().owner(), id);
            if (refresh(ref) || index.contains(ref)) listeners.publish(new ServiceChanged(name));
        }
    }

    private void memberChanged(MemberChanged change) {
        String name = change.member().name();
        if (reaper.onMemberChanged(change) && hasExpiringServices) refreshAll(name);
        notifyServicesOf(name);
    }

    /** A process can get a new generation without a restart, and still vouches for its services. */
    private void selfChanged(SelfChanged change) {
        Member self = change.self();
        synchronized (registered) {
            for (Service own : new TreeMap<>(registered).values())
                if (ServiceCodec.generation(textOf(self.name(), own.id())) < self.generation())
                    register(own, text -> ServiceCodec.withGeneration(text, self.generation()));
        }
    }

    private void nodeChecksChanged(String owner) {
        listeners.publish(new NodeChecksChanged(owner));
        notifyServicesOf(owner);
    }

    private void notifyServicesOf(String owner) {
        if (!hasListeners) return;
        Set<String> names = new HashSet<>();
        for (Ref ref : refsOf(owner))
            if (index.contains(ref) && names.add(ref.name())) listeners.publish(new ServiceChanged(ref.name()));
    }

    private List<Ref> refsOf(String owner) {
        List<Ref> refs = new ArrayList<>();
        new TreeMap<>(registrations.asMap(owner))
                .forEach((id, text) -> ServiceCodec.name(text).ifPresent(name -> refs.add(new Ref(name, owner, id))));
        return refs;
    }

    /** Re-reads all services of a member. */
    private void refreshAll(String owner) {
        for (Ref ref : refsOf(owner)) if (refresh(ref)) listeners.publish(new ServiceChanged(ref.name()));
    }

    /**
     * Lists an instance if the replica has it now, so the order of events does not matter.
     *
     * @return whether the index changed
     */
    private synchronized boolean refresh(Ref ref) {
        Service service = ServiceCodec.parse(ref.id(), textOf(ref.owner(), ref.id()));
        if (service != null && service.expiry().isPresent()) hasExpiringServices = true;
        boolean isListed = service != null
                && service.name().equals(ref.name())
                && (service.expiry().isEmpty()
                        || ref.owner().equals(memberList.self())
                        || !reaper.isExpired(
                                service.expiry().get(),
                                ref.owner(),
                                memberList.find(ref.owner()).orElse(null)));
        return isListed ? index.add(ref) : index.remove(ref);
    }

    private @Nullable Ref refOf(@Nullable Service own) {
        return own == null ? null : new Ref(own.name(), memberList.self(), own.id());
    }

    private void addMetrics(List<Meters.Sample> samples) {
        index.addMetrics(samples);
        Map<String, int[]> counts = new TreeMap<>();
        for (Service own : registered.values())
            counts.computeIfAbsent(own.name(), name -> new int[Health.values().length])[
                    own.health().ordinal()]++;
        counts.forEach((name, byHealth) -> {
            for (Health health : Health.values())
                samples.add(sample(
                        Metric.SERVICE_LOCAL_INSTANCES, byHealth[health.ordinal()], name, LocalMeters.tag(health)));
        });
    }
}
