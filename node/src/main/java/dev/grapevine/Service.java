package dev.grapevine;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A service that a node offers, with the state of its health checks.
 *
 * <pre>{@code
 * node.services().register(Service.named("web").port(8080).tags("v2"));
 * }</pre>
 *
 * @param id unique on its node, by default the name
 * @param name under which others look for the service
 * @param address where it listens; empty for the node's own address
 * @param port {@code 0..65535}; 0 if it has none
 * @param tags words that describe it
 * @param metadata further attributes, by name
 * @param weight how many clients it takes beside the others, {@code 1..65535}
 * @param checks its health checks; without any it counts as healthy
 * @param expiry how long the others list it after its node has failed; zero for as long as they remember the node
 */
public record Service(
        String id,
        String name,
        String address,
        int port,
        List<String> tags,
        Map<String, String> metadata,
        int weight,
        List<Check> checks,
        Duration expiry) {
    /** The state of a check, or of all that belong together: the worst counts. */
    public enum Health {
        /** Clients may use the service. */
        PASSING,
        /** The service works, but needs a look. */
        WARNING,
        /** Clients must not use the service. */
        CRITICAL;

        Health worse(Health other) {
            return compareTo(other) >= 0 ? this : other;
        }
    }

    /**
     * The last result of a health check.
     *
     * @param id unique on its node
     * @param name for people
     * @param health the result
     * @param output a short remark, such as an error
     */
    public record Check(String id, String name, Health health, String output) {}

    /** @throws IllegalArgumentException if a value is outside its range */
    public Service {
        if (id.isEmpty() || name.isEmpty()) throw new IllegalArgumentException("a service needs a name");
        if (port < 0 || port > 0xFFFF) throw new IllegalArgumentException("a service cannot have the port " + port);
        if (weight < 1 || weight > 0xFFFF)
            throw new IllegalArgumentException("the weight " + weight + " is not in 1..65535");
        if (expiry.isNegative()) throw new IllegalArgumentException("the expiry " + expiry + " is negative");
        tags = List.copyOf(tags);
        metadata = Map.copyOf(metadata);
        checks = List.copyOf(checks);
    }

    /** A service without a port, tags, metadata and checks. */
    public static Service named(String name) {
        return new Service(name, name, "", 0, List.of(), Map.of(), 1, List.of(), Duration.ZERO);
    }

    /** The same with another id, for several services of one name on one node. */
    public Service id(String id) {
        return new Service(id, name, address, port, tags, metadata, weight, checks, expiry);
    }

    /** The same at another address than the node's. */
    public Service address(String address) {
        return new Service(id, name, address, port, tags, metadata, weight, checks, expiry);
    }

    /** The same with a port. */
    public Service port(int port) {
        return new Service(id, name, address, port, tags, metadata, weight, checks, expiry);
    }

    /** The same with these tags. */
    public Service tags(String... tags) {
        return new Service(id, name, address, port, List.of(tags), metadata, weight, checks, expiry);
    }

    /** The same with this metadata. */
    public Service metadata(Map<String, String> metadata) {
        return new Service(id, name, address, port, tags, metadata, weight, checks, expiry);
    }

    /** The same with another weight. */
    public Service weight(int weight) {
        return new Service(id, name, address, port, tags, metadata, weight, checks, expiry);
    }

    /**
     * The same, but listed for only this time after its node has failed. It comes back if the node returns. A member that
     * starts later asks the others when the node failed, and lists the service until one has answered. A member that is
     * alone keeps it.
     */
    public Service expiry(Duration expiry) {
        return new Service(id, name, address, port, tags, metadata, weight, checks, expiry);
    }

    /** The same with a check, which replaces one with the same id. */
    public Service with(Check check) {
        List<Check> all = new ArrayList<>(checks);
        all.removeIf(each -> each.id().equals(check.id()));
        all.add(check);
        all.sort(Comparator.comparing(Check::id));
        return new Service(id, name, address, port, tags, metadata, weight, all, expiry);
    }

    /** The worst result of all checks. */
    public Health health() {
        return checks.stream().map(Check::health).reduce(Health.PASSING, Health::worse);
    }

    /** The metadata in the order of their names. */
    Map<String, String> sortedMetadata() {
        return new TreeMap<>(metadata);
    }
}
