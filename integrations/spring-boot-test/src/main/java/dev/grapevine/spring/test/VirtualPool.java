package dev.grapevine.spring.test;

import dev.grapevine.testkit.SimulatedCluster;
import dev.grapevine.testkit.SimulatedProcess;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Delayed;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.RunnableFuture;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongUnaryOperator;
import org.jspecify.annotations.Nullable;
import org.springframework.core.task.TaskDecorator;

/**
 * A thread pool whose tasks run as code of a simulated process, in virtual time. Its queue has no limit, and it interrupts nothing. It
 * extends the JDK's class, of which it uses no thread, because Spring asks for that type.
 */
final class VirtualPool extends ScheduledThreadPoolExecutor {
    private final SimulatedCluster cluster;
    private final SimulatedProcess process;
    private final TaskDecorator decorator;
    private final BlockingQueue<Runnable> due = new LinkedBlockingQueue<>();
    private int active;

    VirtualPool(SimulatedCluster cluster, SimulatedProcess process, int threads, TaskDecorator decorator) {
        super(threads);
        this.cluster = cluster;
        this.process = process;
        this.decorator = decorator;
    }

    /** As in a listener, an exception that nobody catches fails the test. */
    @Override
    public void execute(Runnable task) {
        checkOpen();
        enqueue(decorator.decorate(task));
    }

    private void checkOpen() {
        if (isShutdown()) throw new RejectedExecutionException("the pool has been shut down");
    }

    private void enqueue(Runnable task) {
        process.after(Duration.ZERO, this::work);
        due.add(task);
    }

    private void work() {
        if (active >= getCorePoolSize() || due.isEmpty()) return;
        active++;
        try {
            CaughtErrors.rethrowAfter(due.remove());
        } finally {
            active--;
            if (!due.isEmpty()) process.after(Duration.ZERO, this::work);
        }
    }

    @Override
    public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
        return schedule(callable(task), delay, unit);
    }

    @Override
    public <V> ScheduledFuture<V> schedule(Callable<V> task, long delay, TimeUnit unit) {
        return start(new Task<>(task, null), delay, unit);
    }

    @Override
    public ScheduledFuture<?> scheduleAtFixedRate(Runnable task, long first, long period, TimeUnit unit) {
        return start(new Task<>(callable(task), last -> last + unit.toNanos(period)), first, unit);
    }

    @Override
    public ScheduledFuture<?> scheduleWithFixedDelay(Runnable task, long first, long delay, TimeUnit unit) {
        return start(new Task<>(callable(task), last -> nowNanos() + unit.toNanos(delay)), first, unit);
    }

    private static Callable<Object> callable(Runnable task) {
        CaughtErrors.watchScheduled(task);
        return Executors.callable(task);
    }

    private <V> Task<V> start(Task<V> task, long delay, TimeUnit unit) {
        checkOpen();
        task.runAt(nowNanos() + Math.clamp(unit.toNanos(delay), 0, Long.MAX_VALUE / 2));
        return task;
    }

    @Override
    protected <V> RunnableFuture<V> newTaskFor(Callable<V> task) {
        return new Task<>(task, null);
    }

    @Override
    public int getActiveCount() {
        return active;
    }

    @Override
    public BlockingQueue<Runnable> getQueue() {
        return due;
    }

    @Override
    public boolean isTerminated() {
        return isShutdown() && (process.hasExited() || (active == 0 && due.isEmpty()));
    }

    @Override
    public boolean awaitTermination(long timeout, TimeUnit unit) {
        return cluster.runUntil(this::isTerminated, limit(timeout, unit));
    }

    private static Duration limit(long timeout, TimeUnit unit) {
        return Duration.ofNanos(Math.clamp(unit.toNanos(timeout), 0, Long.MAX_VALUE / 2));
    }

    private long nowNanos() {
        return cluster.now().toNanos();
    }

    private final class Task<V> extends FutureTask<V> implements ScheduledFuture<V> {
        private final @Nullable LongUnaryOperator next;
        private final CompletableFuture<Boolean> ended = new CompletableFuture<>();
        private long dueNanos;

        /** @param next returns when it is due again, given the last time; null if it runs once */
        Task(Callable<V> task, @Nullable LongUnaryOperator next) {
            super(task);
            this.next = next;
        }

        void runAt(long nanos) {
            dueNanos = nanos;
            Runnable decorated = decorator.decorate(this);
            if (nanos <= nowNanos()) enqueue(decorated);
            else
                process.after(Duration.ofNanos(nanos - nowNanos()), () -> {
                    if (!isShutdown() && !isDone()) enqueue(decorated);
                });
        }

        @Override
        public void run() {
            if (next == null) super.run();
            else if (runAndReset() && !isShutdown()) runAt(next.applyAsLong(dueNanos));
        }

        @Override
        public boolean cancel(boolean interrupts) {
            return super.cancel(false);
        }

        @Override
        protected void done() {
            ended.complete(true);
        }

        @Override
        public V get() throws InterruptedException, ExecutionException {
            if (!isDone()) cluster.await(ended);
            return super.get();
        }

        @Override
        public V get(long timeout, TimeUnit unit) throws InterruptedException, ExecutionException, TimeoutException {
            if (!cluster.runUntil(this::isDone, limit(timeout, unit))) throw new TimeoutException();
            return super.get();
        }

        @Override
        public long getDelay(TimeUnit unit) {
            return unit.convert(dueNanos - nowNanos(), TimeUnit.NANOSECONDS);
        }

        @Override
        public int compareTo(Delayed other) {
            return Long.compare(getDelay(TimeUnit.NANOSECONDS), other.getDelay(TimeUnit.NANOSECONDS));
        }
    }
}
