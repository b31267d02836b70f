package dev.grapevine.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.grapevine.Grapevine;
import dev.grapevine.RingOptions;
import dev.grapevine.coordination.Coordination;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import net.javacrumbs.shedlock.core.LockConfiguration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;

@Tag("long")
class SchedulerThreadsIT {
    private static Coordination group(Grapevine node) {
        return Coordination.open(node, "shop", RingOptions.exclusive(3).withLeaseTime(Duration.ofSeconds(1)));
    }

    @Test
    void aTaskThatWaitsForTheGroupDelaysNoOtherAndRunsWhenTheGroupIsBack() {
        new ApplicationContextRunner()
                .withConfiguration(
                        AutoConfigurations.of(GrapevineAutoConfiguration.class, CoordinationAutoConfiguration.class))
                .withPropertyValues("grapevine.cluster=shop")
                .withBean(ThreadPoolTaskScheduler.class)
                .run(context -> {
                    Grapevine node = context.getBean(Grapevine.class);
                    ThreadPoolTaskScheduler scheduler = context.getBean(ThreadPoolTaskScheduler.class);
                    GrapevineLockProvider provider = new GrapevineLockProvider(group(node));
                    Future<?> daily = scheduler.submit(() -> provider.lock(
                                    new LockConfiguration(Instant.now(), "daily", Duration.ofHours(1), Duration.ZERO))
                            .orElseThrow()
                            .unlock());

                    scheduler.submit(() -> {}).get(10, TimeUnit.SECONDS);
                    assertThat(daily).isNotDone();

                    Grapevine second = Grapevine.builder("second")
                            .cluster("shop")
                            .seeds(node.address().toString())
                            .start();
                    try {
                        group(second);
                        daily.get(1, TimeUnit.MINUTES);
                        await().until(() -> scheduler.getPoolSize() == 1);
                    } finally {
                        second.kill();
                        node.kill();
                    }
                });
    }
}
