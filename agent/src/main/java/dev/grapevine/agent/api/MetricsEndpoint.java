package dev.grapevine.agent.api;

import dev.grapevine.Grapevine;
import dev.grapevine.agent.http.Request;
import dev.grapevine.agent.http.Response;
import dev.grapevine.micrometer.GrapevineMetrics;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** {@code /v1/agent/metrics}: the node's metrics in Consul's JSON format, or in Prometheus's through Micrometer. */
final class MetricsEndpoint {
    private static final String PROMETHEUS_TEXT = "text/plain; version=0.0.4; charset=utf-8";
    private static final DateTimeFormatter GO_TIME = DateTimeFormatter.ofPattern(
                    "uuuu-MM-dd HH:mm:ss '+0000 UTC'", Locale.ROOT)
            .withZone(ZoneOffset.UTC);

    private record Gauge(String name, long value, Map<String, String> labels) {}

    /** Consul's counters are sums over ten seconds. The node's are totals, and so are listed as gauges. */
    private record Metrics(
            String timestamp, List<Gauge> gauges, List<Object> points, List<Object> counters, List<Object> samples) {}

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
        List<Gauge> gauges = node.metrics().entrySet().stream()
                .map(metric -> new Gauge("grapevine." + metric.getKey(), metric.getValue(), Map.of()))
                .toList();
        return Consul.json(new Metrics(GO_TIME.format(Instant.now()), gauges, List.of(), List.of(), List.of()));
    }

    private synchronized PrometheusMeterRegistry registry() {
        if (registry == null) {
            registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
            new GrapevineMetrics(node).bindTo(registry);
        }
        return registry;
    }
}
