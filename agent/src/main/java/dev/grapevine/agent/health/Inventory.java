package dev.grapevine.agent.health;

import dev.grapevine.Service;
import dev.grapevine.Service.Check;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The services and checks of this host. It collects changes, and {@link #commit} hands them to the store and the
 * cluster, so that neither sees half of an operation. Not thread-safe.
 */
final class Inventory {
    /** The service id of the node's own checks. */
    static final String NODE = "";

    private final Consumer<List<ServiceStore.Entry>> store;
    private final ServicePublisher publisher;
    private final Duration minDeregisterAfter;
    private final LongSupplier clock;
    private final SortedMap<String, Service> services = new TreeMap<>(); // without checks
    private final Map<String, HealthCheck> checks = new HashMap<>();
    private final Map<String, Set<String>> checkIdsByService = new HashMap<>();
    private final Set<String> servicesFromFile = new HashSet<>();
    private final Set<String> checksFromFile = new HashSet<>();
    private final List<ServiceStore.Entry> unsaved = new ArrayList<>();
    private final Set<String> unpublished = new TreeSet<>(Set.of(NODE)); // the node first: its checks affect the rest

    Inventory(
            Consumer<List<ServiceStore.Entry>> store,
            ServicePublisher publisher,
            Duration minDeregisterAfter,
            LongSupplier clock) {
        this.store = store;
        this.publisher = publisher;
        this.minDeregisterAfter = minDeregisterAfter;
        this.clock = clock;
    }

    Set<String> serviceIds() {
        return Collections.unmodifiableSet(services.keySet());
    }

    /** Returns a service without its checks. */
    @Nullable
    Service service(String id) {
        return services.get(id);
    }

    @Nullable
    HealthCheck check(String id) {
        return checks.get(id);
    }

    List<HealthCheck> checks() {
        return List.copyOf(checks.values());
    }

    /** Returns the checks of a service or of the {@link #NODE}, sorted by id. */
    List<HealthCheck> checksOf(String serviceId) {
        return checkIdsByService.getOrDefault(serviceId, Set.of()).stream()
                .map(id -> Objects.requireNonNull(checks.get(id)))
                .toList();
    }

    /** Returns a service with its checks, and with the expiry that they ask for. */
    Service withChecks(String id, Function<HealthCheck, Check> view) {
        Service service = Objects.requireNonNull(services.get(id));
        for (HealthCheck check : checksOf(id)) {
            service = service.with(view.apply(check));
            Duration limit = check.deregisterAfter();
            if (limit.isPositive()
                    && (service.expiry().isEmpty()
                            || limit.compareTo(service.expiry().get()) < 0)) service = service.expiry(limit);
        }
        return service;
    }

    void putService(Registration registration, boolean fromFile) {
        String id = registration.serviceId();
        services.put(id, registration.toService(fromFile ? Registration.Origin.FILE : Registration.Origin.AGENT_API));
        if (fromFile) servicesFromFile.add(id);
        else servicesFromFile.remove(id);
        unsaved.add(ServiceStore.Entry.ofService(id, fromFile ? null : registration));
        unpublished.add(id);
    }

    /** Removes a service with its checks. */
    void removeService(String id) {
        for (HealthCheck check : checksOf(id)) removeCheck(check.definition().id());
        services.remove(id);
        servicesFromFile.remove(id);
        unsaved.add(ServiceStore.Entry.ofService(id, null));
        unpublished.add(id);
    }

    /**
     * Adds or replaces a check. Its status carries over, and a reload that does not change it is no heartbeat.
     *
     * @param saved its status before a restart
     */
    void putCheck(CheckDefinition definition, boolean fromFile, HealthCheck.@Nullable Saved saved) {
        String id = definition.id();
        HealthCheck previous = checks.get(id);
        boolean isUnchanged = previous != null && previous.definition().equals(definition);
        HealthCheck check = previous;
        if (check == null || !isUnchanged || definition.type() == CheckType.TTL && !fromFile) {
            check = new HealthCheck(definition, minDeregisterAfter, clock.getAsLong());
            if (previous != null && previous.definition().serviceId().equals(definition.serviceId()))
                check.resume(previous);
            if (saved != null) check.restore(saved, clock.getAsLong(), System.currentTimeMillis());
        } else if (!fromFile) check.restartCriticalTime(clock.getAsLong());
        removeCheck(id);
        checks.put(id, check);
        checkIdsByService
                .computeIfAbsent(definition.serviceId(), key -> new TreeSet<>())
                .add(id);
        if (fromFile) checksFromFile.add(id);
        save(check);
        markChanged(check);
    }

    void removeCheck(String id) {
        HealthCheck check = checks.remove(id);
        if (check == null) return;
        checksFromFile.remove(id);
        checkIdsByService.computeIfPresent(
                check.definition().serviceId(), (key, ids) -> ids.remove(id) && ids.isEmpty() ? null : ids);
        unsaved.add(ServiceStore.Entry.ofCheck(id, null, null));
        markChanged(check);
    }

    /** Removes what came from configuration files, except for these. */
    void retainFromFile(Set<String> serviceIds, Set<String> checkIds) {
        for (String id : List.copyOf(servicesFromFile)) if (!serviceIds.contains(id)) removeService(id);
        for (String id : List.copyOf(checksFromFile)) if (!checkIds.contains(id)) removeCheck(id);
    }

    /** Notes that these are to be deleted from the store, unless they are put again before the commit. */
    void forget(Collection<ServiceStore.Entry> saved) {
        unsaved.addAll(
                0,
                saved.stream()
                        .map(entry -> ServiceStore.Entry.deleted(entry.key()))
                        .toList());
    }

    /** Notes that a check's status is to be persisted. */
    void save(HealthCheck check) {
        CheckDefinition definition = check.definition();
        unsaved.add(ServiceStore.Entry.ofCheck(
                definition.id(),
                checksFromFile.contains(definition.id()) ? null : definition,
                check.save(clock.getAsLong(), System.currentTimeMillis())));
    }

    /** Notes that a check's status is to be published. */
    void markChanged(HealthCheck check) {
        unpublished.add(check.definition().serviceId());
    }

    void commit() {
        store.accept(unsaved);
        unsaved.clear();
        for (String id : unpublished)
            if (id.equals(NODE))
                publisher.publishNodeChecks(
                        checksOf(NODE).stream().map(HealthCheck::replicated).toList());
            else if (services.containsKey(id)) publisher.publish(withChecks(id, HealthCheck::replicated));
            else publisher.withdraw(id);
        unpublished.clear();
    }
}
