package dev.grapevine.spring;

import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The {@code grapevine.registration.*} configuration properties: how the application is registered as a service.
 *
 * @param address host that clients connect to. Defaults to server.address, or else the node's advertised address
 * @param port port that clients connect to. Defaults to that of the web server
 * @param secure whether clients use HTTPS. Defaults to whether server.ssl is configured
 * @param metadata metadata of this service instance; Spring Cloud LoadBalancer reads zone, weight and hint
 * @param healthCheckInterval how often the application reads its readiness health group and asks its own web server, and is
 *     unhealthy for clients while the one is down or out of service, or the other does not answer; 0 turns this off
 * @param healthCheckTimeout how long each of the two may take to answer before it counts as down
 * @param deregistrationDelay how long the web server keeps accepting requests at shutdown after all nodes have
 *     the deregistration
 */
@ConfigurationProperties("grapevine.registration")
public record RegistrationProperties(
        @Nullable String address,
        @Nullable Integer port,
        @Nullable Boolean secure,
        @DefaultValue Map<String, String> metadata,
        @DefaultValue("5s") Duration healthCheckInterval,
        @DefaultValue("5s") Duration healthCheckTimeout,
        @DefaultValue("1s") Duration deregistrationDelay) {
    /** @throws IllegalArgumentException if a value is outside its range */
    public RegistrationProperties {
        if (address != null && address.isBlank()) throw invalid("address", "must not be blank");
        if (port != null && (port < 1 || port > 0xFFFF)) throw invalid("port", "must be in 1..65535: " + port);
        if (healthCheckInterval.isNegative()) throw invalid("health-check-interval", "must not be negative");
        if (!healthCheckTimeout.isPositive()) throw invalid("health-check-timeout", "must be positive");
        if (deregistrationDelay.isNegative()) throw invalid("deregistration-delay", "must not be negative");
    }

    private static InvalidPropertyException invalid(String property, String reason) {
        return new InvalidPropertyException("grapevine.registration." + property, reason);
    }
}
