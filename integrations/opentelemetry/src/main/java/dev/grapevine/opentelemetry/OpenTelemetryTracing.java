package dev.grapevine.opentelemetry;

import dev.grapevine.tracing.Operation;
import dev.grapevine.tracing.Tracing;
import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.api.trace.SpanBuilder;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.context.Context;
import io.opentelemetry.context.propagation.TextMapGetter;
import io.opentelemetry.context.propagation.TextMapPropagator;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Reports a node's requests, messages and jobs as OpenTelemetry spans.
 *
 * <pre>{@code
 * Grapevine node = Grapevine.builder("shop-1").tracing(new OpenTelemetryTracing(openTelemetry)).start();
 * }</pre>
 */
public final class OpenTelemetryTracing implements Tracing {
    private static final HeaderGetter GETTER = new HeaderGetter();

    private final Tracer tracer;
    private final TextMapPropagator propagator;

    /** @param openTelemetry must have propagators, or traces end at this node */
    public OpenTelemetryTracing(OpenTelemetry openTelemetry) {
        Objects.requireNonNull(openTelemetry, "openTelemetry must not be null");
        tracer = openTelemetry.getTracer("dev.grapevine");
        propagator = openTelemetry.getPropagators().getTextMapPropagator();
    }

    @Override
    public Span start(Operation operation) {
        boolean isOutgoing = operation.kind().isOutgoing();
        Context parent =
                isOutgoing ? Context.current() : propagator.extract(Context.root(), operation.headers(), GETTER);
        SpanBuilder builder =
                tracer.spanBuilder(operation.spanName()).setParent(parent).setSpanKind(kindOf(operation));
        operation.attributes().forEach(builder::setAttribute);
        Context own = parent.with(builder.startSpan());
        return new Started(own, isOutgoing ? parent : own, propagator);
    }

    @Override
    @SuppressWarnings("MustBeClosedChecker") // the node closes it
    public @Nullable Snapshot capture() {
        Context current = Context.current();
        return current.equals(Context.root()) ? null : () -> current.makeCurrent()::close;
    }

    private static SpanKind kindOf(Operation operation) {
        return switch (operation.kind()) {
            case RPC_CLIENT -> SpanKind.CLIENT;
            case RPC_SERVER -> SpanKind.SERVER;
            case TOPIC_PUBLISH, JOB_TRIGGER -> SpanKind.PRODUCER;
            case TOPIC_PROCESS, JOB_RUN -> SpanKind.CONSUMER;
        };
    }

    /** @param active the context in which the application's code runs */
    private record Started(Context own, Context active, TextMapPropagator propagator) implements Span {
        @Override
        public Map<String, String> headers() {
            Map<String, String> headers = new HashMap<>();
            propagator.inject(own, headers, (carrier, name, value) -> headers.put(name, value));
            return headers;
        }

        @Override
        @SuppressWarnings("MustBeClosedChecker") // the node closes it
        public Scope activate() {
            return active.makeCurrent()::close;
        }

        @Override
        public void end(@Nullable Throwable error) {
            var span = io.opentelemetry.api.trace.Span.fromContext(own);
            if (error != null)
                span.recordException(error)
                        .setAttribute("error.type", error.getClass().getName())
                        .setStatus(StatusCode.ERROR, Objects.requireNonNullElse(error.getMessage(), ""));
            span.end();
        }
    }

    private static final class HeaderGetter implements TextMapGetter<Map<String, String>> {
        @Override
        @SuppressWarnings("deprecation") // older versions of the API need it
        public Iterable<String> keys(Map<String, String> headers) {
            return headers.keySet();
        }

        @Override
        public @Nullable String get(@Nullable Map<String, String> headers, String name) {
            return headers == null ? null : headers.get(name);
        }
    }
}
