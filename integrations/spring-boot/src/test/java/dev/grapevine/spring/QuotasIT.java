package dev.grapevine.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.LwwMap;
import dev.grapevine.NodeState;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

class QuotasIT {
    private final ApplicationContextRunner application = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(GrapevineAutoConfiguration.class))
            .withPropertyValues("grapevine.bind=127.0.0.1:0");

    @Test
    void aQuotaIsAProperty() {
        application.withPropertyValues("grapevine.quotas.reports=1KB").run(context -> {
            LwwMap<byte[]> map = context.getBean(Grapevine.class).state().lwwMap("reports", Codec.BYTES);
            assertThatThrownBy(map.put("k", new byte[1000])::join).hasMessageContaining("its quota is 1024");
        });
    }

    @Test
    void aRejectedRegistrationIsReportedAndRetried() {
        application
                .withPropertyValues(
                        "grapevine.heap-bytes=64MB",
                        "grapevine.service=web",
                        "grapevine.registration.port=80",
                        "grapevine.registration.health-check-interval=0")
                .run(context -> {
                    Grapevine node = context.getBean(Grapevine.class);
                    ServiceRegistrar registrar = context.getBean(ServiceRegistrar.class);
                    AvailabilityChangeEvent.publish(context, ReadinessState.ACCEPTING_TRAFFIC);
                    await().until(() -> registrar.status().equals(StatusCheck.UP));
                    registrar.setWanted(false);
                    NodeState<byte[]> controlData = node.state().nodeState("grapevine/ballast-", Codec.BYTES);
                    for (int size = 1 << 20, key = 0; size > 0; key++)
                        if (catchThrowable(controlData.put("k" + key, new byte[size])::join) != null) size /= 2;

                    registrar.setWanted(true);
                    assertThat(registrar.status()).isEqualTo(StatusCheck.DOWN);
                    assertThat(HealthReport.of(node).details().toString()).contains("COLLECTION_FULL", "control data");

                    controlData.remove("k0").join();
                    await().until(() -> registrar.status().equals(StatusCheck.UP));
                    assertThat(node.services().healthy("web")).hasSize(1);
                });
    }
}
