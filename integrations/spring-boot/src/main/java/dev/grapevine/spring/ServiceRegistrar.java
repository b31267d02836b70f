package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import dev.grapevine.Service;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.context.ApplicationListener;
import org.springframework.core.env.Environment;

/**
 * Registers the application as a service while it is ready, so that others can find it with {@code
 * node.services().healthy(name)} or through an agent's DNS.
 */
final class ServiceRegistrar implements ApplicationListener<AvailabilityChangeEvent<ReadinessState>> {
    private final Grapevine node;
    private final String name;
    private final Environment environment;
    private volatile boolean ready;

    /** @param name the service name; empty to disable registration */
    ServiceRegistrar(Grapevine node, String name, Environment environment) {
        this.node = node;
        this.name = name;
        this.environment = environment;
        node.services().listen(changed -> deregisterUnlessReady());
        deregisterUnlessReady();
    }

    /** After a crash, the old registration may come back from disk or from peers before the application is ready. */
    private void deregisterUnlessReady() {
        if (!ready
                && node.services().of(node.name()).stream()
                        .anyMatch(service -> service.id().equals(name)))
            node.services().deregister(name);
    }

    @Override
    public void onApplicationEvent(AvailabilityChangeEvent<ReadinessState> change) {
        Integer port = environment.getProperty("local.server.port", Integer.class); // set by the web server
        if (name.isEmpty() || port == null || node.isClosed()) return;
        ready = change.getState() == ReadinessState.ACCEPTING_TRAFFIC;
        if (ready) node.services().register(Service.named(name).port(port));
        else node.services().deregister(name);
    }
}
