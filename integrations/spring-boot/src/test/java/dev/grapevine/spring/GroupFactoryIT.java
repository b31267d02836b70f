package dev.grapevine.spring;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Grapevine;
import dev.grapevine.RingOptions;
import dev.grapevine.coordination.Coordination;
import dev.grapevine.coordination.RateLimiter;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

class GroupFactoryIT {
    private final ApplicationContextRunner application = new ApplicationContextRunner()
            .withConfiguration(
                    AutoConfigurations.of(GrapevineAutoConfiguration.class, CoordinationAutoConfiguration.class));

    @Test
    void onALaptopTheGroupHasOneMember() {
        application
                .withPropertyValues(
                        "spring.application.name=shop",
                        "grapevine.coordination.lease-time=9s",
                        "grapevine.coordination.grace-period=2m")
                .run(context -> assertThat(context.getBean(Coordination.class))
                        .isSameAs(Coordination.open(
                                context.getBean(Grapevine.class),
                                "shop",
                                RingOptions.exclusive(1)
                                        .withLeaseTime(ofSeconds(9))
                                        .withGracePeriod(ofSeconds(120)))));
    }

    @ParameterizedTest
    @ValueSource(strings = {"grapevine.seeds=127.0.0.1:1", "spring.main.cloud-platform=kubernetes"})
    void butNotIfThereMayBeOthers(String property) {
        application
                .withPropertyValues(property)
                .run(context -> assertThatThrownBy(() -> context.getBean(Coordination.class))
                        .hasMessageContaining("grapevine.coordination.expected-members: "));
    }

    @Test
    void aRateLimitNeedsNeitherASizeNorAnArbiter() {
        application
                .withPropertyValues(
                        "spring.main.cloud-platform=kubernetes",
                        "grapevine.coordination.rate-limits.logins.permits=1",
                        "grapevine.coordination.rate-limits.logins.period=1h")
                .run(context -> {
                    RateLimiter logins = context.getBean(RateLimiter.class);
                    assertThat(logins.tryAcquire("ann").join().isAllowed()).isTrue();
                    assertThat(logins.tryAcquire("ann").join().isAllowed()).isFalse();
                });
    }
}
