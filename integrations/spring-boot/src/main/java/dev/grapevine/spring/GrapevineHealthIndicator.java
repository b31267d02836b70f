package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import org.springframework.boot.health.contributor.AbstractHealthIndicator;
import org.springframework.boot.health.contributor.Health;

/** Shows the {@link HealthReport} on Spring Boot 4. */
final class GrapevineHealthIndicator extends AbstractHealthIndicator {
    private final Grapevine node;

    GrapevineHealthIndicator(Grapevine node) {
        super("Grapevine health check failed");
        this.node = node;
    }

    @Override
    protected void doHealthCheck(Health.Builder health) {
        HealthReport report = HealthReport.of(node);
        health.status(report.status()).withDetails(report.details());
    }
}
