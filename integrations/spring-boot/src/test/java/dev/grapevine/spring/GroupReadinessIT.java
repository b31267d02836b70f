package dev.grapevine.spring;

import static org.awaitility.Awaitility.await;

import dev.grapevine.Grapevine;
import dev.grapevine.RingOptions;
import dev.grapevine.coordination.Coordination;
import java.io.IOException;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.LivenessState;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.util.TestPropertyValues;
import org.springframework.context.annotation.Bean;

/** An application without Spring Cloud and without a service, beside a plain node of its group. */
@Tag("long")
class GroupReadinessIT {
    private final AtomicReference<String> leader = new AtomicReference<>("");

    private static Coordination group(Grapevine node) {
        return Coordination.open(node, "shop", RingOptions.exclusive(2).withLeaseTime(Duration.ofSeconds(2)));
    }

    @Test
    void anInstanceThatClientsShouldAvoidStepsDownForAnother() throws IOException {
        try (Grapevine peer = Grapevine.builder("peer").cluster("shop").start();
                ServerSocket silent = new ServerSocket(0)) {
            Coordination other = group(peer);
            new ApplicationContextRunner()
                    .withConfiguration(AutoConfigurations.of(
                            GrapevineAutoConfiguration.class, CoordinationAutoConfiguration.class))
                    .withUserConfiguration(OwnGroup.class)
                    .withPropertyValues(
                            "grapevine.cluster=shop",
                            "grapevine.seeds=" + peer.address(),
                            "grapevine.registration.health-check-interval=50ms",
                            "grapevine.registration.health-check-timeout=100ms")
                    .run(context -> {
                        ServiceRegistrar registrar = context.getBean(ServiceRegistrar.class);
                        context.getBean(Coordination.class).lock("boss").onElected(term -> leader.set("application"));
                        other.lock("boss").onElected(term -> leader.set("peer"));
                        List<Runnable> faults = List.of(
                                () -> AvailabilityChangeEvent.publish(context, ReadinessState.REFUSING_TRAFFIC),
                                () -> AvailabilityChangeEvent.publish(context, LivenessState.BROKEN),
                                () -> registrar.setStatus("OUT_OF_SERVICE"),
                                () -> TestPropertyValues.of("local.server.port=" + silent.getLocalPort())
                                        .applyTo(context.getEnvironment()));
                        for (Runnable fault : faults) {
                            AvailabilityChangeEvent.publish(context, ReadinessState.ACCEPTING_TRAFFIC);
                            AvailabilityChangeEvent.publish(context, LivenessState.CORRECT);
                            registrar.setStatus("UP");
                            other.setReady(false);
                            awaitLeader("application");
                            other.setReady(true);
                            fault.run();
                            awaitLeader("peer");
                        }
                    });
        }
    }

    private void awaitLeader(String name) {
        await().atMost(Duration.ofSeconds(30)).until(() -> leader.get().equals(name));
    }

    static class OwnGroup {
        @Bean
        Coordination shop(Grapevine node) {
            return group(node);
        }
    }
}
