package dev.grapevine;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;

/**
 * A service registration with the results of its health checks. Immutable.
 * <pre>{@code
 * node.services().register(Service.named("web").port(8080).tags("v2"));
 * }</pre>
 *
 * @param id unique on its node; defaults to the name
 * @param name the name that clients look up
 * @param address where it listens; empty for the node's address
 * @param port {@code 1..65535}, if it has one
 * @param tags free-form labels
 * @param metadata free-form key-value attributes
 * @param weight relative load balancing weight, {@code 1..65535}
 * @param warningWeight the weight while its health is {@code WARNING}, {@code 0..65535}
 * @param taggedAddresses where else it is reached, by a free-form label such as {@code wan}
 * @param checks its health checks; a service without checks is healthy
 * @param expiry how long it stays listed after its node fails, positive; empty for until the node is reaped
 */
public record Service(
        String id,
        String name,
        Optional<String> address,
        OptionalInt port,
        List<String> tags,
        Map<String, String> metadata,
        int weight,
        int warningWeight,
        Map<String, Endpoint> taggedAddresses,
        List<Check> checks,
        Optional<Duration> expiry) {
    /** The limit of {@link #urlEncoded}. */
    public static final int MAX_ENCODED_CHARS = 131_072;

    /** The status of a check. A service has the worst status of its checks. */
    public enum Health {
        /** Clients may use the service. */
        PASSING,
        /** The service is degraded. */
        WARNING,
        /** Clients must not use the service. */
        CRITICAL;

        /** Returns the worst status of the checks; {@code PASSING} if there are none. */
        public static Health of(List<Check> checks) {
            return checks.stream().map(Check::health).reduce(PASSING, Health::worse);
        }

        /** Returns the worse of two statuses. */
        public Health worse(Health other) {
            return compareTo(other) >= 0 ? this : other;
        }
    }

    /**
     * The latest result of a health check.
     *
     * @param id unique on its node
     * @param name display name
     * @param health the status
     * @param output short diagnostic text, such as an error message
     * @param type how it checks, such as {@code http} or {@code ttl}; may be empty
     * @param notes a description for people; may be empty
     */
    public record Check(String id, String name, Health health, String output, String type, String notes) {
        /** Creates a result without a type or notes. */
        public Check(String id, String name, Health health, String output) {
            this(id, name, health, output, "", "");
        }
    }

    /**
     * A further address of a service.
     *
     * @param address an IP address or a host name
     * @param port {@code 1..65535}, if it has one
     */
    public record Endpoint(String address, OptionalInt port) {
        /** @throws IllegalArgumentException if the port is outside its range */
        public Endpoint {
            Objects.requireNonNull(address, "address must not be null");
            port = checkPort("port", port);
        }

        /** Creates an endpoint with this port, or without one for 0. */
        public Endpoint(String address, int port) {
            this(address, OptionalInt.of(port));
        }
    }

    /**
     * Takes an empty address, port 0 and an expiry of zero as absent, as Consul does.
     *
     * @throws IllegalArgumentException if a value is outside its range
     */
    public Service {
        if (id.isEmpty() || name.isEmpty()) throw new IllegalArgumentException("service name and id must not be empty");
        address = address.filter(host -> !host.isEmpty());
        port = checkPort("service port", port);
        if (weight < 1 || weight > 0xFFFF)
            throw new IllegalArgumentException("service weight must be in 1..65535: " + weight);
        if (warningWeight < 0 || warningWeight > 0xFFFF)
            throw new IllegalArgumentException("service warning weight must be in 0..65535: " + warningWeight);
        if (expiry.isPresent() && expiry.get().isNegative())
            throw new IllegalArgumentException("service expiry must not be negative: " + expiry.get());
        expiry = expiry.filter(Duration::isPositive);
        tags = List.copyOf(tags);
        metadata = Map.copyOf(metadata);
        taggedAddresses = Map.copyOf(taggedAddresses);
        checks = List.copyOf(checks);
    }

    /** Returns a service without a port, tags, metadata or checks. */
    public static Service named(String name) {
        return new Service(
                name,
                name,
                Optional.empty(),
                OptionalInt.empty(),
                List.of(),
                Map.of(),
                1,
                1,
                Map.of(),
                List.of(),
                Optional.empty());
    }

    /** Returns a copy with this id, to register several instances of a service on one node. */
    public Service id(String id) {
        return new Service(
                id, name, address, port, tags, metadata, weight, warningWeight, taggedAddresses, checks, expiry);
    }

    /** Returns a copy with an address other than the node's; an empty string removes it. */
    public Service address(String address) {
        return new Service(
                id,
                name,
                Optional.of(address),
                port,
                tags,
                metadata,
                weight,
                warningWeight,
                taggedAddresses,
                checks,
                expiry);
    }

    /** Returns a copy with this port; 0 removes it. */
    public Service port(int port) {
        return new Service(
                id,
                name,
                address,
                OptionalInt.of(port),
                tags,
                metadata,
                weight,
                warningWeight,
                taggedAddresses,
                checks,
                expiry);
    }

    /** Returns a copy with these tags. */
    public Service tags(String... tags) {
        return new Service(
                id,
                name,
                address,
                port,
                List.of(tags),
                metadata,
                weight,
                warningWeight,
                taggedAddresses,
                checks,
                expiry);
    }

    /** Returns a copy with this metadata. */
    public Service metadata(Map<String, String> metadata) {
        return new Service(
                id, name, address, port, tags, metadata, weight, warningWeight, taggedAddresses, checks, expiry);
    }

    /** Returns a copy with this weight. */
    public Service weight(int weight) {
        return new Service(
                id, name, address, port, tags, metadata, weight, warningWeight, taggedAddresses, checks, expiry);
    }

    /** Returns a copy with this weight for the health {@code WARNING}; the default is 1. */
    public Service warningWeight(int warningWeight) {
        return new Service(
                id, name, address, port, tags, metadata, weight, warningWeight, taggedAddresses, checks, expiry);
    }

    /** Returns a copy with these further addresses. */
    public Service taggedAddresses(Map<String, Endpoint> taggedAddresses) {
        return new Service(
                id, name, address, port, tags, metadata, weight, warningWeight, taggedAddresses, checks, expiry);
    }

    /**
     * Returns a copy that stays listed only this long after its node fails, and reappears if the node returns. A member
     * that joins later lists the service until a peer has told it when the node failed. A member without live peers
     * never expires it. Zero removes the expiry.
     */
    public Service expiry(Duration expiry) {
        return new Service(
                id,
                name,
                address,
                port,
                tags,
                metadata,
                weight,
                warningWeight,
                taggedAddresses,
                checks,
                Optional.of(expiry));
    }

    /** Returns a copy with this check, replacing any check with the same id. */
    public Service with(Check check) {
        List<Check> updated = new ArrayList<>(checks);
        updated.removeIf(existing -> existing.id().equals(check.id()));
        updated.add(check);
        updated.sort(Comparator.comparing(Check::id));
        return new Service(
                id, name, address, port, tags, metadata, weight, warningWeight, taggedAddresses, updated, expiry);
    }

    /** Returns the worst status of all checks. */
    public Health health() {
        return Health.of(checks);
    }

    private static OptionalInt checkPort(String what, OptionalInt port) {
        int number = port.orElse(0);
        if (number < 0 || number > 0xFFFF) throw new IllegalArgumentException(what + " must be in 0..65535: " + number);
        return number == 0 ? OptionalInt.empty() : port;
    }

    /**
     * Returns the form in which members replicate all but the id, such as {@code web?port=8080&tag=v2&meta=zone:a}.
     * Later releases may add fields.
     *
     * @throws IllegalArgumentException if it exceeds {@link #MAX_ENCODED_CHARS}
     */
    public String urlEncoded() {
        StringBuilder text = new StringBuilder(encode(name)).append('?');
        address.ifPresent(host -> add(text, "address", host));
        port.ifPresent(number -> add(text, "port", String.valueOf(number)));
        if (weight != 1) add(text, "weight", String.valueOf(weight));
        expiry.ifPresent(time -> add(text, "expiry", time.toString()));
        for (String tag : tags) add(text, "tag", tag);
        new TreeMap<>(metadata).forEach((key, value) -> add(text, "meta", key, value));
        if (warningWeight != 1) add(text, "warning-weight", String.valueOf(warningWeight));
        new TreeMap<>(taggedAddresses)
                .forEach((tag, at) -> add(
                        text,
                        "tagged",
                        tag,
                        at.address(),
                        String.valueOf(at.port().orElse(0))));
        for (Check check : checks)
            add(
                    text,
                    "check",
                    check.id(),
                    check.name(),
                    check.health().name().toLowerCase(Locale.ROOT),
                    check.output(),
                    check.type(),
                    check.notes());
        if (text.length() > MAX_ENCODED_CHARS)
            throw new IllegalArgumentException("registration of service " + name + " is too large: " + text.length()
                    + " characters, the limit is " + MAX_ENCODED_CHARS);
        return text.toString();
    }

    private static void add(StringBuilder text, String field, String... values) {
        if (text.charAt(text.length() - 1) != '?') text.append('&');
        text.append(field).append('=');
        for (int i = 0; i < values.length; i++) text.append(i == 0 ? "" : ":").append(encode(values[i]));
    }

    private static String encode(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8);
    }
}
