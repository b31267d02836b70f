package dev.grapevine.spring.test;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Clock;
import java.time.Duration;
import java.util.Collections;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Tag;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.SchedulingConfigurer;

@Tag("nightly")
class VirtualPoolsTest {
    @EnableAutoConfiguration
    @EnableScheduling
    static class Workshop {
        @Bean
        ExecutorService workers() {
            return Executors.newFixedThreadPool(2);
        }

        @Bean
        SchedulingConfigurer ownScheduler(Diary diary) {
            return registrar -> {
                registrar.setScheduler(Executors.newScheduledThreadPool(1));
                registrar.addFixedDelayTask(() -> diary.write("tick"), ofSeconds(10));
            };
        }
    }

    @SimulatedClusterTest(
            classes = Workshop.class,
            shared = Diary.class,
            instances = 1,
            seeds = 1,
            properties = "grapevine.cluster=workshop")
    void theApplicationsOwnPoolsKeepTheirSizeAndRunInVirtualTime(SimulatedApplication workshop, Diary diary) {
        Clock clock = workshop.bean(0, Clock.class);
        long startMillis = clock.millis();
        diary.lines.clear();
        Callable<Object> task = Executors.callable(() -> diary.sleep(ofSeconds(20)));
        workshop.run(0, ExecutorService.class, workers -> workers.invokeAll(Collections.nCopies(5, task)))
                .join();
        assertThat(Duration.ofMillis(clock.millis() - startMillis)).isEqualTo(ofSeconds(60));
        assertThat(diary.lines).hasSize(6);
    }
}
