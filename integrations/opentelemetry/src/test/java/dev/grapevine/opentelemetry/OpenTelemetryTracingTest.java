package dev.grapevine.opentelemetry;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.tracing.Operation;
import dev.grapevine.tracing.Tracing;
import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.propagation.ContextPropagators;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** With OpenTelemetry's API alone. {@code TracingTest} in system-tests uses the SDK and a cluster. */
class OpenTelemetryTracingTest {
    private static final Map<String, String> HEADERS =
            Map.of("traceparent", "00-0123456789abcdef0123456789abcdef-0123456789abcdef-01");

    private final Tracing tracing = new OpenTelemetryTracing(
            OpenTelemetry.propagating(ContextPropagators.create(W3CTraceContextPropagator.getInstance())));

    private Map<String, String> headersOfAPublish() {
        return tracing.start(new Operation(Operation.Kind.TOPIC_PUBLISH, "quotes", Map.of(), Map.of()))
                .headers();
    }

    @Test
    void whatAHandlerSendsContinuesTheTraceOfItsRequest() {
        Tracing.Scope handler = tracing.start(new Operation(Operation.Kind.RPC_SERVER, "price", Map.of(), HEADERS))
                .activate();
        try (handler) {
            assertThat(headersOfAPublish()).isEqualTo(HEADERS);
        }
        assertThat(headersOfAPublish()).isEmpty();
    }
}
