package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import org.springframework.boot.health.contributor.AbstractHealthIndicator;
import org.springframework.boot.health.contributor.Health;

/** Reports DOWN if the node is closed or has a name conflict. The health of other members does not affect it. */
final class GrapevineHealthIndicator extends AbstractHealthIndicator {
    private final Grapevine node;

    GrapevineHealthIndicator(Grapevine node) {
        super("Grapevine health check failed");
        this.node = node;
    }

    @Override
    protected void doHealthCheck(Health.Builder health) {
        health.up().withDetail("name", node.name());
        if (node.isClosed()) {
            health.down().withDetail("error", "the node is closed");
            return;
        }
        health.withDetail("liveMembers", node.liveMembers());
        node.nameConflict().ifPresent(conflict -> health.down().withDetail("error", conflict));
    }
}
