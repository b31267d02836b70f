package dev.grapevine.agent;

import dev.grapevine.Service;
import dev.grapevine.Service.Check;
import dev.grapevine.Service.Health;
import dev.grapevine.ServiceRegistry;
import dev.grapevine.WriteResult;
import dev.grapevine.agent.Registration.CheckSpec;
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
 * The services of this host. Runs their checks, tells all members when a result changes, and remembers the services for
 * the next start.
 */
final class LocalServices implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(LocalServices.class);
    private static final String MAINTENANCE = "_service_maintenance:";
    private static final int MOST = 10_000;
    private static final int MOST_RUNS = 100; // of checks at the same moment

    /** A service as the file keeps it, with the last results of its checks. */
    record Saved(Registration registration, @Nullable Check maintenance, List<Check> checks) {}

    private static final class Local {
        final Registration registration;
        final boolean kept; // for the next start; false if the settings name the service
        final Service service;
        final List<HealthCheck> checks;
        final List<ScheduledFuture<?>> runs = new ArrayList<>();

        @Nullable
        Check maintenance;

        @Nullable
        Service published;

        Local(Registration registration, boolean kept) {
            this.registration = registration;
            this.kept = kept;
            this.service = registration.service();
            this.checks = HealthCheck.of(registration);
        }

        Service described() {
            Service described = service;
            for (HealthCheck each : checks) described = described.with(each.state());
            return maintenance == null ? described : described.with(maintenance);
        }

        Saved saved() {
            return new Saved(
                    registration,
                    maintenance,
                    checks.stream().map(HealthCheck::state).toList());
        }
    }

    private final ServiceRegistry services;
    private final boolean scripts;
    private final @Nullable Path file;
    private final SortedMap<String, Local> all = new TreeMap<>(); // by id; guarded by this
    private boolean storing; // guarded by this
    private final ScheduledThreadPoolExecutor clock = new ScheduledThreadPoolExecutor(
            1, Thread.ofPlatform().daemon().name("checks").factory());
    // Not virtual: to look up a host name blocks the thread below, of which the HTTP API needs a few.
    private final ThreadPoolExecutor runners = new ThreadPoolExecutor(
            MOST_RUNS,
            MOST_RUNS,
            1,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            Thread.ofPlatform().daemon().name("check-", 0).factory());

    /**
     * @param scripts whether checks may run programs
     * @param directory where to remember the services; null for nowhere
     */
    LocalServices(ServiceRegistry services, boolean scripts, @Nullable Path directory) throws IOException {
        this.services = services;
        this.scripts = scripts;
        this.file = directory == null ? null : directory.resolve("services.json");
        clock.setRemoveOnCancelPolicy(true);
        runners.allowCoreThreadTimeOut(true);
        if (file != null && Files.exists(file)) load(file);
    }

    /** Takes over what is possible: an agent that does not start helps nobody. */
    private void load(Path from) throws IOException {
        Duration age = Duration.between(Files.getLastModifiedTime(from).toInstant(), Instant.now());
        Saved[] saved;
        try {
            saved = Json.read(Files.readAllBytes(from), Saved[].class);
        } catch (IllegalArgumentException damaged) {
            Path aside = from.resolveSibling("services.damaged");
            Files.move(from, aside, StandardCopyOption.REPLACE_EXISTING);
            LOG.warn(
                    "{} is damaged and now called {}: its services have to register again: {}",
                    from,
                    aside,
                    damaged.getMessage());
            return;
        }
        for (Saved each : saved)
            try {
                Local local = checked(each.registration(), true);
                local.maintenance = each.maintenance();
                for (HealthCheck check : local.checks)
                    for (Check last : each.checks())
                        if (last.id().equals(check.id) && age.compareTo(check.interval()) < 0)
                            check.report(last.health(), last.output());
                put(local);
            } catch (RuntimeException refused) {
                LOG.warn("a service of the last run is left out: {}", refused.getMessage());
            }
    }

    /**
     * Withdraws what the other members remember from the last run of this agent and nobody here offers any more, now
     * and whenever they mention it. To be called once all services are registered.
     */
    void withdrawOthers(String node) {
        services.listen(name -> correct(node, name));
        for (String name : services.names()) correct(node, name);
    }

    private synchronized void correct(String node, String name) {
        for (ServiceRegistry.Instance each : services.find(name)) {
            if (!each.node().name().equals(node)) continue;
            String id = each.service().id();
            Local local = all.get(id);
            if (local == null) services.deregister(id);
            else if (!each.service().equals(local.published)) services.register(local.described());
        }
    }

    /**
     * @param kept whether to remember it for the next start
     * @throws HttpException if the service or a check of it is not possible
     */
    synchronized void register(Registration registration, boolean kept) {
        if (all.size() >= MOST && !all.containsKey(registration.serviceId()))
            throw new HttpException(429, "this agent has " + MOST + " services and takes no more");
        Local local = checked(registration, kept);
        Local before = all.get(local.service.id());
        if (before != null) {
            // Who registers again has not become ill by it.
            for (HealthCheck each : local.checks)
                for (HealthCheck old : before.checks)
                    if (old.id.equals(each.id) && old.spec.equals(each.spec)) each.resume(old);
            local.maintenance = before.maintenance;
        }
        put(local);
        if (kept || before != null && before.kept) store();
    }

    /** @throws HttpException if the service or a check of it is not possible */
    void check(Registration registration) {
        checked(registration, false);
    }

    private Local checked(Registration registration, boolean kept) {
        Local local = new Local(registration, kept);
        for (HealthCheck each : local.checks) each.spec.check(scripts);
        return local;
    }

    private synchronized void put(Local local) {
        CompletableFuture<WriteResult> announced = publish(local);
        if (announced.isCompletedExceptionally())
            throw new HttpException(400, String.valueOf(announced.exceptionNow().getMessage()));
        Local before = all.put(local.service.id(), local);
        if (before != null) before.runs.forEach(run -> run.cancel(false));
        for (HealthCheck each : local.checks) schedule(local, each);
    }

    private void schedule(Local local, HealthCheck check) {
        long nanos = check.interval().toNanos();
        // The first run comes soon; later ones of different checks do not meet.
        long first = check.isTimeToLive()
                ? nanos / 4
                : ThreadLocalRandom.current().nextLong(Math.min(nanos, 1_000_000_000L));
        long period = check.isTimeToLive() ? Math.max(nanos / 4, 100_000_000L) : nanos;
        local.runs.add(clock.scheduleWithFixedDelay(() -> run(local, check), first, period, TimeUnit.NANOSECONDS));
    }

    private void run(Local local, HealthCheck check) {
        if (check.isTimeToLive()) {
            apply(local, check, check::expire);
            return;
        }
        if (!check.running.compareAndSet(false, true)) return; // the last run still waits for its answer
        runners.execute(() -> {
            try {
                HealthCheck.Result result = check.run();
                apply(local, check, () -> check.ran(result));
            } catch (InterruptedException stop) {
                Thread.currentThread().interrupt();
            } finally {
                check.running.set(false);
            }
        });
    }

    private synchronized void apply(Local local, HealthCheck check, Runnable result) {
        if (all.get(local.service.id()) != local) return; // replaced meanwhile
        result.run();
        if (check.isOver()) {
            LOG.info("the service {} was critical for too long and is removed", local.service.id());
            deregister(local.service.id());
        } else publish(local);
    }

    private CompletableFuture<WriteResult> publish(Local local) {
        Service now = local.described();
        if (now.equals(local.published)) return CompletableFuture.completedFuture(null);
        if (local.published != null && local.published.health() != now.health())
            LOG.info("the service {} is {}", now.id(), now.health());
        local.published = now;
        CompletableFuture<WriteResult> announced = services.register(now);
        announced.whenComplete((done, refused) -> {
            if (refused != null) LOG.warn("the service {} cannot be announced: {}", now.id(), refused.toString());
        });
        return announced;
    }

    /** Removes a service of this host. Returns false if there is none. */
    synchronized boolean deregister(String id) {
        Local gone = all.remove(id);
        if (gone == null) return false;
        gone.runs.forEach(run -> run.cancel(false));
        services.deregister(id);
        if (gone.kept) store();
        return true;
    }

    /** A service reports the result of a check with a time to live. */
    synchronized void report(String checkId, Health health, String note) {
        Local local = withCheck(checkId);
        for (HealthCheck check : local.checks) {
            if (!check.id.equals(checkId)) continue;
            if (!check.isTimeToLive())
                throw new HttpException(400, "the check '" + checkId + "' has no TTL: this agent runs it itself");
            check.report(health, note);
        }
        publish(local);
    }

    private Local withCheck(String id) {
        for (Local local : all.values()) for (HealthCheck check : local.checks) if (check.id.equals(id)) return local;
        throw new HttpException(404, "there is no check '" + id + "' on this agent");
    }

    /** Makes a service critical, or ends this. */
    synchronized void maintenance(String id, boolean on, String reason) {
        Local local = all.get(id);
        if (local == null) throw new HttpException(404, "there is no service '" + id + "' on this agent");
        String note = reason.isEmpty() ? "Maintenance mode is enabled for this service" : reason;
        local.maintenance = on ? new Check(MAINTENANCE + id, "Service Maintenance Mode", Health.CRITICAL, note) : null;
        publish(local);
        store();
    }

    /** Adds a check to a service that exists, or replaces the one with the same id. */
    synchronized void addCheck(CheckSpec spec) {
        Local local = spec.serviceId() == null ? null : all.get(spec.serviceId());
        if (local == null) throw new HttpException(400, "a check needs the ServiceID of a service on this agent");
        String id = spec.ownId();
        if (id == null) throw new HttpException(400, "a check needs a Name");
        List<CheckSpec> checks = local.registration.allChecks();
        checks.removeIf(each -> id.equals(each.ownId()));
        checks.add(spec);
        register(local.registration.with(checks), local.kept);
    }

    /** Removes a check that was added to a service. */
    synchronized void removeCheck(String id) {
        Local local = withCheck(id);
        List<CheckSpec> checks = local.registration.allChecks();
        if (!checks.removeIf(each -> id.equals(each.ownId())))
            throw new HttpException(400, "the check '" + id + "' belongs to its service: register that without it");
        register(local.registration.with(checks), local.kept);
    }

    /** The services with the results of their checks. */
    synchronized Collection<Service> all() {
        return all.values().stream().map(Local::described).toList();
    }

    /** Soon, and once for many changes. */
    private void store() {
        if (file == null || storing) return;
        storing = true;
        clock.schedule(this::storeNow, 100, TimeUnit.MILLISECONDS);
    }

    /** A full disk does not end the discovery of services. */
    private synchronized void storeNow() {
        storing = false;
        if (file == null) return;
        try {
            Path fresh = Files.createTempFile(file.getParent(), "services", ".new"); // for this user's eyes only
            try {
                byte[] saved = Json.write(all.values().stream()
                        .filter(local -> local.kept)
                        .map(Local::saved)
                        .toList());
                Files.write(fresh, saved, StandardOpenOption.WRITE, StandardOpenOption.DSYNC);
                Files.move(fresh, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
            } finally {
                Files.deleteIfExists(fresh);
            }
        } catch (IOException failed) {
            LOG.warn("the services cannot be kept for the next start: {}", failed.toString());
        }
    }

    @Override
    public synchronized void close() {
        clock.shutdownNow();
        runners.shutdownNow();
        storeNow(); // with the last results
    }
}
