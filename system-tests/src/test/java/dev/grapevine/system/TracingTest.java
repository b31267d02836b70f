package dev.grapevine.system;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.RingOptions;
import dev.grapevine.RpcException;
import dev.grapevine.RpcMethod;
import dev.grapevine.Topic;
import dev.grapevine.WriteResult;
import dev.grapevine.coordination.Coordination;
import dev.grapevine.coordination.JobOptions;
import dev.grapevine.coordination.Jobs;
import dev.grapevine.coordination.Lease;
import dev.grapevine.coordination.RateLimit;
import dev.grapevine.coordination.RateLimiter;
import dev.grapevine.coordination.Schedule;
import dev.grapevine.micrometer.ObservationTracing;
import dev.grapevine.opentelemetry.OpenTelemetryTracing;
import dev.grapevine.testkit.SimulatedCluster;
import dev.grapevine.tracing.Operation;
import dev.grapevine.tracing.Tracing;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler.FirstMatchingCompositeObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.tracing.handler.DefaultTracingObservationHandler;
import io.micrometer.tracing.handler.PropagatingReceiverTracingObservationHandler;
import io.micrometer.tracing.handler.PropagatingSenderTracingObservationHandler;
import io.micrometer.tracing.otel.bridge.OtelCurrentTraceContext;
import io.micrometer.tracing.otel.bridge.OtelPropagator;
import io.micrometer.tracing.otel.bridge.OtelTracer;
import io.opentelemetry.api.baggage.Baggage;
import io.opentelemetry.api.baggage.propagation.W3CBaggagePropagator;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.SpanKind;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.Tracer;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.Context;
import io.opentelemetry.context.propagation.ContextPropagators;
import io.opentelemetry.context.propagation.TextMapPropagator;
import io.opentelemetry.sdk.OpenTelemetrySdk;
import io.opentelemetry.sdk.testing.exporter.InMemorySpanExporter;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.export.SimpleSpanProcessor;
import java.io.IOException;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/** Both adapters give the same traces, with the real OpenTelemetry SDK and Micrometer Tracing in a simulated cluster. */
@ParameterizedClass
@EnumSource(TracingTest.Library.class)
class TracingTest {
    enum Library {
        OPEN_TELEMETRY,
        MICROMETER
    }

    private final InMemorySpanExporter exporter = InMemorySpanExporter.create();
    private final OpenTelemetrySdk sdk = OpenTelemetrySdk.builder()
            .setTracerProvider(SdkTracerProvider.builder()
                    .addSpanProcessor(SimpleSpanProcessor.create(exporter))
                    .build())
            .setPropagators(ContextPropagators.create(TextMapPropagator.composite(
                    W3CTraceContextPropagator.getInstance(), W3CBaggagePropagator.getInstance())))
            .build();
    private final Tracer tracer = sdk.getTracer("test");
    private final ObservationRegistry registry = ObservationRegistry.create();
    private final SimulatedCluster cluster = SimulatedCluster.of(3, 1);
    private final Library library;

    TracingTest(Library library) {
        this.library = library;
    }

    @BeforeEach
    void start() {
        OtelTracer bridge = new OtelTracer(tracer, new OtelCurrentTraceContext(), event -> {});
        OtelPropagator propagator = new OtelPropagator(sdk.getPropagators(), tracer);
        registry.observationConfig()
                .observationHandler(new FirstMatchingCompositeObservationHandler(
                        new PropagatingSenderTracingObservationHandler<>(bridge, propagator),
                        new PropagatingReceiverTracingObservationHandler<>(bridge, propagator),
                        new DefaultTracingObservationHandler(bridge)));
        Tracing tracing =
                library == Library.MICROMETER ? new ObservationTracing(registry) : new OpenTelemetryTracing(sdk);
        cluster.settings(index -> Grapevine.builder("node-" + index).tracing(tracing));
        cluster.awaitJoined();
    }

    @AfterEach
    void stop() {
        cluster.close();
        sdk.close();
    }

    @Test
    void aTraceContinuesInHandlersListenersAndDependentStages() {
        price(1).onRequest(request -> topic(1, "quotes").publish("").thenRun(() -> request.respond("3")));
        topic(2, "quotes").onMessage(message -> inSpan("audit", () -> {}));
        inSpan(
                "checkout",
                () -> price(0).request("node-1", "")
                        .thenRun(() -> topic(0, "orders").publish("")));

        assertThat(paths())
                .containsExactlyInAnyOrder(
                        "checkout > price > price > publish quotes > process quotes > audit",
                        "checkout > publish orders");
        assertThat(attributes(SpanKind.SERVER))
                .containsExactlyInAnyOrder(
                        "rpc.system.name=grapevine",
                        "rpc.method=price",
                        "grapevine.member=node-1",
                        "grapevine.peer=node-0");
        assertThat(attributes(SpanKind.CONSUMER))
                .contains("messaging.destination.name=quotes", "grapevine.peer=node-1");
    }

