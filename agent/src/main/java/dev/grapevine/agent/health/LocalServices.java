package dev.grapevine.agent.health;

import dev.grapevine.Service;
import dev.grapevine.Service.Check;
import dev.grapevine.Service.Health;
import dev.grapevine.ServiceRegistry;
import dev.grapevine.WriteResult;
import dev.grapevine.agent.health.Registration.CheckSpec;
import dev.grapevine.agent.http.HttpException;
import dev.grapevine.agent.http.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The services of this host. Runs their checks, publishes changed results to the cluster, and persists the
 * registrations.
 */
public final class LocalServices implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(LocalServices.class);
    private static final String MAINTENANCE = "_service_maintenance:";
    private static final int MAX_SERVICES = 10_000;
    private static final int MAX_CONCURRENT_CHECKS = 100;

    /**
     * A service as stored in {@code services.json}, with the last results of its checks. The component names are the
     * file's keys.
     */
    record StoredService(
            Registration registration, @Nullable Check maintenance, List<Check> checks) {}

    private static final class LocalService {
        final Registration registration;
        final boolean persistent; // false if the service comes from the configuration file
        final Service service;
        final List<HealthCheck> checks;
        final List<ScheduledFuture<?>> scheduledRuns = new ArrayList<>();

        @Nullable
        Check maintenance;

        @Nullable
        Service published;

        LocalService(Registration registration, boolean persistent) {
            this.registration = registration;
            this.persistent = persistent;
            this.service = registration.service();
            this.checks = HealthCheck.of(registration);
        }

        Service withCheckResults() {
            Service result = service;
            for (HealthCheck check : checks) result = result.with(check.state());
            return maintenance == null ? result : result.with(maintenance);
        }

        StoredService toStored() {
            return new StoredService(
                    registration,
                    maintenance,
                    checks.stream().map(HealthCheck::state).toList());
        }
    }

    private final ServiceRegistry registry;
    private final boolean allowScripts;
    private final @Nullable Path file;
    private final SortedMap<String, LocalService> servicesById = new TreeMap<>(); // by id; guarded by this
    private boolean writeScheduled; // guarded by this
    private final ScheduledThreadPoolExecutor scheduler = new ScheduledThreadPoolExecutor(
            1, Thread.ofPlatform().daemon().name("checks").factory());
    // Platform threads: a DNS lookup pins the carrier of a virtual thread, and the HTTP server needs those carriers.
    private final ThreadPoolExecutor checkExecutor = new ThreadPoolExecutor(
            MAX_CONCURRENT_CHECKS,
            MAX_CONCURRENT_CHECKS,
            1,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            Thread.ofPlatform().daemon().name("check-", 0).factory());

    /**
     * Restores the persisted services.
     *
     * @param allowScripts whether checks may run programs
     * @param directory the data directory; null to persist nothing
     */
    public LocalServices(ServiceRegistry registry, boolean allowScripts, @Nullable Path directory) throws IOException {
        this.registry = registry;
        this.allowScripts = allowScripts;
        this.file = directory == null ? null : directory.resolve("services.json");
        scheduler.setRemoveOnCancelPolicy(true);
        checkExecutor.allowCoreThreadTimeOut(true);
        if (file != null && Files.exists(file)) load(file);
    }

    /** Loads what it can: a corrupt file or an invalid entry must not prevent the agent from starting. */
    private void load(Path source) throws IOException {
        Duration age = Duration.between(Files.getLastModifiedTime(source).toInstant(), Instant.now());
        StoredService[] stored;
        try {
            stored = Json.read(Files.readAllBytes(source), StoredService[].class);
        } catch (IllegalArgumentException e) {
            Path backup = source.resolveSibling("services.damaged");
            Files.move(source, backup, StandardCopyOption.REPLACE_EXISTING);
            LOG.warn(
                    "{} is corrupt and was moved to {}; its services must register again: {}",
                    source,
                    backup,
                    e.getMessage());
            return;
        }
        for (StoredService entry : stored)
            try {
                LocalService local = create(entry.registration(), true, allowScripts);
                local.maintenance = entry.maintenance();
                for (HealthCheck check : local.checks)
                    for (Check lastResult : entry.checks())
                        if (lastResult.id().equals(check.id) && age.compareTo(check.interval()) < 0)
                            check.report(lastResult.health(), lastResult.output());
                put(local);
            } catch (RuntimeException failure) {
                LOG.warn("skipping a persisted service: {}", failure.getMessage());
            }
    }

    /**
     * Deregisters services that the cluster still attributes to this node from a previous run, now and whenever they
     * reappear. Call it after all local services are registered.
     */
    public void removeStale(String node) {
        registry.listen(name -> reconcile(node, name));
        for (String name : registry.names()) reconcile(node, name);
    }

    private synchronized void reconcile(String node, String name) {
        for (ServiceRegistry.Instance instance : registry.find(name)) {
            if (!instance.node().name().equals(node)) continue;
            String id = instance.service().id();
            LocalService local = servicesById.get(id);
            if (local == null) registry.deregister(id);
            else if (!instance.service().equals(local.published)) registry.register(local.withCheckResults());
        }
    }

    /**
     * Registers or replaces a service.
     *
     * @param persistent whether to persist it across restarts
     * @throws HttpException if the service or one of its checks is invalid
     */
    public synchronized void register(Registration registration, boolean persistent) {
        if (servicesById.size() >= MAX_SERVICES && !servicesById.containsKey(registration.serviceId()))
            throw new HttpException(429, "this agent has reached its limit of " + MAX_SERVICES + " services");
        LocalService local = create(registration, persistent, allowScripts);
        LocalService previous = servicesById.get(local.service.id());
        if (previous != null) {
            // Registering again must not reset the status of unchanged checks.
            for (HealthCheck check : local.checks)
                for (HealthCheck previousCheck : previous.checks)
                    if (previousCheck.id.equals(check.id) && previousCheck.spec.equals(check.spec))
                        check.resume(previousCheck);
            local.maintenance = previous.maintenance;
        }
        put(local);
        if (persistent || previous != null && previous.persistent) scheduleWrite();
    }

    /**
     * Validates a registration without applying it.
     *
     * @throws HttpException if the service or one of its checks is invalid
     */
    public static void validate(Registration registration, boolean allowScripts) {
        create(registration, false, allowScripts);
    }

    public boolean allowsScripts() {
        return allowScripts;
    }

    private static LocalService create(Registration registration, boolean persistent, boolean allowScripts) {
        LocalService local = new LocalService(registration, persistent);
        for (HealthCheck check : local.checks) check.spec.validate(allowScripts);
        return local;
    }

    private synchronized void put(LocalService local) {
        CompletableFuture<WriteResult> write = publish(local);
        if (write.isCompletedExceptionally())
            throw new HttpException(400, String.valueOf(write.exceptionNow().getMessage()));
        LocalService previous = servicesById.put(local.service.id(), local);
        if (previous != null) previous.scheduledRuns.forEach(run -> run.cancel(false));
        for (HealthCheck check : local.checks) schedule(local, check);
    }

    private void schedule(LocalService local, HealthCheck check) {
        long nanos = check.interval().toNanos();
        // Run soon, with jitter so that checks do not all fire together.
        long initialDelay =
                check.isTtl() ? nanos / 4 : ThreadLocalRandom.current().nextLong(Math.min(nanos, 1_000_000_000L));
        long period = check.isTtl() ? Math.max(nanos / 4, 100_000_000L) : nanos;
        local.scheduledRuns.add(
                scheduler.scheduleWithFixedDelay(() -> run(local, check), initialDelay, period, TimeUnit.NANOSECONDS));
    }

    private void run(LocalService local, HealthCheck check) {
        if (check.isTtl()) {
            apply(local, check, check::expire);
            return;
        }
        if (!check.running.compareAndSet(false, true)) return; // the previous run is still in progress
        checkExecutor.execute(() -> {
            try {
                HealthCheck.Result result = check.run();
                apply(local, check, () -> check.record(result));
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            } finally {
                check.running.set(false);
            }
        });
    }

    private synchronized void apply(LocalService local, HealthCheck check, Runnable result) {
        if (servicesById.get(local.service.id()) != local) return; // replaced in the meantime
        result.run();
        if (check.shouldDeregister()) {
            LOG.info("deregistering service {}: critical for too long", local.service.id());
            deregister(local.service.id());
        } else publish(local);
    }

    private CompletableFuture<WriteResult> publish(LocalService local) {
        Service current = local.withCheckResults();
        if (current.equals(local.published)) return CompletableFuture.completedFuture(null);
        if (local.published != null && local.published.health() != current.health())
            LOG.info("service {} is {}", current.id(), current.health());
        local.published = current;
        CompletableFuture<WriteResult> write = registry.register(current);
        write.whenComplete((result, failure) -> {
            if (failure != null) LOG.warn("cannot publish service {}: {}", current.id(), failure.toString());
        });
        return write;
    }

    /** Removes a local service. Returns false if there is none with this id. */
    public synchronized boolean deregister(String id) {
        LocalService removed = servicesById.remove(id);
        if (removed == null) return false;
        removed.scheduledRuns.forEach(run -> run.cancel(false));
        registry.deregister(id);
        if (removed.persistent) scheduleWrite();
        return true;
    }

    /** Applies an update to a TTL check. */
    public synchronized void report(String checkId, Health health, String note) {
        LocalService local = serviceOfCheck(checkId);
        for (HealthCheck check : local.checks) {
            if (!check.id.equals(checkId)) continue;
            if (!check.isTtl()) throw new HttpException(400, "check '" + checkId + "' is not a TTL check");
            check.report(health, note);
        }
        publish(local);
    }

    private LocalService serviceOfCheck(String id) {
        for (LocalService local : servicesById.values())
            for (HealthCheck check : local.checks) if (check.id.equals(id)) return local;
        throw new HttpException(404, "unknown check ID: " + id);
    }

    /** Enables or disables maintenance mode, which makes the service critical. */
    public synchronized void setMaintenance(String id, boolean enable, String reason) {
        LocalService local = servicesById.get(id);
        if (local == null) throw new HttpException(404, "unknown service ID: " + id);
        String note = reason.isEmpty() ? "Maintenance mode is enabled for this service" : reason;
        local.maintenance =
                enable ? new Check(MAINTENANCE + id, "Service Maintenance Mode", Health.CRITICAL, note) : null;
        publish(local);
        scheduleWrite();
    }

    /** Adds a check to an existing service, or replaces the one with the same id. */
    public synchronized void addCheck(CheckSpec spec) {
        LocalService local = spec.serviceId() == null ? null : servicesById.get(spec.serviceId());
        if (local == null) throw new HttpException(400, "ServiceID must name a service on this agent");
        String id = spec.explicitId();
        if (id == null) throw new HttpException(400, "the check's Name is missing");
        List<CheckSpec> checks = local.registration.allChecks();
        checks.removeIf(existing -> id.equals(existing.explicitId()));
        checks.add(spec);
        register(local.registration.withChecks(checks), local.persistent);
    }

    /** Removes a check that was added with {@link #addCheck}. */
    public synchronized void removeCheck(String id) {
        LocalService local = serviceOfCheck(id);
        List<CheckSpec> checks = local.registration.allChecks();
        if (!checks.removeIf(existing -> id.equals(existing.explicitId())))
            throw new HttpException(
                    400, "check '" + id + "' is part of a service definition: register the service again without it");
        register(local.registration.withChecks(checks), local.persistent);
    }

    /** Returns the services with the current results of their checks. */
    public synchronized Collection<Service> all() {
        return servicesById.values().stream()
                .map(LocalService::withCheckResults)
                .toList();
    }

    /** Schedules a write, which coalesces a burst of changes. */
    private void scheduleWrite() {
        if (file == null || writeScheduled) return;
        writeScheduled = true;
        scheduler.schedule(this::writeFile, 100, TimeUnit.MILLISECONDS);
    }

    /** Replaces the file atomically. A failure, such as a full disk, is only logged. */
    private synchronized void writeFile() {
        writeScheduled = false;
        if (file == null) return;
        try {
            Path temporary = Files.createTempFile(file.getParent(), "services", ".new"); // readable by the owner only
            try {
                byte[] json = Json.write(servicesById.values().stream()
                        .filter(local -> local.persistent)
                        .map(LocalService::toStored)
                        .toList());
                Files.write(temporary, json, StandardOpenOption.WRITE, StandardOpenOption.DSYNC);
                Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
            } finally {
                Files.deleteIfExists(temporary);
            }
        } catch (IOException e) {
            LOG.warn("cannot persist the services: {}", e.toString());
        }
    }

    @Override
    public synchronized void close() {
        scheduler.shutdownNow();
        checkExecutor.shutdownNow();
        writeFile(); // includes the latest check results
    }
}
