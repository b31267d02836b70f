package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.cloud.client.discovery.event.HeartbeatEvent;
import org.springframework.cloud.client.discovery.event.InstanceRegisteredEvent;
import org.springframework.cloud.client.serviceregistry.AutoServiceRegistration;
import org.springframework.cloud.client.serviceregistry.Registration;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.SmartLifecycle;

/**
 * Publishes Spring Cloud's events while the application runs. Gateway rebuilds its routes on a {@link HeartbeatEvent},
 * which here follows changes and no timer. That may be slow, so events are published in the background, one at a time, and all changes
 * since the last one share the next.
 */
final class DiscoveryEvents implements AutoServiceRegistration, SmartLifecycle, DisposableBean {
    private static final Logger LOG = LoggerFactory.getLogger(DiscoveryEvents.class);
    private static final Duration COALESCE_TIME = Duration.ofMillis(100);

    private final NodeThreads threads;
    private final NodeLock publishing;
    private final AtomicBoolean hasChanged = new AtomicBoolean();
    private final ApplicationEventPublisher publisher;
    private final AtomicLong version = new AtomicLong();
    private volatile boolean isRunning;
    private volatile boolean isDestroyed;

    DiscoveryEvents(
            Grapevine node,
            ServiceCatalog catalog,
            ServiceRegistrar registrar,
            Registration own,
            ApplicationEventPublisher publisher) {
        this.threads = new NodeThreads(node);
        this.publishing = new NodeLock(node);
        this.publisher = publisher;
        catalog.onChange(() -> {
            if (!hasChanged.getAndSet(true)) scheduleHeartbeat();
        });
        registrar.onRegistered(() -> publishing.run(() -> publish(new InstanceRegisteredEvent<>(this, own))));
    }

    private void scheduleHeartbeat() {
        threads.after(COALESCE_TIME, () -> publishing.run(this::publishHeartbeat));
    }

    private void publishHeartbeat() {
        if (isRunning && hasChanged.getAndSet(false)) publish(new HeartbeatEvent(this, version.incrementAndGet()));
    }

    private void publish(Object event) {
        try {
            if (!isDestroyed) publisher.publishEvent(event);
        } catch (RuntimeException e) {
            LOG.warn("A listener of {} has failed", event.getClass().getSimpleName(), e);
        }
    }

    @Override
    public void start() {
        isRunning = true;
        scheduleHeartbeat(); // for what has changed meanwhile
    }

    @Override
    public void stop() {
        isRunning = false;
    }

    @Override
    public boolean isRunning() {
        return isRunning;
    }

    @Override
    public void destroy() {
        isDestroyed = true;
    }
}
