package dev.grapevine.micrometer;

import dev.grapevine.tracing.Operation;
import dev.grapevine.tracing.Tracing;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.transport.Kind;
import io.micrometer.observation.transport.ReceiverContext;
import io.micrometer.observation.transport.SenderContext;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Reports a node's requests, messages and jobs as observations, which Micrometer Tracing turns into spans.
 *
 * <pre>{@code
 * Grapevine node = Grapevine.builder("shop-1").tracing(new ObservationTracing(registry)).start();
 * }</pre>
 *
 * <p>An observation is named after its {@link Operation.Kind}, such as {@code grapevine.span.rpc.client}, and its context has the
 * operation under the key {@code Operation.class}. All key values have high cardinality, since the number of topics is unbounded.
 */
public final class ObservationTracing implements Tracing {
    private final ObservationRegistry registry;

    /** Reports to this registry. */
    public ObservationTracing(ObservationRegistry registry) {
        this.registry = Objects.requireNonNull(registry, "registry must not be null");
    }

    @Override
    public Span start(Operation operation) {
        Map<String, String> headers = new HashMap<>();
        Observation caller = registry.getCurrentObservation();
        Observation observation = Observation.createNotStarted(
                        nameOf(operation.kind()),
                        () -> contextOf(operation, headers).put(Operation.class, operation),
                        registry)
                .contextualName(operation.spanName());
        operation.attributes().forEach(observation::highCardinalityKeyValue);
        return operation.kind().isOutgoing()
                ? new Observed(observation.start(), caller, headers)
                : new Observed(observation.parentObservation(null).start(), observation, headers);
    }

    @Override
    public @Nullable Snapshot capture() {
        Observation current = registry.getCurrentObservation();
        return current == null ? null : () -> current.openScope()::close;
    }

    private static String nameOf(Operation.Kind kind) {
        return "grapevine.span." + kind.name().toLowerCase(Locale.ROOT).replace('_', '.');
    }

    private static Observation.Context contextOf(Operation operation, Map<String, String> outgoing) {
        return switch (operation.kind()) {
            case RPC_CLIENT -> sender(Kind.CLIENT, outgoing);
            case RPC_SERVER -> receiver(Kind.SERVER, operation.headers());
            case TOPIC_PUBLISH, JOB_TRIGGER -> sender(Kind.PRODUCER, outgoing);
            case TOPIC_PROCESS, JOB_RUN -> receiver(Kind.CONSUMER, operation.headers());
        };
    }

    private static Observation.Context sender(Kind kind, Map<String, String> headers) {
        SenderContext<Map<String, String>> context =
                new SenderContext<>((carrier, name, value) -> headers.put(name, value), kind);
        context.setCarrier(headers);
        return context;
    }

    private static Observation.Context receiver(Kind kind, Map<String, String> headers) {
        ReceiverContext<Map<String, String>> context = new ReceiverContext<>(Map::get, kind);
        context.setCarrier(headers);
        return context;
    }

    /** @param active the observation in which the application's code runs */
    private record Observed(
            Observation observation, @Nullable Observation active, Map<String, String> headers) implements Span {
        @Override
        public Scope activate() {
            return active == null ? () -> {} : active.openScope()::close;
        }

        @Override
        public void end(@Nullable Throwable error) {
            if (error != null) observation.error(error);
            observation.stop();
        }
    }
}
