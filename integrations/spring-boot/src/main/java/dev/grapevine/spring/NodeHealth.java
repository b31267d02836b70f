package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import org.springframework.boot.health.contributor.AbstractHealthIndicator;
import org.springframework.boot.health.contributor.Health;

/** Down if the node is closed or kept out of the cluster. It does not depend on the health of other members. */
final class NodeHealth extends AbstractHealthIndicator {
    private final Grapevine node;

    NodeHealth(Grapevine node) {
        super("The state of the node cannot be read");
        this.node = node;
    }

    @Override
    protected void doHealthCheck(Health.Builder health) {
        health.up().withDetail("name", node.name());
        if (node.isClosed()) {
            health.down().withDetail("problem", "the node is closed");
            return;
        }
        health.withDetail("liveMembers", node.liveMembers());
        node.nameConflict().ifPresent(problem -> health.down().withDetail("problem", problem));
    }
}
