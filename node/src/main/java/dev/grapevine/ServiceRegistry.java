package dev.grapevine;

import dev.grapevine.Service.Check;
import dev.grapevine.Service.Health;
import dev.grapevine.membership.Member;
import dev.grapevine.state.Namespaces;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * The service registry. Each node registers its own services, which are replicated to all members; lookups are local.
 * After a restart with a data directory, a node's previous services stay registered for one minute and are then removed
 * unless it has registered them again. After a crash without one, they stay until it writes node state, and at most
 * for ten seconds after the restart, so that clients see no gap. To prefer a gap, use {@link #registerUntilRestart}.
 * <pre>{@code
 * node.services().register(Service.named("web").port(8080));
 * List<Instance> web = other.services().healthy("web");
 * }</pre>
 */
public interface ServiceRegistry {
    /**
     * A service instance.
     *
     * @param node the member that hosts it
     * @param service its registration
     * @param nodeChecks the {@linkplain #setNodeChecks checks of its node}
     */
    record Instance(Member node, Service service, List<Check> nodeChecks) {
        /** Returns the worst status of the service's and the node's checks, or critical if the node has failed. */
        public Health health() {
            return node.isLive() ? service.health().worse(Health.of(nodeChecks)) : Health.CRITICAL;
        }

        /** Returns the address for clients: the service's own if it has one, otherwise the node's. */
        public String address() {
            return service.address().orElseGet(() -> node.address().host());
        }
    }

    /**
     * Registers a service on this node, replacing any service with the same id.
     *
     * @return completes when the write is applied locally
     * @throws IllegalArgumentException if the registration is too large; see {@link #validate}
     */
    CompletableFuture<WriteResult> register(Service service);

    /**
     * Like {@link #register}, for a service whose health only this process can vouch for: once the node has restarted,
     * members see the service as critical until it is registered again.
     */
    CompletableFuture<WriteResult> registerUntilRestart(Service service);

    /**
     * Checks that a service can be registered.
     *
     * @throws IllegalArgumentException if its id exceeds 247 bytes, or its URL-encoded form 131,072 characters
     */
    static void validate(Service service) {
        if ((Namespaces.SERVICE_PREFIX + service.id()).getBytes(StandardCharsets.UTF_8).length > 255)
            throw new IllegalArgumentException("service id must not exceed 247 bytes: " + service.id());
        service.urlEncoded();
    }

    /** Deregisters a service of this node. */
    CompletableFuture<WriteResult> deregister(String id);

    /**
     * Replaces the checks of this node as a whole, such as free disk space or maintenance mode. They count towards the
     * health of all its instances.
     *
     * @return completes when the write is applied locally
     * @throws IllegalArgumentException if the checks are too large
     */
    CompletableFuture<WriteResult> setNodeChecks(List<Check> checks);

    /** Returns the {@linkplain #setNodeChecks checks of a member}, sorted by id. */
    List<Check> nodeChecks(String member);

    /** Adds a listener that receives a member's name when its {@link #nodeChecks} change. */
    Subscription onNodeChecks(Consumer<? super String> listener);

    /** Returns all instances of a service, including unhealthy ones, sorted by node and id. Names are case-insensitive, as in DNS. */
    List<Instance> find(String name);

    /** Returns the instances of a service whose checks all pass and whose node is live. */
    default List<Instance> healthy(String name) {
        return find(name).stream()
                .filter(instance -> instance.health() == Health.PASSING)
                .toList();
    }

    /** Returns the services of a member. */
    List<Service> of(String member);

    /** Returns the names of all services in ascending order, in each spelling that an instance uses. */
    Set<String> names();

    /**
     * Adds a listener that receives a service's name whenever one of its instances is registered, deregistered or
     * changes health, or the instance's node changes status. If it falls behind, it gets each name once.
     */
    Subscription onChange(Consumer<? super String> listener);
}