    @Test
    void theAsynchronousStagesOfEveryKindOfFutureContinueTheTrace() {
        for (int node = 0; node < 3; node++) jobs(node);
        price(1).onRequest(request -> request.respond("3"));
        jobs(1).schedule("report", Schedule.cron("0 0 29 2 *", ZoneOffset.UTC), run -> {});
        RateLimiter limiter = group(0).rateLimiter("logins", RateLimit.of(1, ofSeconds(1)));
        cluster.runFor(ofSeconds(30));
        Map<String, Supplier<CompletableFuture<?>>> operations = Map.of(
                "request", () -> price(0).request("node-1", ""),
                "publish", () -> topic(0, "t").publish("").thenCompose(sent -> sent.deliveredToAll(ofSeconds(5))),
                "put",
                        () -> cluster.node(0)
                                .state()
                                .lwwMap("m", Codec.STRING)
                                .put("k", "v")
                                .thenCompose(WriteResult::replicatedToAll),
                "lock", () -> group(0).lock("l").acquire(ofSeconds(5)).thenCompose(Lease::release),
                "limit", () -> limiter.tryAcquire("ann"),
                "trigger", () -> jobs(0).trigger("report"),
                "timeout", () -> cluster.node(0).newFuture());
        operations.forEach((name, operation) -> inSpan(
                name,
                () -> operation
                        .get()
                        .orTimeout(5, TimeUnit.SECONDS)
                        .handleAsync((result, error) -> true, task -> cluster.after(ofSeconds(1), task))
                        .thenRunAsync(() -> inSpan("stage", () -> {}))));

        assertThat(paths())
                .containsAll(operations.keySet().stream()
                        .map(name -> name + " > stage")
                        .toList());
    }

    @Test
    void theWorkUnderALockContinuesTheTraceOfItsOwnCaller() {
        for (int node = 0; node < 3; node++) group(node);
        cluster.runFor(ofSeconds(30));
        for (String caller : List.of("a", "b"))
            inSpan(caller, () -> group(0).lock("l").withLock(ofSeconds(5), lease -> inSpan(caller, () -> {})));

        assertThat(paths()).containsExactlyInAnyOrder("a > a", "b > b");
    }

    @Test
    void eachMessageOfABatchHasItsOwnTrace() {
        topic(1, "t").onMessage(message -> inSpan(message.value(), () -> {}));
        inSpan("a", () -> topic(0, "t").publish("a"));
        inSpan("b", () -> topic(0, "t").publish("b", Map.of("traceparent", "stale")));
        topic(0, "t").publish("c");

        assertThat(paths())
                .containsExactlyInAnyOrder(
                        "a > publish t > process t > a", "b > publish t > process t > b", "publish t > process t > c");
    }

    @Test
    void theRetriesOfARequestToAnOwnerShareItsSpanAndHeaders() {
        cluster.node(1).ring("price");
        price(1).onRequest(request -> request.respond("never"));
        cluster.runFor(ofSeconds(5));
        cluster.crash(1);
        List<String> responses = new ArrayList<>();
        inSpan(
                "checkout",
                () -> price(0).requestOwner("apple", "", ofSeconds(60), Map.of("tenant", "acme"))
                        .thenAccept(response -> responses.add(response.value())));
        cluster.node(2).ring("price");
        price(2).onRequest(request -> request.respond(request.headers().getOrDefault("tenant", "")));
        cluster.runFor(ofSeconds(60));

        assertThat(responses).containsExactly("acme");
        assertThat(paths()).containsExactly("checkout > price > price");
    }

    @Test
    void cancellingARequestToAnOwnerEndsItsRetriesAndItsSpan() {
        price(0).requestOwner("apple", "", ofSeconds(60)).cancel(false);
        price(1).onRequest(request -> request.respond(""));
        cluster.node(1).ring("price");
        cluster.runFor(ofSeconds(10));

        assertThat(paths()).containsExactly("price!");
    }

    @Test
    void everyWayToFailEndsTheSpansWithAnError() {
        price(1).onRequest(request -> {
            if (request.value().equals("throw")) throw new IllegalStateException();
            if (request.value().equals("fail later"))
                cluster.after(ofSeconds(1), () -> request.fail(new IllegalStateException()));
        });
        for (String request : List.of("throw", "fail later", "time out"))
            assertThatThrownBy(price(0).request("node-1", request)::join).hasCauseInstanceOf(RpcException.class);
        price(0).request("nobody", "");
        topic(0, "large").publish("x".repeat(2 << 20));
        topic(1, "t").onMessage(message -> {
            throw new IllegalStateException("poison");
        });
        topic(0, "t").publish("");
        assertThatThrownBy(() -> cluster.runFor(ofSeconds(1))).hasMessageContaining("poison");

        assertThat(paths())
                .containsExactlyInAnyOrder(
                        "price! > price!",
                        "price! > price!",
                        "price! > price!",
                        "price!",
                        "publish large!",
                        "publish t > process t!");
    }

