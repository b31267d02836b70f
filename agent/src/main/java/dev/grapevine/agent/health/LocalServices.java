package dev.grapevine.agent.health;

import static dev.grapevine.agent.health.Inventory.NODE;

import dev.grapevine.Service;
import dev.grapevine.Service.Check;
import dev.grapevine.Service.Health;
import dev.grapevine.agent.catalog.Catalog;
import dev.grapevine.agent.http.HttpException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The services and checks of this host. Runs the checks and publishes their results to the cluster. With a data
 * directory, a method that changes something returns once the change is on disk, or throws an {@link HttpException} 500.
 */
public final class LocalServices implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(LocalServices.class);
    private static final int MAX_SERVICES = 10_000;

    private final Catalog catalog;
    private final boolean allowScripts;
    private final @Nullable ServiceStore store; // null without a data directory
    private final ServicePublisher publisher;
    private final CheckRunner runner;
    private final Inventory inventory; // guarded by this
    private final Map<HealthCheck, Runnable> cancellers = new HashMap<>(); // of running probes; guarded by this
    private boolean isStarted; // guarded by this
    private boolean isClosed; // guarded by this

    /**
     * Reads the persisted state, which takes effect with the first {@link #configure}.
     *
     * @param allowScripts whether checks may run programs
     * @param minDeregisterAfter the least {@code DeregisterCriticalServiceAfter}; shorter ones are raised to it
     * @param directory the data directory; null to persist nothing
     */
    public LocalServices(Catalog catalog, boolean allowScripts, Duration minDeregisterAfter, @Nullable Path directory)
            throws IOException {
        this.catalog = catalog;
        this.allowScripts = allowScripts;
        store = directory == null ? null : new ServiceStore(directory);
        if (store != null) catalog.node().onHealthCheck(store);
        publisher = new ServicePublisher(catalog.node());
        runner = new CheckRunner();
        inventory = new Inventory(
                store == null ? changes -> {} : store::append, publisher, minDeregisterAfter, runner::nowNanos);
    }

    /**
     * Validates the arguments of {@link #configure}.
     *
     * @throws HttpException naming the first definition that is invalid
     */
    public static void validate(List<Registration> services, List<CheckSpec> checks, boolean allowScripts) {
        Configuration.of(services, checks, allowScripts);
    }

    /**
     * Replaces all that came from configuration files. A definition there wins over one with its id that came over HTTP.
     *
     * @param checks of the node, or with a {@code ServiceID} of one of {@code services}
     * @throws HttpException if a definition is invalid; then nothing changes
     */
    public synchronized void configure(List<Registration> services, List<CheckSpec> checks) {
        Configuration files = Configuration.of(services, checks, allowScripts);
        Map<String, ServiceStore.Entry> saved = isStarted || store == null ? Map.of() : store.entries();
        inventory.retainFromFile(files.services().keySet(), files.checks().keySet());
        for (Registration service : files.services().values()) inventory.putService(service, true);
        for (CheckDefinition check : files.checks().values()) {
            ServiceStore.Entry entry = saved.get(ServiceStore.Entry.checkKey(check.id()));
            inventory.putCheck(check, true, entry == null ? null : entry.status());
        }
        if (!isStarted) restore(saved.values());
        inventory.commit();
        if (isStarted) return;
        isStarted = true;
        publisher.removeStale();
        runner.onTick(this::tick);
    }

    /** Adds what was registered over HTTP before a restart, and forgets the rest. */
    private void restore(Collection<ServiceStore.Entry> saved) {
        inventory.forget(saved); // the commit writes what is kept in the same batch
        for (ServiceStore.Entry entry : saved)
            try {
                if (entry.service() != null && inventory.service(entry.service().serviceId()) == null)
                    inventory.putService(entry.service(), false);
            } catch (HttpException e) {
                LOG.warn("skipping a persisted service: {}", e.getMessage());
            }
        for (ServiceStore.Entry entry : saved) {
            CheckDefinition check = entry.check();
            if (check == null || inventory.check(check.id()) != null) continue;
            if (!check.serviceId().equals(NODE) && inventory.service(check.serviceId()) == null) continue;
            try {
                inventory.putCheck(check, false, entry.status());
            } catch (RuntimeException e) {
                LOG.warn("skipping the persisted check {} and its service: {}", check.id(), e.getMessage());
                if (!check.serviceId().equals(NODE)) inventory.removeService(check.serviceId()); // it would pass
            }
        }
    }

    /**
     * Registers or replaces a service. As in Consul, the checks that it already has stay, and keep their status.
     *
     * @param replaceChecks whether to remove the checks that the registration lacks; maintenance mode stays
     * @throws HttpException if the service or one of its checks is invalid
     */
    public void register(Registration registration, boolean replaceChecks) {
        registration.validate();
        Service service = registration.toService(Registration.Origin.AGENT_API);
        List<CheckDefinition> checks = CheckDefinition.of(registration, allowScripts);
        change(() -> {
            if (inventory.serviceIds().size() >= MAX_SERVICES && inventory.service(service.id()) == null)
                throw new HttpException(429, "this agent has reached its limit of " + MAX_SERVICES + " services");
            List<CheckDefinition> others = new ArrayList<>(definitionsOf(service.id()));
            others.removeIf(
                    other -> checks.stream().anyMatch(check -> check.id().equals(other.id())));
            List<CheckDefinition> dropped = others.stream()
                    .filter(other -> replaceChecks && other.type() != CheckType.MAINTENANCE)
                    .toList();
            others.removeAll(dropped);
            ServicePublisher.validateSize(
                    service, Stream.concat(others.stream(), checks.stream()).toList());
            inventory.putService(registration, false);
            for (CheckDefinition check : dropped) inventory.removeCheck(check.id());
            for (CheckDefinition check : checks) inventory.putCheck(check, false, null);
        });
    }

    private List<CheckDefinition> definitionsOf(String serviceId) {
        return inventory.checksOf(serviceId).stream()
                .map(HealthCheck::definition)
                .toList();
    }

    /** Removes a service with its checks; throws an {@link HttpException} 404 if it is unknown. */
    public void deregister(String id) {
        change(() -> inventory.removeService(requireService(id).id()));
    }

    /** Adds a check to a service or, without a {@code ServiceID}, to the node. Replaces the one with the same id. */
    public void addCheck(CheckSpec spec) {
        CheckDefinition check = CheckDefinition.of(spec, allowScripts);
        change(() -> {
            if (!check.serviceId().equals(NODE) && inventory.service(check.serviceId()) == null)
                throw new HttpException(400, "ServiceID '" + check.serviceId() + "' names no service on this agent");
            put(check);
        });
    }

    private void put(CheckDefinition check) {
        String owner = check.serviceId();
        ServicePublisher.validateSize(
                owner.equals(NODE) ? Service.named(catalog.node().name()) : requireService(owner),
                Stream.concat(definitionsOf(owner).stream(), Stream.of(check)).toList());
        inventory.putCheck(check, false, null);
    }

    /** Removes a check; throws an {@link HttpException} 404 if it is unknown. */
    public void removeCheck(String id) {
        change(() -> {
            if (inventory.check(id) == null) throw new HttpException(404, "unknown check ID: " + id);
            inventory.removeCheck(id);
        });
    }

    /** Applies an update to a TTL check. */
    public void report(String checkId, Health health, String note) {
        change(() -> {
            HealthCheck check = inventory.check(checkId);
            // Clients register again on this status, or on these last words.
            if (check == null)
                throw new HttpException(500, "unknown check: CheckID \"" + checkId + "\" does not have associated TTL");
            if (check.definition().type() != CheckType.TTL)
                throw new HttpException(400, "check '" + checkId + "' is not a TTL check");
            check.set(health, note, runner.nowNanos());
            inventory.save(check);
            inventory.markChanged(check);
        });
    }

    /** Enables or disables the maintenance mode of a service, which makes it critical. */
    public void setMaintenance(String id, boolean enable, String reason) {
        change(() -> toggle(CheckDefinition.maintenance(requireService(id).id(), reason), enable));
    }

    /** Enables or disables the maintenance mode of the node, which makes all its services critical. */
    public void setNodeMaintenance(boolean enable, String reason) {
        change(() -> toggle(CheckDefinition.maintenance(NODE, reason), enable));
    }

    private void toggle(CheckDefinition maintenance, boolean enable) {
        if (!enable) inventory.removeCheck(maintenance.id());
        else if (inventory.check(maintenance.id()) == null) put(maintenance); // as in Consul, the first reason stays
    }

    private Service requireService(String id) {
        Service service = inventory.service(id);
        if (service == null) throw new HttpException(404, "unknown service ID: " + id);
        return service;
    }

    /** Returns the services with the current results of their checks, sorted by id. */
    public synchronized Collection<Service> all() {
        return inventory.serviceIds().stream()
                .map(id -> inventory.withChecks(id, HealthCheck::current))
                .toList();
    }

    /** Returns the current results of the node's own checks, sorted by id. */
    public synchronized List<Check> nodeChecks() {
        return inventory.checksOf(NODE).stream().map(HealthCheck::current).toList();
    }

    /** Applies a change, and waits for the disk without holding up others. */
    private void change(Runnable change) {
        synchronized (this) {
            if (isClosed) throw new HttpException(503, "the agent is shutting down");
            change.run();
            inventory.commit();
        }
        try {
            if (store != null) store.sync();
        } catch (IOException e) {
            throw new HttpException(
                    500,
                    "the change is in effect, but cannot be written to the data directory; see the agent's health");
        }
    }

    private synchronized void tick() {
        if (isClosed) return;
        cancelObsoleteProbes();
        long nowNanos = runner.nowNanos();
        for (HealthCheck check : inventory.checks()) tick(check, nowNanos);
        inventory.commit();
        publisher.retry();
    }

    private void cancelObsoleteProbes() {
        Map.copyOf(cancellers).forEach((check, canceller) -> {
            if (inventory.check(check.definition().id()) == check) return;
            cancellers.remove(check);
            canceller.run();
        });
    }

    private void tick(HealthCheck check, long nowNanos) {
        CheckDefinition definition = check.definition();
        if (inventory.check(definition.id()) != check) return; // its service was just deregistered
        if (check.tick(nowNanos)) inventory.markChanged(check);
        if (check.shouldDeregister(nowNanos)) {
            LOG.info("deregistering service {}: critical for too long", definition.serviceId());
            inventory.removeService(definition.serviceId());
        } else if (check.startRun(nowNanos)) {
            if (definition.type() == CheckType.ALIAS) finish(check, AliasCheck.run(definition, catalog));
            else if (definition.type() == CheckType.SCRIPT && !allowScripts) // restored from a run that allowed them
            finish(check, new CheckResult(Health.CRITICAL, "script checks are disabled: set checks.scripts = true"));
            else cancellers.put(check, runner.probe(definition.spec(), result -> finish(check, result)));
        }
    }

    private synchronized void finish(HealthCheck check, CheckResult result) {
        cancellers.remove(check);
        if (isClosed || inventory.check(check.definition().id()) != check) return; // replaced in the meantime
        Check before = check.replicated();
        check.finishRun(result, runner.nowNanos());
        if (check.replicated().equals(before)) return;
        inventory.save(check);
        inventory.markChanged(check);
        inventory.commit();
    }

    @Override
    public void close() {
        stop();
        runner.close();
        if (store != null) store.close();
    }

    private synchronized void stop() {
        isClosed = true;
        if (!isStarted) return; // after a failed start, the log must stay as it is
        inventory.checks().forEach(inventory::save); // the latest results, which bridge a quick restart
        inventory.commit();
    }
}
