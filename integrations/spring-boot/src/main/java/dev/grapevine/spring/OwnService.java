package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import dev.grapevine.Service;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.context.ApplicationListener;
import org.springframework.core.env.Environment;

/**
 * Offers the application to the cluster as a service while it is ready. So others find it by {@code
 * node.services().healthy(name)} or, with an agent, by DNS.
 */
final class OwnService implements ApplicationListener<AvailabilityChangeEvent<ReadinessState>> {
    private final Grapevine node;
    private final String name;
    private final Environment environment;
    private volatile boolean ready;

    /** @param name of the service; empty for none */
    OwnService(Grapevine node, String name, Environment environment) {
        this.node = node;
        this.name = name;
        this.environment = environment;
        node.services().listen(changed -> withdrawUnlessReady());
        withdrawUnlessReady();
    }

    /** If the application crashed, the members still know its service, and mention it when it is back. */
    private void withdrawUnlessReady() {
        if (!ready
                && node.services().of(node.name()).stream()
                        .anyMatch(each -> each.id().equals(name)))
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
