package dev.grapevine.agent.api;

import dev.grapevine.Grapevine;
import dev.grapevine.agent.http.Request;
import dev.grapevine.agent.http.Response;
import dev.grapevine.micrometer.GrapevineMetrics;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** {@code /v1/agent/metrics}: the node's metrics in Consul's JSON format, or in Prometheus's through Micrometer. */
final class MetricsEndpoint {
    private static final String PROMETHEUS_TEXT = "text/plain; version=0.0.4; charset=utf-8";

    private final Grapevine node;
    private @Nullable PrometheusMeterRegistry registry; // created on the first scrape; guarded by this

    MetricsEndpoint(Grapevine node) {
        this.node = node;
    }

    Response get(Request request) {
        if (request.query("format").equals("prometheus"))
            return new Response(
                    200,
                    PROMETHEUS_TEXT,
                    registry().scrape(PROMETHEUS_TEXT).getBytes(StandardCharsets.UTF_8),
                    Map.of());
        return Consul.json(new Consul.Metrics(node.metrics().entrySet().stream()
                .map(metric -> new Consul.Gauge("grapevine." + metric.getKey(), metric.getValue()))
                .toList()));
    }

    private synchronized PrometheusMeterRegistry registry() {
        if (registry == null) {
            registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
            new GrapevineMetrics(node).bindTo(registry);
        }
        return registry;
    }
}
