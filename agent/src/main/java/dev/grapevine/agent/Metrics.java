package dev.grapevine.agent;

import static dev.grapevine.agent.http.Json.object;

import dev.grapevine.Grapevine;
import dev.grapevine.agent.http.ApiServer;
import dev.grapevine.agent.http.Request;
import dev.grapevine.agent.http.Response;
import dev.grapevine.micrometer.GrapevineMetrics;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The metrics of this agent: its counters as Consul prints them, or what Micrometer makes of them for Prometheus. */
final class Metrics implements ApiServer.Part {
    private static final String TEXT = "text/plain; version=0.0.4; charset=utf-8";

    private final Grapevine node;
    private @Nullable PrometheusMeterRegistry registry; // made for the first who asks; guarded by this

    Metrics(Grapevine node) {
        this.node = node;
    }

    @Override
    public @Nullable Response answer(Request request) {
        if (!request.path.equals(List.of("v1", "agent", "metrics"))) return null;
        if ("prometheus".equals(request.query("format")))
            return new Response(200, TEXT, registry().scrape(TEXT).getBytes(StandardCharsets.UTF_8), Map.of());
        return Response.json(object(
                "Gauges",
                node.metrics().entrySet().stream()
                        .map(each -> object("Name", "grapevine." + each.getKey(), "Value", each.getValue()))
                        .toList()));
    }

    private synchronized PrometheusMeterRegistry registry() {
        if (registry == null) {
            PrometheusMeterRegistry made = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
            new GrapevineMetrics(node).bindTo(made);
            registry = made;
        }
        return registry;
    }
}