    @Test
    void eachRunOfAJobStartsATraceAndGrapevinesOwnTrafficHasNone() {
        for (int node = 0; node < 3; node++) {
            Topic<String> reports = topic(node, "reports");
            Jobs jobs = jobs(node);
            inSpan(
                    "startup",
                    () -> jobs.schedule("report", Schedule.fixedRate(ofSeconds(2)), run -> reports.publish("")));
        }
        topic(0, "grapevine.cache.prices").publish("");
        cluster.runFor(ofSeconds(30));
        jobs(0).pause("report").join();

        assertThat(paths()).containsOnly("startup", "run report > publish reports");
    }

    @Test
    void aTriggeredRunAndItsRetryContinueTheTraceOfTheTrigger() {
        for (int node = 0; node < 3; node++) jobs(node);
        jobs(1).schedule(
                        "report",
                        Schedule.cron("0 0 29 2 *", ZoneOffset.UTC),
                        JobOptions.DEFAULT.withRetries(1, ofSeconds(1)),
                        run -> {
                            if (run.attempt() == 1) throw new IOException("no database");
                        });
        cluster.runFor(ofSeconds(30));
        inSpan("button", () -> jobs(0).trigger("report"));

        assertThat(paths())
                .containsExactly("button > trigger report > run report!", "button > trigger report > run report");
        assertThat(attributes(SpanKind.CONSUMER)).contains("grapevine.job.name=report", "grapevine.job.attempt=2");
    }

    @Test
    void baggageTravelsIfItFitsAndNeverDisplacesTheTrace() {
        String user = "u".repeat(1_000);
        List<String> seen = new ArrayList<>();
        topic(1, "t")
                .onMessage(message -> seen.add(message.headers().keySet() + " "
                        + user.equals(Baggage.current().getEntryValue("user"))));
        Context.current()
                .with(Baggage.builder().put("user", user).build())
                .wrap(() -> {
                    topic(0, "t").publish("");
                    topic(0, "t").publish("", Map.of("own", "x".repeat(7_150)));
                })
                .run();

        assertThat(paths()).containsOnly("publish t > process t");
        assertThat(seen).containsExactly("[baggage, traceparent] true", "[own, traceparent] false");
    }

    @Test
    void aPredicateExemptsATopicInMicrometer() {
        registry.observationConfig()
                .observationPredicate((name, context) -> !(context.get(Operation.class) instanceof Operation operation
                        && operation.name().equals("ticks")
                        && name.matches("grapevine.span.topic.(publish|process)")));
        List<Map<String, String>> headers = new ArrayList<>();
        topic(1, "ticks").onMessage(message -> headers.add(message.headers()));
        inSpan("clock", () -> topic(0, "ticks").publish(""));

        boolean isExempt = library == Library.MICROMETER;
        assertThat(paths()).containsExactly(isExempt ? "clock" : "clock > publish ticks > process ticks");
        assertThat(headers.getFirst().isEmpty()).isEqualTo(isExempt);
    }

    private RpcMethod<String, String> price(int node) {
        return cluster.node(node).rpc().method("price", Codec.STRING, Codec.STRING);
    }

    private Topic<String> topic(int node, String name) {
        return cluster.node(node).topic(name, Codec.STRING);
    }

    private Jobs jobs(int node) {
        return group(node).jobs();
    }

    private Coordination group(int node) {
        return Coordination.open(cluster.node(node), "shop", RingOptions.exclusive(3));
    }

    private void inSpan(String name, Runnable code) {
        if (library == Library.MICROMETER) {
            Observation.createNotStarted(name, registry).observe(code);
            return;
        }
        Span span = tracer.spanBuilder(name).startSpan();
        Context.current().with(span).wrap(code).run();
        span.end();
    }

    /** Lets everything end, and returns the path from the root to each span without children. An error is marked with "!". */
    private List<String> paths() {
        cluster.runFor(ofSeconds(10));
        List<SpanData> spans = exporter.getFinishedSpanItems();
        return spans.stream()
                .filter(span -> spans.stream()
                        .noneMatch(other -> other.getParentSpanId().equals(span.getSpanId())))
                .map(this::pathTo)
                .toList();
    }

    private String pathTo(SpanData span) {
        String name = span.getName() + (span.getStatus().getStatusCode() == StatusCode.ERROR ? "!" : "");
        if (!span.getParentSpanContext().isValid()) return name;
        SpanData parent = exporter.getFinishedSpanItems().stream()
                .filter(other -> other.getSpanId().equals(span.getParentSpanId()))
                .findAny()
                .orElseThrow();
        return pathTo(parent) + " > " + name;
    }

    private List<String> attributes(SpanKind kind) {
        return exporter.getFinishedSpanItems().stream()
                .filter(span -> span.getKind() == kind)
                .flatMap(span -> span.getAttributes().asMap().entrySet().stream())
                .map(attribute -> attribute.getKey().getKey() + "=" + attribute.getValue())
                .toList();
    }
}
