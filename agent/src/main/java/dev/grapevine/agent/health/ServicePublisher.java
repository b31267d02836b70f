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
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedSet;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** Keeps this node's part of the replicated registry equal to its services and checks. Thread-safe. */
final class ServicePublisher {
    private static final Logger LOG = LoggerFactory.getLogger(ServicePublisher.class);

    private final ServiceRegistry registry;
    private final String node;
    private final Map<String, Service> published = new HashMap<>(); // by id
    private final SequencedSet<String> rejected = new LinkedHashSet<>(); // ids, the oldest first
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

    synchronized void publishNodeChecks(List<Check> checks) {
        Service asService = Service.named(node);
        for (Check check : checks) asService = asService.with(check);
        List<Check> fitted = fit(asService).checks();
        if (fitted.equals(nodeChecks)) return;
        if (nodeChecks != null && Health.of(nodeChecks) != asService.health())
            LOG.info("node {} is {}", node, asService.health());
        nodeChecks = fitted;
        write(Inventory.NODE);
    }

    /** Repeats one rejected write, since a status may never change again. It takes them in turn. */
    synchronized void retry() {
        if (!rejected.isEmpty()) write(rejected.removeFirst(), Level.DEBUG);
    }

    private void write(String id) {
        write(id, Level.WARN);
    }

    /** Writes a service, or the checks of the {@link Inventory#NODE}. */
    private void write(String id, Level ofFailure) {
        Service service = published.get(id);
        try {
            CompletableFuture<WriteResult> write = id.equals(Inventory.NODE)
                    ? registry.setNodeChecks(Objects.requireNonNull(nodeChecks))
                    : service == null ? registry.deregister(id) : registry.registerUntilRestart(service);
            write.whenComplete((result, failure) -> {
                if (failure != null) onRejected(id, failure, ofFailure);
            });
        } catch (IllegalArgumentException tooLarge) {
            onRejected(id, tooLarge, ofFailure);
        }
    }

    private synchronized void onRejected(String id, Throwable failure, Level level) {
        rejected.add(id);
        String subject = id.equals(Inventory.NODE) ? "the node's checks" : "service " + id;
        LOG.atLevel(level).log("cannot publish {}: {}", subject, failure.toString());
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
        if (nodeChecks != null && !nodeChecks.equals(registry.nodeChecks(node))) write(Inventory.NODE);
    }
}
