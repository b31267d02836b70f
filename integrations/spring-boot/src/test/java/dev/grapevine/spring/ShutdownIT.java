package dev.grapevine.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.task.TaskExecutionAutoConfiguration;
import org.springframework.boot.autoconfigure.task.TaskSchedulingAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.core.task.TaskDecorator;
import org.springframework.core.task.VirtualThreadTaskExecutor;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;

class ShutdownIT {
    /** Begins before the context closes, and writes once the stop waits for it, or else when the node is gone. */
    static class Work implements Runnable {
        final CompletableFuture<Void> started = new CompletableFuture<>();
        final CompletableFuture<Boolean> wasAccepted = new CompletableFuture<>();
        private final Thread closer = Thread.currentThread();
        private final Grapevine node;

        Work(Grapevine node) {
            this.node = node;
        }

        @Override
        public void run() {
            if (!started.complete(null)) return;
            await().until(() -> node.isClosed() || awaitsPhase());
            node.state()
                    .lwwMap("jobs", Codec.STRING)
                    .put("last", "done")
                    .whenComplete((write, error) -> wasAccepted.complete(error == null));
        }

        private boolean awaitsPhase() {
            String stack = Arrays.toString(closer.getStackTrace());
            return stack.contains("CountDownLatch.await") && stack.contains("LifecycleGroup.stop");
        }

        @GrapevineListener("orders")
        void onOrder(String order) {
            run();
        }
    }

    @EnableScheduling
    static class Timer {
        private final Work work;

        Timer(Work work) {
            this.work = work;
        }

        @Scheduled(fixedRate = 3_600_000)
        void tick() {
            work.run();
        }
    }

    private final ApplicationContextRunner application = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(
                    GrapevineAutoConfiguration.class,
                    TaskSchedulingAutoConfiguration.class,
                    TaskExecutionAutoConfiguration.class))
            .withUserConfiguration(Work.class);

    private static void assertOutlived(ApplicationContextRunner runner, Consumer<ApplicationContext> trigger) {
        runner.run(context -> {
            Work work = context.getBean(Work.class);
            trigger.accept(context);
            work.started.get(30, TimeUnit.SECONDS);
            context.close();
            assertThat(work.wasAccepted.get(30, TimeUnit.SECONDS)).isTrue();
        });
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "spring.threads.virtual.enabled=false",
                "spring.threads.virtual.enabled=true",
                "spring.task.scheduling.shutdown.await-termination=true"
            })
    void theNodeOutlivesAScheduledMethod(String property) {
        assertOutlived(application.withUserConfiguration(Timer.class).withPropertyValues(property), context -> {});
    }

    @EnableAsync
    static class Mailer {
        @Async
        public void send(Runnable work) {
            work.run();
        }
    }

    @Test
    void theNodeOutlivesAnAsyncMethodOnAVirtualThreadWhichKeepsItsDecorator() {
        AtomicInteger decorated = new AtomicInteger();
        assertOutlived(
                application
                        .withUserConfiguration(Mailer.class)
                        .withBean(TaskDecorator.class, () -> task -> {
                            decorated.incrementAndGet();
                            return task;
                        })
                        .withPropertyValues("spring.threads.virtual.enabled=true"),
                context -> context.getBean(Mailer.class).send(context.getBean(Work.class)));
        assertThat(decorated).hasValue(1);
    }

    @Test
    void theNodeOutlivesAnAsyncMethodOnAnExecutorThatTellsNothing() {
        assertOutlived(
                application
                        .withUserConfiguration(Mailer.class)
                        .withBean("taskExecutor", Executor.class, VirtualThreadTaskExecutor::new),
                context -> context.getBean(Mailer.class).send(context.getBean(Work.class)));
    }

    @Test
    void theNodeOutlivesAListener() {
        assertOutlived(
                application,
                context -> context.getBean(Grapevine.class)
                        .topic("orders", Codec.STRING)
                        .publish("tea")
                        .join());
    }

    @Test
    void theNodeOutlivesTheTasksOfAPoolThatShutsDownLate() {
        assertOutlived(
                application.withPropertyValues("spring.task.execution.shutdown.await-termination=true"),
                context -> context.getBean(Executor.class).execute(context.getBean(Work.class)));
    }
}
