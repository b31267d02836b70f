package dev.grapevine.spring;

import dev.grapevine.Service;
import dev.grapevine.ServiceRegistry;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.core.env.Environment;

/** Describes the application as a service. */
final class LocalService {
    /** The metadata key for HTTPS, as in Spring Cloud Consul. */
    static final String SECURE = "secure";

    /** The member tag, and the metadata key that Spring Cloud LoadBalancer reads. */
    static final String ZONE = "zone";

    private final String name;
    private final RegistrationProperties properties;
    private final Environment environment;

    /** @param name null for the application's name; empty for no registration */
    LocalService(@Nullable String name, RegistrationProperties properties, Environment environment) {
        this.name = name != null ? name : environment.getProperty("spring.application.name", "");
        this.properties = properties;
        this.environment = environment;
        try {
            if (!this.name.isEmpty())
                ServiceRegistry.validate(Service.named(this.name).metadata(metadata()));
        } catch (IllegalArgumentException e) {
            throw new InvalidPropertyException("grapevine.service, grapevine.registration.metadata", e);
        }
    }

    String name() {
        return name;
    }

    boolean isAutoRegistered() {
        return environment.getProperty("spring.cloud.service-registry.auto-registration.enabled", Boolean.class, true);
    }

    /** Returns the service; empty without a name, or while there is no port. */
    Optional<Service> service() {
        return name.isEmpty() || port() == 0
                ? Optional.empty()
                : Optional.of(
                        Service.named(name).address(address()).port(port()).metadata(metadata()));
    }

    /** Returns 0 until the web server has started. */
    int port() {
        return Objects.requireNonNullElse(properties.port(), serverPort());
    }

    /** Returns the port on which the web server listens, whatever clients are told; 0 without a server. */
    int serverPort() {
        return environment.getProperty("local.server.port", Integer.class, 0);
    }

    /** Returns an empty string for the node's address. */
    String address() {
        return Objects.requireNonNullElseGet(properties.address(), this::serverAddress);
    }

    /** Returns an empty string if the web server listens on all addresses. */
    String serverAddress() {
        String bound = environment.getProperty("server.address", "");
        return bound.matches("[0.:\\[\\]]*") ? "" : bound; // a wildcard, in any spelling
    }

    Map<String, String> metadata() {
        Map<String, String> metadata = new HashMap<>(properties.metadata());
        if (Objects.requireNonNullElseGet(properties.secure(), this::hasSsl)) metadata.put(SECURE, "true");
        String zone = environment.getProperty("spring.cloud.loadbalancer.zone");
        if (zone != null) metadata.putIfAbsent(ZONE, zone);
        return metadata;
    }

    boolean hasSsl() {
        boolean isConfigured = Stream.of("bundle", "key-store", "certificate")
                .anyMatch(key -> environment.containsProperty("server.ssl." + key));
        return environment.getProperty("server.ssl.enabled", Boolean.class, isConfigured);
    }
}
