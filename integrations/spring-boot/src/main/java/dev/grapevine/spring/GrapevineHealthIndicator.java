package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import dev.grapevine.NodeHealth;
import java.util.LinkedHashMap;
import java.util.Map;
import org.springframework.boot.health.contributor.AbstractHealthIndicator;
import org.springframework.boot.health.contributor.Health;

/**
 * Reports DOWN if the node is closed or has a name conflict. A degraded node is UP, with its reasons in the details:
 * restarting it would not fix the network.
 */
final class GrapevineHealthIndicator extends AbstractHealthIndicator {
    private final Grapevine node;

    GrapevineHealthIndicator(Grapevine node) {
        super("Grapevine health check failed");
        this.node = node;
    }

    @Override
    protected void doHealthCheck(Health.Builder health) {
        NodeHealth state = node.health();
        Map<String, String> reasons = new LinkedHashMap<>();
        for (NodeHealth.Reason reason : state.reasons())
            reasons.put(reason.kind().name(), reason.message());
        health.up()
                .withDetail("name", node.name())
                .withDetail("liveMembers", node.liveMembers())
                .withDetail("health", state.status().name())
                .withDetail("stalenessMillis", state.staleness().toMillis())
                .withDetail("reasons", reasons);
        if (state.status() == NodeHealth.Status.DOWN)
            health.down().withDetail("error", state.reasons().getFirst().message());
    }
}
