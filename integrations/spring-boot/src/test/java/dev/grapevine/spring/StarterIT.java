package dev.grapevine.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.NodeHealth;
import dev.grapevine.Service;
import dev.grapevine.ServiceRegistry;
import dev.grapevine.Subscription;
import dev.grapevine.management.ManagementRequest;
import dev.grapevine.management.WhyReport;
import dev.grapevine.micrometer.GrapevineMetrics;
import dev.grapevine.runtime.ExtensionHost;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.ApplicationAvailabilityBean;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.LivenessState;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

class StarterIT {
    private final ApplicationContextRunner application = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(GrapevineAutoConfiguration.class))
            .withPropertyValues("management.endpoints.web.exposure.include=grapevine");

    @Test
    void theNodeHasItsSettingsFromPropertiesAndEndsWithTheApplication() {
        Grapevine[] closed = new Grapevine[1];
        application
                .withPropertyValues("grapevine.name=orders-1", "grapevine.tags.role=web")
                .withBean(GrapevineCustomizer.class, () -> builder -> builder.fanout(2))
                .run(context -> {
                    Grapevine node = closed[0] = context.getBean(Grapevine.class);
                    assertThat(node.name()).isEqualTo("orders-1");
                    assertThat(node.member("orders-1").orElseThrow().tags().asMap())
                            .containsEntry("role", "web");
                    assertThat(context).hasSingleBean(GrapevineMetrics.class);
                    assertThat(context.getBean(GrapevineHealthIndicator.class)
                                    .health()
                                    .getStatus())
                            .isEqualTo(Status.UP);
                    assertThat(context.getBean(GrapevineEndpoint.class)
                                    .members()
                                    .members())
                            .extracting(WhyReport.MemberInfo::status)
                            .containsExactly("alive");
                });
        assertThat(closed[0].isClosed()).isTrue();
    }

    @Test
    void aRestartedApplicationIsNotRegisteredBeforeItIsReady(@TempDir Path folder) {
        ApplicationContextRunner orders = application.withPropertyValues(
                "grapevine.name=orders-1", "grapevine.service=orders", "grapevine.data-directory=" + folder);
        orders.run(context -> {
            Grapevine node = context.getBean(Grapevine.class);
            node.services().register(Service.named("old").port(1)).get(10, TimeUnit.SECONDS);
            node.kill();
        });
        orders.withPropertyValues("grapevine.service=old").run(context -> {
            Grapevine node = context.getBean(Grapevine.class);
            await().until(() -> node.services().of("orders-1").isEmpty());
        });
    }

    @Test
    void anApplicationWithoutAWebServerCanRegisterItselfUnderItsName() {
        application.withPropertyValues("spring.application.name=orders").run(context -> {
            ServiceRegistry services = context.getBean(Grapevine.class).services();
            services.register(Service.named("orders").port(9090));
            await().during(Duration.ofMillis(300))
                    .until(() -> services.healthy("orders").size() == 1);
        });
    }

    @Test
    void twoInstancesOfOneApplicationHaveDifferentNames() {
        application
                .withPropertyValues("spring.application.name=orders")
                .run(one -> application
                        .withPropertyValues("spring.application.name=orders")
                        .run(two -> assertThat(one.getBean(Grapevine.class).name())
                                .startsWith("orders-")
                                .isNotEqualTo(two.getBean(Grapevine.class).name())));
    }

    @Test
    void theClusterIsNamedAfterTheApplication() {
        try (Grapevine peer = Grapevine.builder("peer").cluster("orders").start()) {
            ApplicationContextRunner seeded =
                    application.withPropertyValues("grapevine.seeds=127.0.0.1:" + peer.port());
            seeded.withPropertyValues("spring.application.name=orders")
                    .run(context -> context.getBean(Grapevine.class).awaitMembers(2, Duration.ofSeconds(10)));
            seeded.withPropertyValues("spring.application.name=billing", "grapevine.cluster=orders")
                    .run(context -> context.getBean(Grapevine.class).awaitMembers(2, Duration.ofSeconds(10)));
        }
    }

    @Test
    void theTransportIsAProperty() {
        application.withPropertyValues("grapevine.transport=tcp").run(context -> {
            int port = context.getBean(Grapevine.class).port();
            new DatagramSocket(port, InetAddress.getLoopbackAddress()).close(); // fails if the node has the port
        });
    }

    @Test
    void aNodeWhoseNameIsTakenIsDown() {
        try (Grapevine holder = Grapevine.start("orders-1")) {
            application
                    .withPropertyValues("grapevine.name=orders-1", "grapevine.seeds=127.0.0.1:" + holder.port())
                    .run(context -> {
                        Grapevine duplicate = context.getBean(Grapevine.class);
                        GrapevineHealthIndicator health = context.getBean(GrapevineHealthIndicator.class);
                        await().until(() -> duplicate.health().has(NodeHealth.Kind.NAME_CONFLICT));
                        assertThat(health.health().getStatus()).isEqualTo(Status.DOWN);
                        assertThat(health.health().getDetails().get("error").toString())
                                .contains(holder.address().toString());
                    });
        }
    }

    @Test
    void aDegradedNodeIsUpAndShowsItsReasons() {
        application.withPropertyValues("grapevine.seeds=127.0.0.1:1").run(context -> {
            GrapevineHealthIndicator indicator = context.getBean(GrapevineHealthIndicator.class);
            await().until(() ->
                    "DEGRADED".equals(indicator.health().getDetails().get("health")));
            assertThat(indicator.health().getStatus()).isEqualTo(Status.UP);
            assertThat(indicator.health().getDetails().get("reasons").toString())
                    .contains("NOT_JOINED=", "message=no seed has responded", "since=20", "command=grapevine doctor");
        });
    }

    @Test
    void inTestsTheNodeDoesNotJoinByDefault() {
        String inTest = "org.springframework.boot.test.context.SpringBootTestContextBootstrapper=true";
        try (Grapevine other = Grapevine.start("other")) {
            ApplicationContextRunner test =
                    application.withPropertyValues(inTest, "grapevine.seeds=127.0.0.1:" + other.port());
            test.withPropertyValues("grapevine.bind=127.0.0.1:" + other.port()) // already in use
                    .run(context -> assertThat(context.getBean(Grapevine.class).liveMembers())
                            .isEqualTo(1));
            test.withPropertyValues("grapevine.join-in-tests=true")
                    .run(context -> context.getBean(Grapevine.class).awaitMembers(2, Duration.ofSeconds(10)));
        }
    }

    @Test
    void anInvalidPropertyFailsStartupWithAClearMessage() {
        application
                .withPropertyValues("grapevine.encryption-key=secret")
                .run(context -> assertThat(context.getStartupFailure())
                        .rootCause()
                        .hasMessage("encryptionKey must be 32 bytes in Base64; generate one with"
                                + " \"grapevine keygen\" or \"openssl rand -base64 32\""));
    }

    @Test
    void aKeyWhoseVariableIsMissingIsReportedAsNotSet() {
        application
                .withPropertyValues("grapevine.encryption-key=${NO_SUCH_KEY}")
                .run(context -> assertThat(context.getStartupFailure())
                        .rootCause()
                        .hasMessageContaining("is not set: the variable NO_SUCH_KEY has no value"));
    }

    @Test
    void itWorksWithoutActuatorAndMicrometer() {
        application
                .withClassLoader(new FilteredClassLoader(
                        "org.springframework.boot.health", "org.springframework.boot.actuate", "io.micrometer"))
                .run(context -> assertThat(context)
                        .hasSingleBean(Grapevine.class)
                        .doesNotHaveBean(GrapevineHealthIndicator.class));
    }

    @Test
    void itCanBeDisabled() {
        application
                .withPropertyValues("grapevine.enabled=false")
                .run(context -> assertThat(context).doesNotHaveBean(Grapevine.class));
    }

    @Test
    void propertiesShowEntriesAndAllowWrites() {
        application
                .withPropertyValues("grapevine.allow-management-writes=true", GrapevineEndpoint.SHOW_ENTRIES + "=true")
                .run(context -> {
                    Grapevine node = context.getBean(Grapevine.class);
                    node.state().lwwMap("a/b", Codec.STRING).put("mode", "blue").join();
                    assertThat(context.getBean(GrapevineEndpoint.class)
                                    .report(new String[] {"state", "a", "b"}, "mode", null, null, null, null))
                            .asString()
                            .contains("blue");
                    assertThat(ExtensionHost.of(node)
                                    .management("a test")
                                    .ask(new ManagementRequest.SetQuota("a/b", 5_000, ManagementRequest.Mode.IF_SAFE))
                                    .applied())
                            .isTrue();
                });
    }

    @Test
    void theProbesFollowTheNode() {
        application.withBean(ApplicationAvailabilityBean.class).run(context -> {
            ApplicationAvailability availability = context.getBean(ApplicationAvailability.class);
            Grapevine node = context.getBean(Grapevine.class);
            node.initialSync().join();
            AvailabilityChangeEvent.publish(context, LivenessState.CORRECT);
            AvailabilityChangeEvent.publish(context, ReadinessState.ACCEPTING_TRAFFIC);
            Subscription fault = node.onHealthCheck(
                    () -> List.of(new NodeHealth.Reason(NodeHealth.Kind.NAME_CONFLICT, List.of(), "taken")));
            await().until(() -> availability.getReadinessState() == ReadinessState.REFUSING_TRAFFIC);
            assertThat(availability.getLivenessState()).isEqualTo(LivenessState.CORRECT);
            fault.close();
            await().until(() -> availability.getReadinessState() == ReadinessState.ACCEPTING_TRAFFIC);
            node.kill();
            await().until(() -> availability.getLivenessState() == LivenessState.BROKEN);
        });
    }
}
