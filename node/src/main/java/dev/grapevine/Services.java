package dev.grapevine;

import dev.grapevine.Service.Health;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.runtime.Driver;
import dev.grapevine.runtime.RuntimeEvent;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The services that the members offer. Each node registers its own; all nodes know them within a moment. Reads are
 * local. A process that has a directory and restarts keeps its services for a minute, and longer only if it registers
 * them again.
 *
 * <pre>{@code
 * node.services().register(Service.named("web").port(8080));
 * List<Instance> web = other.services().healthy("web");
 * }</pre>
 */
public final class Services {
    /**
     * A service on one node.
     *
     * @param node that offers it
     * @param service as the node described it
     */
    public record Instance(Member node, Service service) {
        /** The worst of the service's checks. It is critical if the node has failed. */
        public Health health() {
            return node.isLive() ? service.health() : Health.CRITICAL;
        }

        /** Where clients reach the service: its own address or the node's. */
        public String address() {
            return service.address().isEmpty() ? node.address().host() : service.address();
        }
    }

    /** How long the services of an earlier process stay if this one does not register them. */
    private static final long EARLIER_NANOS = 60_000_000_000L;

    private static final String PREFIX = "service/";

    private final Grapevine node;
    private final Expiries expiries;
    private final Set<String> registered = new HashSet<>(); // ids, by this process; guarded by itself
    private final CopyOnWriteArrayList<Consumer<? super String>> listeners = new CopyOnWriteArrayList<>();
    private final Map<String, SortedMap<String, Service>> byOwner = new HashMap<>(); // by id; guarded by this
    // By the service's name, its owner and its id; guarded by this.
    private final SortedMap<String, SortedMap<String, SortedMap<String, Service>>> byName = new TreeMap<>();
    private Map<String, Member> members = Map.of(); // guarded by this
    private long version = -1; // of members

    Services(Grapevine node, Driver driver) {
        this.node = node;
        this.expiries = new Expiries(node, driver, this);
        node.facts().listen(PREFIX, change -> refresh(change.owner(), change.key()));
        node.onMember(this::memberChanged);
        node.listen(event -> {
            if (event instanceof RuntimeEvent.EventsLost) readAll();
        });
        readAll();
        expiries.answerOthers();
    }

    /** Reads everything anew: at first, and after a slow listener has made this node drop events. */
    private void readAll() {
        List<Member> all = node.members();
        Set<String> owners = new TreeSet<>();
        for (Member member : all) owners.add(member.name());
        synchronized (this) {
            owners.addAll(byOwner.keySet());
        }
        expiries.keepOnly(all);
        owners.forEach(this::refreshAll);
        changed(names());
    }

    /** The services of an earlier process, which the disk has kept, end soon unless this process registers them too. */
    static void withdrawEarlierSoon(Grapevine node, Driver driver) {
        driver.<Void>promise()
                .completeOnTimeout(null, EARLIER_NANOS, TimeUnit.NANOSECONDS)
                .thenRunAsync(() -> node.services().withdrawEarlier(), driver.work());
    }

    /**
     * Offers a service at this node, or replaces the one with the same id.
     *
     * @return the update once it is made; fails with a message about the limit if the description is too long
     */
    public CompletableFuture<Update> register(Service service) {
        try {
            String text = ServiceText.of(service);
            synchronized (registered) {
                registered.add(service.id());
                return node.facts().put(PREFIX + service.id(), text);
            }
        } catch (IllegalArgumentException tooLong) {
            return CompletableFuture.failedFuture(tooLong);
        }
    }

    /** Withdraws a service of this node. */
    public CompletableFuture<Update> deregister(String id) {
        synchronized (registered) {
            registered.remove(id);
            return node.facts().remove(PREFIX + id);
        }
    }

    /** Withdraws the services that an earlier process of this node registered and this one has not. */
    private void withdrawEarlier() {
        synchronized (registered) {
            for (String key : node.facts().of(node.name()).keySet())
                if (key.startsWith(PREFIX) && !registered.contains(key.substring(PREFIX.length())))
                    node.facts().remove(key);
        }
    }

