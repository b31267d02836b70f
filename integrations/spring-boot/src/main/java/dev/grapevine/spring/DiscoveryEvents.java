package dev.grapevine.spring;

import java.util.concurrent.atomic.AtomicLong;
import org.springframework.cloud.client.discovery.event.HeartbeatEvent;
import org.springframework.cloud.client.discovery.event.InstanceRegisteredEvent;
import org.springframework.cloud.client.serviceregistry.AutoServiceRegistration;
import org.springframework.cloud.client.serviceregistry.Registration;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.SmartLifecycle;

/**
 * Publishes Spring Cloud's events while the application runs. Gateway rebuilds its routes on a {@link HeartbeatEvent},
 * which here follows each change and no timer.
 */
final class DiscoveryEvents implements AutoServiceRegistration, SmartLifecycle {
    private final ApplicationEventPublisher publisher;
    private final AtomicLong version = new AtomicLong();
    private volatile boolean isRunning;

    DiscoveryEvents(
            ServiceCatalog catalog, ServiceRegistrar registrar, Registration own, ApplicationEventPublisher publisher) {
        this.publisher = publisher;
        catalog.onChange(this::publishChange);
        registrar.onRegistered(() -> publisher.publishEvent(new InstanceRegisteredEvent<>(this, own)));
    }

    private void publishChange() {
        if (isRunning) publisher.publishEvent(new HeartbeatEvent(this, version.incrementAndGet()));
    }

    @Override
    public void start() {
        isRunning = true;
    }

    @Override
    public void stop() {
        isRunning = false;
    }

    @Override
    public boolean isRunning() {
        return isRunning;
    }
}
