package dev.grapevine.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.Topic;
import dev.grapevine.micrometer.ObservationTracing;
import dev.grapevine.runtime.ExtensionHost;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationFilter;
import io.micrometer.observation.ObservationRegistry;
import io.opentelemetry.sdk.testing.exporter.InMemorySpanExporter;
import io.opentelemetry.sdk.trace.SpanProcessor;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.export.SimpleSpanProcessor;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.micrometer.observation.autoconfigure.ObservationAutoConfiguration;
import org.springframework.boot.micrometer.tracing.autoconfigure.MicrometerTracingAutoConfiguration;
import org.springframework.boot.micrometer.tracing.opentelemetry.autoconfigure.OpenTelemetryTracingAutoConfiguration;
import org.springframework.boot.opentelemetry.autoconfigure.OpenTelemetrySdkAutoConfiguration;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

class TracingIT {
    private final InMemorySpanExporter exporter = InMemorySpanExporter.create();
    private final ApplicationContextRunner plain = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(GrapevineAutoConfiguration.class, TracingAutoConfiguration.class));
    private final ApplicationContextRunner observed =
            plain.withConfiguration(AutoConfigurations.of(ObservationAutoConfiguration.class));
    private final ApplicationContextRunner traced = observed.withConfiguration(AutoConfigurations.of(
                    MicrometerTracingAutoConfiguration.class,
                    OpenTelemetryTracingAutoConfiguration.class,
                    OpenTelemetrySdkAutoConfiguration.class))
            .withPropertyValues("management.tracing.sampling.probability=1")
            .withBean(SpanProcessor.class, () -> SimpleSpanProcessor.create(exporter));

    /** The registry depends on this bean, and this bean on the node. */
    record Orders(Grapevine node) implements ObservationFilter {
        @GrapevineListener("orders")
        void onOrder(String order) {
            node.topic("invoices", Codec.STRING).publish(order);
        }

        @Override
        public Observation.Context map(Observation.Context context) {
            return context;
        }
    }

    @Test
    void aTraceContinuesInAnAnnotatedListener() {
        traced.withBean(Orders.class).run(context -> {
            Topic<String> orders = context.getBean(Grapevine.class).topic("orders", Codec.STRING);
            Observation.createNotStarted("checkout", context.getBean(ObservationRegistry.class))
                    .observe(() -> orders.publish("apple").join());

            await().untilAsserted(() -> assertThat(exporter.getFinishedSpanItems())
                    .extracting(SpanData::getName)
                    .containsExactlyInAnyOrder("checkout", "publish orders", "process orders", "publish invoices"));
            assertThat(exporter.getFinishedSpanItems().stream()
                            .map(SpanData::getTraceId)
                            .distinct())
                    .hasSize(1);
        });
    }

    @Test
    void aTraceContinuesInAStageOnAnotherThread() {
        traced.run(context -> {
            Grapevine node = context.getBean(Grapevine.class);
            ObservationRegistry registry = context.getBean(ObservationRegistry.class);
            Observation checkout = Observation.createNotStarted("checkout", registry);
            checkout.observe(() -> {
                for (CompletableFuture<?> future : List.of(
                        node.state().lwwMap("m", Codec.STRING).put("k", "v"),
                        node.topic("t", Codec.STRING).publish(""),
                        node.setTags(Map.of("zone", "a")),
                        node.initialSync()))
                    assertThat(future.thenApplyAsync(result -> result)
                                    .thenApplyAsync(result -> registry.getCurrentObservation())
                                    .join())
                            .isSameAs(checkout);
            });
        });
    }

    @Test
    void itNeedsARegistryAndByDefaultMicrometerTracing() {
        ApplicationContextRunner metricsOnly =
                observed.withClassLoader(new FilteredClassLoader("io.micrometer.tracing"));
        assertTraces(plain, false);
        assertTraces(metricsOnly, false);
        assertTraces(metricsOnly.withPropertyValues("grapevine.tracing=true"), true);
        assertTraces(observed.withPropertyValues("grapevine.tracing=false"), false);
    }

    @Test
    void aCustomizerReplacesIt() {
        traced.withBean(
                        GrapevineCustomizer.class,
                        () -> builder -> builder.tracing(new ObservationTracing(ObservationRegistry.NOOP)))
                .run(context -> {
                    context.getBean(Grapevine.class)
                            .topic("orders", Codec.STRING)
                            .publish("apple")
                            .join();
                    assertThat(exporter.getFinishedSpanItems()).isEmpty();
                });
    }

    private static void assertTraces(ApplicationContextRunner application, boolean expected) {
        application.run(context -> assertThat(ExtensionHost.of(context.getBean(Grapevine.class))
                        .spans()
                        .traces("orders"))
                .isEqualTo(expected));
    }
}