    /** All services of that name, those in bad health included, in the order of their nodes and ids. */
    public synchronized List<Instance> find(String name) {
        List<Instance> found = new ArrayList<>();
        byName.getOrDefault(name, new TreeMap<>()).forEach((owner, services) -> {
            Member member = member(owner);
            if (member != null) for (Service each : services.values()) found.add(new Instance(member, each));
        });
        return found;
    }

    /** The services of that name that clients may use: all their checks pass, and their node is alive. */
    public List<Instance> healthy(String name) {
        return find(name).stream()
                .filter(each -> each.health() == Health.PASSING)
                .toList();
    }

    /** The services of a node. */
    public synchronized List<Service> of(String member) {
        return List.copyOf(byOwner.getOrDefault(member, new TreeMap<>()).values());
    }

    /** The names of all services, in ascending order. */
    public synchronized Set<String> names() {
        return new TreeSet<>(byName.keySet());
    }

    /**
     * Adds a listener that receives the name of each service that has changed: an instance came, went or has another
     * health, or its node failed or returned.
     */
    public Subscription listen(Consumer<? super String> listener) {
        listeners.add(listener);
        return () -> listeners.remove(listener);
    }

    private synchronized @Nullable Member member(String name) {
        if (version != node.version()) {
            Grapevine.Snapshot now = node.snapshot();
            Map<String, Member> fresh = new HashMap<>();
            for (Member each : now.members()) fresh.put(each.name(), each);
            members = fresh;
            version = now.version();
        }
        return members.get(name);
    }

    private synchronized List<String> namesOf(String owner) {
        return byOwner.getOrDefault(owner, new TreeMap<>()).values().stream()
                .map(Service::name)
                .toList();
    }

    private void memberChanged(MemberChanged change) {
        String name = change.member().name();
        if (expiries.note(change)) refreshAll(name);
        changed(new HashSet<>(namesOf(name)));
    }

    /** Reads all services of a member again. */
    void refreshAll(String owner) {
        Set<String> keys = new TreeSet<>(node.facts().of(owner).keySet());
        for (Service listed : of(owner)) keys.add(PREFIX + listed.id());
        for (String key : keys) if (key.startsWith(PREFIX)) refresh(owner, key);
    }

    /** Reads a fact again. This gives the right result in whatever order the changes are heard of. */
    private void refresh(String owner, String key) {
        String id = key.substring(PREFIX.length());
        Set<String> names = new HashSet<>();
        synchronized (this) {
            Service now = node.facts()
                    .get(owner, key)
                    .map(bytes -> ServiceText.parse(id, new String(bytes, StandardCharsets.UTF_8)))
                    .filter(service ->
                            service.expiry().isZero() || !expiries.isOver(service.expiry(), owner, member(owner)))
                    .orElse(null);
            SortedMap<String, Service> services = byOwner.computeIfAbsent(owner, none -> new TreeMap<>());
            Service before = now == null ? services.remove(id) : services.put(id, now);
            if (services.isEmpty()) byOwner.remove(owner);
            if (Objects.equals(before, now)) return;
            if (before != null) {
                names.add(before.name());
                // Both exist as long as they have a service.
                SortedMap<String, SortedMap<String, Service>> owners =
                        Objects.requireNonNull(byName.get(before.name()));
                SortedMap<String, Service> same = Objects.requireNonNull(owners.get(owner));
                same.remove(id);
                if (same.isEmpty()) owners.remove(owner);
                if (owners.isEmpty()) byName.remove(before.name());
            }
            if (now != null) {
                names.add(now.name());
                byName.computeIfAbsent(now.name(), none -> new TreeMap<>())
                        .computeIfAbsent(owner, none -> new TreeMap<>())
                        .put(id, now);
            }
        }
        changed(names);
    }

    private void changed(Set<String> names) {
        for (String name : names) for (Consumer<? super String> each : listeners) each.accept(name);
    }
}
