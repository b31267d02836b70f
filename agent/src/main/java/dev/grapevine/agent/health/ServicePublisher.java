package dev.grapevine.agent.health;

import dev.grapevine.Grapevine;
import dev.grapevine.Service;
import dev.grapevine.Service.Check;
import dev.grapevine.Service.Health;
import dev.grapevine.ServiceRegistry;
import dev.grapevine.WriteResult;
import dev.grapevine.agent.http.HttpException;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps this node's part of the replicated registry equal to its services and checks. Thread-safe. */
final class ServicePublisher {
    private static final Logger LOG = LoggerFactory.getLogger(ServicePublisher.class);

    private final ServiceRegistry registry;
    private final String node;
    private final Map<String, Service> published = new HashMap<>(); // by id
    private @Nullable List<Check> nodeChecks;

    ServicePublisher(Grapevine node) {
        this.registry = node.services();
        this.node = node.name();
    }

    /**
     * Checks that a service can be published whatever becomes of its checks, so that no failure goes unreported.
     *
     * @throws HttpException 400 if it is too large
     */
    static void validateSize(Service service, Collection<CheckDefinition> checks) {
        Service largest = service.expiry(Duration.ofNanos(Long.MAX_VALUE));
        for (CheckDefinition check : checks) largest = largest.with(check.toCheck(Health.CRITICAL, ""));
        try {
            ServiceRegistry.validate(largest);
        } catch (IllegalArgumentException e) {
            throw new HttpException(400, String.valueOf(e.getMessage()));
        }
    }

    /** Drops the outputs if they make the service too large. */
    private static Service fit(Service service) {
        try {
            ServiceRegistry.validate(service);
            return service;
        } catch (IllegalArgumentException tooLarge) {
            Service smaller = service;
            for (Check check : service.checks())
                smaller = smaller.with(
                        new Check(check.id(), check.name(), check.health(), "", check.type(), check.notes()));
            return smaller;
        }
    }

    synchronized void publish(Service service) {
        if (service.equals(published.get(service.id()))) return;
        Service previous = published.put(service.id(), fit(service));
        if (previous != null && previous.health() != service.health())
            LOG.info("service {} is {}", service.id(), service.health());
        write(service.id());
    }

    synchronized void withdraw(String id) {
        if (published.remove(id) != null) write(id);
    }

    private void write(String id) {
        Service service = published.get(id);
        warnOnFailure(
                "service " + id,
                () -> service == null ? registry.deregister(id) : registry.registerUntilRestart(service));
    }

    synchronized void publishNodeChecks(List<Check> checks) {
        Service asService = Service.named(node);
        for (Check check : checks) asService = asService.with(check);
        List<Check> fitted = fit(asService).checks();
        if (fitted.equals(nodeChecks)) return;
        if (nodeChecks != null && Health.of(nodeChecks) != asService.health())
            LOG.info("node {} is {}", node, asService.health());
        nodeChecks = fitted;
        warnOnFailure("the node's checks", () -> registry.setNodeChecks(fitted));
    }

    private static void warnOnFailure(String subject, Supplier<CompletableFuture<WriteResult>> write) {
        Consumer<Throwable> warn = failure -> LOG.warn("cannot publish {}: {}", subject, failure.toString());
        try {
            write.get().whenComplete((result, failure) -> {
                if (failure != null) warn.accept(failure);
            });
        } catch (IllegalArgumentException tooLarge) {
            warn.accept(tooLarge);
        }
    }

    /** Corrects what the cluster still attributes to this node from a previous run, now and whenever it reappears. */
    void removeStale() {
        registry.onChange(name -> registry.find(name).stream()
                .filter(instance -> instance.node().name().equals(node))
                .forEach(instance -> reconcile(instance.service())));
        registry.onNodeChecks(member -> {
            if (member.equals(node)) reconcileNodeChecks();
        });
        registry.of(node).forEach(this::reconcile);
    }

    private synchronized void reconcile(Service listed) {
        if (!listed.equals(published.get(listed.id()))) write(listed.id());
    }

    private synchronized void reconcileNodeChecks() {
        List<Check> checks = nodeChecks;
        if (checks != null && !checks.equals(registry.nodeChecks(node)))
            warnOnFailure("the node's checks", () -> registry.setNodeChecks(checks));
    }
}
