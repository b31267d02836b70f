package dev.grapevine.spring.test;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.testkit.SimulatedCluster;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.springframework.aop.interceptor.AsyncUncaughtExceptionHandler;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.AsyncConfigurer;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;

/** Spring catches whatever its tasks throw. A failed assertion must fail the test nevertheless. */
@Tag("nightly")
class FailedAssertionTest {
    private static final Runnable EXCEPTION = () -> {
        throw new IllegalStateException("exception");
    };
    private static final Runnable ASSERTION = () -> {
        throw new AssertionError("assertion");
    };

    @EnableAutoConfiguration
    @EnableAsync
    @EnableScheduling
    @Import(Worker.class)
    static class Workshop {
        @Bean
        ThreadPoolTaskScheduler taskScheduler(Diary diary) {
            ThreadPoolTaskScheduler scheduler = new ThreadPoolTaskScheduler();
            scheduler.setErrorHandler(error -> diary.write("scheduled " + error.getMessage()));
            return scheduler;
        }

        @Bean
        AsyncConfigurer asyncErrors(Diary diary) {
            return new AsyncConfigurer() {
                @Override
                public AsyncUncaughtExceptionHandler getAsyncUncaughtExceptionHandler() {
                    return (error, method, arguments) -> diary.write("async " + error.getMessage());
                }
            };
        }
    }

    static class Chores {
        final Queue<Runnable> periodic = new ArrayDeque<>();
        final Queue<Runnable> cron = new ArrayDeque<>();
    }

    static class Worker {
        @Autowired
        Chores chores;

        @Scheduled(fixedRate = 1000)
        public void periodic() {
            if (!chores.periodic.isEmpty()) chores.periodic.remove().run();
        }

        @Scheduled(cron = "* * * * * *")
        public void cron() {
            if (!chores.cron.isEmpty()) chores.cron.remove().run();
        }

        @Async
        public void start(Runnable chore) {
            chore.run();
        }

        @Async
        public CompletableFuture<Boolean> submit(Runnable chore) {
            chore.run();
            return CompletableFuture.completedFuture(true);
        }
    }

    @SimulatedClusterTest(
            classes = Workshop.class,
            shared = {Diary.class, Chores.class},
            instances = 1,
            seeds = 1,
            properties = "grapevine.cluster=workshop")
    void anAssertionFailsTheTestAndAnExceptionOnlyReachesTheHandlers(
            SimulatedApplication workshop, SimulatedCluster cluster, Diary diary, Chores chores) {
        Worker worker = workshop.bean(0, Worker.class);
        chores.periodic.add(EXCEPTION);
        chores.cron.add(EXCEPTION);
        worker.start(EXCEPTION);
        CompletableFuture<Boolean> failed = worker.submit(EXCEPTION);
        cluster.runFor(ofSeconds(2));
        assertThat(diary.lines).containsExactly("async exception", "scheduled exception", "scheduled exception");
        assertThat(failed).isCompletedExceptionally();

        diary.lines.clear();
        chores.periodic.add(ASSERTION);
        assertFails(cluster);
        chores.cron.add(ASSERTION);
        assertFails(cluster);
        worker.start(ASSERTION);
        assertFails(cluster);
        failed = worker.submit(ASSERTION);
        assertFails(cluster);
        assertThat(diary.lines).containsExactly("scheduled assertion", "scheduled assertion", "async assertion");
        assertThat(failed).isCompletedExceptionally();
    }

    private static void assertFails(SimulatedCluster cluster) {
        assertThatThrownBy(() -> cluster.runFor(ofSeconds(2)))
                .isInstanceOf(AssertionError.class)
                .hasRootCauseMessage("assertion");
    }
}
