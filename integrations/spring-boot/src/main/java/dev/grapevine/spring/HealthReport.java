package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import dev.grapevine.NodeHealth;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;

/**
 * What the health indicator shows. The node is down if it has stopped or has a name conflict. A degraded node is up, with
 * its reasons in the details: restarting it would not fix the network.
 *
 * @param status {@code UP} or {@code DOWN}
 */
record HealthReport(String status, Map<String, Object> details) {
    static HealthReport of(Grapevine node) {
        NodeHealth state = node.health();
        Map<String, Map<String, Object>> reasons = new LinkedHashMap<>();
        for (NodeHealth.Reason reason : state.reasons())
            reasons.put(
                    reason.kind().name(),
                    new TreeMap<>(Map.of(
                            "feature",
                            reason.feature().name(),
                            "affected",
                            reason.affected(),
                            "since",
                            reason.since().toString(),
                            "message",
                            reason.message(),
                            "command",
                            reason.command())));
        Map<String, Object> details = new LinkedHashMap<>();
        details.put("name", node.name());
        details.put("liveMembers", node.liveMembers());
        details.put("health", state.status().name());
        details.put("ready", state.isReady());
        details.put("stalenessMillis", state.staleness().toMillis());
        details.put("reasons", reasons);
        if (state.status() != NodeHealth.Status.DOWN) return new HealthReport("UP", details);
        details.put("error", state.reasons().getFirst().message());
        return new HealthReport("DOWN", details);
    }
}
