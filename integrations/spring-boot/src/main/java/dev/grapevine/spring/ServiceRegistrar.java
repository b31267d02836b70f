package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import dev.grapevine.Service;
import dev.grapevine.Subscription;
import dev.grapevine.WriteResult;
import dev.grapevine.runtime.ExtensionHost;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.LivenessState;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.context.ApplicationListener;
import org.springframework.context.SmartLifecycle;

/**
 * Registers the application as a service while it is ready, with its health, so that others can find it. At shutdown it
 * deregisters while the web server still accepts requests, and waits until the clients know.
 */
final class ServiceRegistrar
        implements ApplicationListener<AvailabilityChangeEvent<?>>, SmartLifecycle, DisposableBean {
    private static final Logger LOG = LoggerFactory.getLogger(ServiceRegistrar.class);

    /** Longer than it takes to detect a failure, so that a member that has just crashed does not use it up. */
    private static final Duration REPLICATION_TIMEOUT = Duration.ofSeconds(10);

    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);
    private static final int FAILURES_PER_LOG_LINE = 60;

    private final Grapevine node;
    private final LocalService local;
    private final RegistrationProperties properties;
    private final Supplier<String> health;
    private final BooleanSupplier server;
    private final NodeThreads threads;
    private final NodeLock checking; // one health check at a time
    private final NodeLock lock;
    private final List<Runnable> registrationListeners = new CopyOnWriteArrayList<>();
    private final List<Consumer<Boolean>> readinessListeners = new CopyOnWriteArrayList<>();

    // Guarded by the lock.
    private boolean isWanted;
    private boolean isReady;
    private boolean isBroken;
    private boolean isRunning;
    private boolean isStopped;
    private boolean wasRegistered;
    private String status = StatusCheck.UP;
    private @Nullable String healthStatus; // null until it has been checked since the application became ready
    private boolean isServerSilent;
    private @Nullable Service registered; // what the node has accepted
    private int failures; // in a row
    private boolean isRetryScheduled;
    private Subscription checks = () -> {};
    private List<Service> withdrawn = List.of(); // the node's other services, while stopped

    /** @param health returns the application's health status; may block */
    ServiceRegistrar(Grapevine node, LocalService local, RegistrationProperties properties, Supplier<String> health) {
        this.node = node;
        this.threads = new NodeThreads(node);
        this.checking = new NodeLock(node);
        this.lock = new NodeLock(node);
        this.local = local;
        this.properties = properties;
        this.health = properties.healthCheckInterval().isZero() ? () -> StatusCheck.UP : health;
        this.server = properties.healthCheckInterval().isZero()
                ? () -> true
                : new WebServerProbe(local, properties.healthCheckTimeout())::answers;
        this.isWanted = local.isAutoRegistered();
        ExtensionHost.of(node).listenInternally(() -> node.services().onChange(this::onServiceChanged));
    }

    private void onServiceChanged(String name) {
        lock.run(() -> {
            removeRestored(StatusCheck::isAutomatic);
            if (isServerSilent && name.equalsIgnoreCase(local.name())) publish();
        });
    }

    LocalService local() {
        return local;
    }

    /**
     * After a crash, the old registration may come back from disk or from peers before the application is ready.
     *
     * @param isOld tells it from one that the application has made itself under the same name
     */
    void removeRestored(Predicate<Service> isOld) {
        lock.run(() -> {
            if (wasRegistered || !local.isAutoRegistered()) return;
            for (Service service : node.services().of(node.name()))
                if (service.id().equals(local.name()) && isOld.test(service))
                    node.services().deregister(service.id());
        });
    }

    /** Adds a listener that is called in the background whenever the application goes from unregistered to registered. */
    void onRegistered(Runnable listener) {
        registrationListeners.add(listener);
    }

    /** Tells a listener whether the application can work, now and after each check, whether it is registered or not. */
    void onReadiness(Consumer<Boolean> listener) {
        lock.run(() -> {
            readinessListeners.add(listener);
            listener.accept(canWork());
        });
    }

    private boolean canWork() {
        return isAvailable()
                && healthStatus != null
                && StatusCheck.ofHealth(healthStatus).health() == Service.Health.PASSING
                && status.equals(StatusCheck.UP)
                && !isServerSilent;
    }

    /** Sets whether the application is registered while it is ready. */
    void setWanted(boolean wanted) {
        lock.run(() -> {
            isWanted = wanted;
            publish();
        });
    }

    /** Sets a status that an operator chose; see {@link StatusCheck}. */
    void setStatus(String status) {
        lock.run(() -> {
            this.status = status;
            publish();
        });
    }

    String status() {
        return lock.call(() -> {
            if (registered == null) return StatusCheck.DOWN;
            return StatusCheck.statusOf(registered);
        });
    }

    @Override
    public void onApplicationEvent(AvailabilityChangeEvent<?> change) {
        lock.run(() -> {
            if (change.getState() instanceof ReadinessState state) isReady = state == ReadinessState.ACCEPTING_TRAFFIC;
            else if (change.getState() instanceof LivenessState state) isBroken = state == LivenessState.BROKEN;
            if (!isAvailable()) healthStatus = null;
            else threads.execute(this::checkHealth);
            publish();
        });
    }

    private boolean isAvailable() {
        return lock.call(() -> isReady && !isBroken && !isStopped);
    }

    private void checkHealth() {
        checking.run(() -> {
            if (!isAvailable()) return;
            String now = health.get();
            boolean answers = server.getAsBoolean();
            lock.run(() -> {
                if (answers && !isServerSilent && now.equals(healthStatus) && registered != null) {
                    readinessListeners.forEach(listener -> listener.accept(canWork()));
                    return; // describing the service anew would read a dozen properties
                }
                if (isAvailable()) healthStatus = now;
                isServerSilent = !answers;
                publish();
            });
        });
    }

    private void publish() {
        if (node.isClosed()) return;
        readinessListeners.forEach(listener -> listener.accept(canWork()));
        Service next = local.service().orElse(null);
        if (next == null) return;
        next = isWanted && isAvailable() && healthStatus != null
                ? next.with(StatusCheck.ofHealth(healthStatus)).with(StatusCheck.ofOperator(status))
                : null;
        if (next != null && isServerSilent) next = next.with(StatusCheck.ofSilentServer(hasHealthyPeer()));
        if (Objects.equals(next, registered)) return;
        try {
            write(next).join(); // brief, since control data never waits for other members
        } catch (CompletionException | IllegalArgumentException e) {
            retryLater(e);
            return;
        }
        if (failures > 0)
            LOG.info("Updated the registration of the service {} after {} failures", local.name(), failures);
        if (registered == null) registrationListeners.forEach(threads::execute);
        wasRegistered = true;
        registered = next;
        failures = 0;
    }

    private boolean hasHealthyPeer() {
        return node.services().healthy(local.name()).stream()
                .anyMatch(instance -> !instance.node().name().equals(node.name()));
    }

    private CompletableFuture<WriteResult> write(@Nullable Service service) {
        return service == null
                ? node.services().deregister(local.name())
                : node.services().registerUntilRestart(service);
    }

    private void retryLater(RuntimeException error) {
        if (failures++ % FAILURES_PER_LOG_LINE == 0)
            LOG.error("Cannot update the registration of the service {}; retrying", local.name(), error);
        if (isStopped || isRetryScheduled) return;
        isRetryScheduled = true;
        threads.after(RETRY_INTERVAL, this::retry);
    }

    private void retry() {
        lock.run(() -> {
            isRetryScheduled = false;
            publish();
        });
    }

    @Override
    public void start() {
        lock.run(() -> {
            isStopped = false;
            isRunning = true;
            restoreWithdrawn();
            threads.execute(this::checkHealth);
            if (properties.healthCheckInterval().isPositive())
                checks = threads.every(properties.healthCheckInterval(), this::checkHealth);
        });
    }

    private void restoreWithdrawn() {
        for (Service service : withdrawn)
            if (node.services().of(node.name()).stream()
                    .noneMatch(newer -> newer.id().equals(service.id())))
                node.services().registerUntilRestart(service).join();
        withdrawn = List.of();
    }

    @Override
    public void stop() {
        Set<String> ids = new TreeSet<>();
        lock.run(() -> {
            isStopped = true;
            isRunning = false;
            registered = null;
            healthStatus = null;
            checks.close();
            if (node.isClosed()) return;
            if (wasRegistered) ids.add(local.name());
            List<Service> services = node.services().of(node.name());
            for (Service service : services) ids.add(service.id());
            withdrawn = services.stream()
                    .filter(service -> !StatusCheck.isAutomatic(service))
                    .toList();
        });
        List<CompletableFuture<WriteResult>> writes =
                ids.stream().map(node.services()::deregister).toList();
        if (!writes.isEmpty() && node.liveMembers() > 1) awaitClients(writes.getLast());
    }

    private void awaitClients(CompletableFuture<WriteResult> deregistration) {
        try {
            deregistration
                    .thenCompose(write -> write.replicatedToAll(REPLICATION_TIMEOUT))
                    .join();
        } catch (CompletionException e) {
            LOG.warn("Some clients may still send requests to {}: {}", node.name(), String.valueOf(e.getCause()));
        }
        try {
            // For requests whose client had chosen this instance already.
            threads.sleep(properties.deregistrationDelay());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public void destroy() {
        lock.run(() -> {
            isStopped = true;
            isRunning = false;
            checks.close();
        });
    }

    @Override
    public boolean isRunning() {
        return lock.call(() -> isRunning);
    }

    @Override
    public int getPhase() {
        return Phases.REGISTRATION;
    }
}
