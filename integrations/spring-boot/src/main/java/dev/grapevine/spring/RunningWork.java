package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.context.LifecycleProperties;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.scheduling.concurrent.ThreadPoolTaskExecutor;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;
import org.springframework.scheduling.config.ScheduledTaskHolder;
import org.springframework.scheduling.config.TaskExecutionOutcome;

/**
 * Holds up the stop while listeners and tasks run, for as long as Spring allows a phase. Spring's executors do that
 * themselves only by default: with {@code await-termination} or virtual threads they wait when the node is gone.
 */
final class RunningWork implements SmartLifecycle, DisposableBean {
    private static final Logger LOG = LoggerFactory.getLogger(RunningWork.class);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(10);

    private final Grapevine node;
    private final ConfigurableApplicationContext context;
    private final AtomicInteger listenerCalls = new AtomicInteger();
    private volatile boolean isRunning;
    private volatile boolean isWaiting;
    private volatile boolean isDestroyed;

    RunningWork(Grapevine node, ConfigurableApplicationContext context) {
        this.node = node;
        this.context = context;
    }

    /** Returns a listener that the stop waits for, and that gets nothing after the last stop. */
    <T> Consumer<T> track(Consumer<T> listener) {
        return message -> {
            listenerCalls.incrementAndGet();
            try {
                if (isRunning || !context.isClosed()) listener.accept(message);
            } finally {
                listenerCalls.decrementAndGet();
            }
        };
    }

    @Override
    public void start() {
        isRunning = true;
    }

    @Override
    public void stop() {
        stop(() -> {});
    }

    @Override
    @SuppressWarnings("FutureReturnValueIgnored") // Spring's callback does not throw
    public void stop(Runnable onStopped) {
        isRunning = false;
        ConfigurableListableBeanFactory factory = context.getBeanFactory();
        List<Object> beans = Stream.of(factory.getSingletonNames())
                .map(factory::getSingleton)
                .filter(Objects::nonNull)
                .toList();
        for (Object bean : beans)
            if (context.isClosed() && bean instanceof ScheduledTaskHolder holder)
                holder.getScheduledTasks().forEach(task -> task.cancel(false));
        CompletableFuture<Boolean> ended = node.newFuture();
        ended.thenRun(onStopped);
        poll(beans, ended);
        // Spring waits for the callback in real time, during which nothing would run in a simulation.
        if (factory.getBeanProvider(SimulatedHost.class).getIfAvailable() != null) {
            Duration timeout = context.getBean(LifecycleProperties.class).getTimeoutPerShutdownPhase();
            ended.completeOnTimeout(true, timeout.toMillis(), TimeUnit.MILLISECONDS)
                    .join();
        }
    }

    private void poll(List<Object> beans, CompletableFuture<Boolean> ended) {
        isWaiting = !isRunning
                && !isDestroyed
                && (listenerCalls.get() > 0 || beans.stream().anyMatch(this::isBusy));
        if (isWaiting) new NodeThreads(node).after(POLL_INTERVAL, () -> poll(beans, ended));
        else ended.complete(true);
    }

    // Pools count only at the close, since a paused one reports its waiting threads as active.
    private boolean isBusy(Object bean) {
        return switch (bean) {
            case ScheduledTaskHolder holder ->
                holder.getScheduledTasks().stream()
                        .anyMatch(
                                task -> task.getTask().getLastExecutionOutcome().status()
                                        == TaskExecutionOutcome.Status.STARTED);
            case AsyncTasks tasks -> tasks.isBusy();
            case ThreadPoolTaskExecutor pool when context.isClosed() -> pool.getQueueSize() + pool.getActiveCount() > 0;
            case ThreadPoolTaskScheduler pool when context.isClosed() -> pool.getActiveCount() > 0;
            default -> false;
        };
    }

    @Override
    public boolean isRunning() {
        return isRunning;
    }

    @Override
    public int getPhase() {
        return Phases.WORK;
    }

    @Override
    public void destroy() {
        if (isWaiting)
            LOG.warn(
                    "{} has left while a listener or a task still runs, whose writes to the cluster will fail:"
                            + " raise spring.lifecycle.timeout-per-shutdown-phase",
                    node.name());
        isDestroyed = true;
    }
}
