package dev.grapevine.runtime;

import dev.grapevine.RejectedException;
import dev.grapevine.core.Address;
import dev.grapevine.core.Command;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.tracing.Tracing;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The {@link Driver} for a machine on real sockets, run by an {@link EventLoop}. Thread-safe. */
public final class SocketDriver implements Driver {
    private static final long RESUBMIT_NANOS = 100_000_000;

    final MachineRunner runner;

    private final EventLoop loop;
    private final DriverSettings settings;
    private final CounterArray counters;
    private final Address address;
    private final @Nullable ClassLoader application = Thread.currentThread().getContextClassLoader();
    private final AtomicInteger queuedCommands = new AtomicInteger();
    private final CompletableFuture<Void> closed = new CompletableFuture<>();
    private final Set<CompletableFuture<Void>> delays = ConcurrentHashMap.newKeySet();
    private final AtomicReference<@Nullable EventLoopPool> pool = new AtomicReference<>();
    private volatile TracedFuture.Contexts contexts = TracedFuture.Contexts.NONE;

    SocketDriver(MachineRunner runner, Address address) {
        this.loop = runner.loop;
        this.runner = runner;
        this.settings = runner.settings;
        this.counters = runner.counters;
        this.address = address;
        runner.onViolation = this::abort;
    }

    @Override
    public Address address() {
        return address;
    }

    /** Returns the name from the settings. */
    public String name() {
        return settings.name;
    }

    /** Returns the {@link System#nanoTime} of the machine's time zero. */
    @Override
    public long startNanos() {
        return runner.startNanos;
    }

    @Override
    public long nowNanos() {
        return System.nanoTime();
    }

    @Override
    public long machineNanos() {
        return System.nanoTime() - startNanos();
    }

    @Override
    public long epochMillis() {
        return System.currentTimeMillis();
    }

    @Override
    public Instant instant(long machineNanos) {
        return Instant.now().minusNanos(nowNanos() - startNanos() - machineNanos);
    }

    @Override
    public <T> T read(Supplier<T> reader) {
        if (closed.isDone() || loop.isLoopThread()) return reader.get();
        CompletableFuture<T> result = new CompletableFuture<>();
        boolean accepted = loop.submit(() -> {
            try {
                result.complete(reader.get()); // safe on the event loop: this future has no dependents
            } catch (Throwable e) {
                result.completeExceptionally(e);
            }
        });
        if (!accepted) {
            closed.join();
            return reader.get(); // the machine no longer changes
        }
        try {
            return result.join();
        } catch (CompletionException error) {
            if (error.getCause() instanceof RuntimeException cause) throw cause;
            throw error;
        }
    }

    @Override
    public <T> Future<T> readAsync(Supplier<T> reader) {
        FutureTask<T> result = new FutureTask<>(reader::get);
        if (loop.isLoopThread()) result.run();
        else if (closed.isDone() || !loop.submit(result)) closed.thenRun(result);
        return result;
    }

    @Override
    public boolean await(BooleanSupplier condition, Duration timeout) throws InterruptedException {
        return runner.signal.await(condition, timeout);
    }

    @Override
    public long count(Counter counter) {
        return counters.get(counter);
    }

    @Override
    public CompletableFuture<Object> command(Command command) {
        CompletableFuture<Object> result = promise();
        if (!submit(() -> runner.command(command, outcome -> complete(result, outcome))))
            result.completeExceptionally(rejection());
        return result;
    }

    @Override
    public <T> CompletableFuture<T> command(Command command, Function<Object, T> conversion) {
        CompletableFuture<T> result = promise();
        Consumer<Object> onDone = outcome -> completeLater(result, () -> convert(outcome, conversion, result));
        if (!submit(() -> runner.command(command, onDone))) convert(rejection(), conversion, result);
        return result;
    }

    @Override
    public void command(Command command, CompletableFuture<?> promise, Consumer<Object> completion) {
        Consumer<Object> onDone = outcome -> completeLater(promise, () -> completion.accept(outcome));
        boolean isAccepted = reserve()
                && loop.runOrSubmit(() -> {
                    queuedCommands.decrementAndGet();
                    runner.command(command, onDone);
                });
        if (!isAccepted) completion.accept(rejection());
    }

    @Override
    public void send(Command command) {
        loop.runOrSubmit(() -> runner.command(command, null));
    }

    /** Waits for the result of a command, and throws its failure unwrapped. */
    public Object call(Command command) {
        try {
            return command(command).join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof RuntimeException cause ? cause : e;
        }
    }

    // Errors are wrapped as by a dependent stage.
    private static <T> void convert(Object outcome, Function<Object, T> conversion, CompletableFuture<T> result) {
        try {
            if (outcome instanceof Throwable error) result.completeExceptionally(new CompletionException(error));
            else result.complete(conversion.apply(outcome));
        } catch (Throwable e) {
            result.completeExceptionally(new CompletionException(e));
        }
    }

    @Override
    public void completeLater(CompletableFuture<?> promise, Runnable completion) {
        if (!(promise instanceof HandoffFuture<?> future && future.tryHandOff(completion))) offload(completion);
    }

    private void complete(CompletableFuture<Object> future, Object outcome) {
        completeLater(future, () -> {
            if (outcome instanceof Throwable error) future.completeExceptionally(error);
            else future.complete(outcome);
        });
    }

    @Override
    public void submit(Supplier<Command> command, Consumer<Object> onDone) {
        if (closed.isDone() || !loop.submit(() -> runner.command(command.get(), onDone))) onDone.accept(rejection());
    }

    @Override
    public void submitFirst(Supplier<Command> command, Consumer<Object> onDone) {
        var first = new MachineRunner.Submission(command, onDone);
        runner.first.add(first);
        if (!loop.submit(runner::runFirst) && runner.first.remove(first)) onDone.accept(rejection());
    }

    @Override
    public CompletableFuture<Object> commandLazily(Supplier<Command> command) {
        CompletableFuture<Object> result = promise();
        submit(command, outcome -> complete(result, outcome));
        return result;
    }

    private RuntimeException rejection() {
        if (!isOpen()) return settings.closed();
        return new RejectedException(
                RejectionReason.OVERLOADED,
                settings.name + ": command queue is full (" + settings.maxQueuedCommands + " pending)");
    }

    @Override
    public void post(Command command) {
        if (isOpen()) loop.submit(() -> runner.command(command, null));
    }

    private boolean isOpen() {
        return !closed.isDone() && loop.isOpen();
    }

    /** Takes a place in the command queue, if there is one. */
    private boolean reserve() {
        if (!isOpen()) return false;
        if (queuedCommands.incrementAndGet() <= settings.maxQueuedCommands) return true;
        queuedCommands.decrementAndGet();
        counters.addFromAnyThread(Counter.COMMANDS_REJECTED, 1);
        return false;
    }

    private boolean submit(Runnable task) {
        return reserve()
                && loop.submit(() -> {
                    queuedCommands.decrementAndGet();
                    task.run();
                });
    }

    @Override
    public void reportDiskError(@Nullable IOException error) {
        if (error != null) counters.addFromAnyThread(Counter.DISK_FAILURES, 1);
        loop.submit(() -> runner.publish(RuntimeEvent.disk(error)));
    }

    @Override
    public Executor listenerExecutor() {
        Executor configured = settings.listeners;
        return task -> {
            Runnable logged = () -> run("a listener", task);
            offload(configured == null ? logged : () -> submitTo(configured, logged));
        };
    }

    /** Passes a task to the application's executor, and retries for as long as it rejects it and the machine runs. */
    private void submitTo(Executor executor, Runnable task) {
        for (boolean isFirst = true; isFirst || isOpen(); isFirst = false) {
            try {
                executor.execute(task);
                return;
            } catch (RuntimeException e) {
                if (isFirst)
                    RuntimeLog.LOG.warn("{}: the listener executor rejected a task; events stay queued", name(), e);
                LockSupport.parkNanos(RESUBMIT_NANOS);
            }
        }
    }

    /** The tracing library is application code, so the event loop does not call it. */
    @Override
    public void propagate(TracedFuture.Contexts source) {
        contexts = () -> {
            Tracing.Snapshot context = loop.isLoopThread() ? null : source.capture();
            return context == null ? null : () -> loop.isLoopThread() ? () -> {} : context.activate();
        };
    }

    @Override
    public <T> CompletableFuture<T> acknowledge(T result) {
        CompletableFuture<T> future = new TracedFuture<>(contexts);
        future.complete(result);
        return future;
    }

    @Override
    public <T> CompletableFuture<T> promise() {
        return new HandoffFuture<>(contexts, false);
    }

    @Override
    public <T> CompletableFuture<T> resourcePromise() {
        return new HandoffFuture<>(contexts, true);
    }

    @Override
    public Executor executor() {
        return task -> offload(() -> run("a handler", task));
    }

    /** Application code runs with the context class loader of the thread that started the machine. */
    private void offload(Runnable task) {
        WorkerPool.SHARED.execute(() -> {
            Thread.currentThread().setContextClassLoader(application);
            task.run();
        });
    }

    private void run(String description, Runnable task) {
        try {
            task.run();
        } catch (Throwable e) {
            RuntimeLog.LOG.error("{}: uncaught exception in {}", name(), description, e);
        }
    }

    // A timer that outlived its node would keep all of the node's state on the heap.
    @Override
    @SuppressWarnings("FutureReturnValueIgnored") // the action does not throw
    public CompletableFuture<Void> delay(long nanos) {
        CompletableFuture<Void> delay = Driver.super.delay(nanos);
        delays.add(delay);
        delay.whenComplete((done, cancelled) -> delays.remove(delay));
        if (closed.isDone()) delay.cancel(false);
        return delay;
    }

    /**
     * Closes all sockets, and blocks until their ports are free. Until {@link #resume} the machine gets nothing but
     * commands, so that to it and to its peers the process is paused.
     */
    public void suspend() {
        CompletableFuture<Void> released = new CompletableFuture<>();
        boolean isAccepted = loop.submit(() -> {
            runner.suspend();
            loop.afterSocketsClose(() -> released.complete(null));
        });
        if (isAccepted) released.join();
    }

    /** Ends a suspension, and takes over these sockets, which must be bound to {@link #address}. */
    public void resume(Sockets sockets) {
        read(() -> {
            try {
                runner.resume(sockets);
                return true;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }

    @Override
    public boolean isSuspended() {
        return runner.isSuspended();
    }

    @Override
    public CompletableFuture<Void> closed() {
        return closed; // not a copy, since each copy would leak until the driver closes
    }

    /**
     * Stops the machine without notifying peers and closes its sockets. Blocks until the ports are released, unless
     * called on the event loop. Events published earlier are still delivered.
     */
    @Override
    public void close() {
        loop.remove(this);
        if (!loop.isLoopThread()) closed.join();
        EventLoopPool loops = pool.getAndSet(null);
        if (loops != null) loops.release(loop);
    }

    @Override
    public void abort(AssertionError violation) {
        if (!runner.violation.compareAndSet(null, violation)) return;
        RuntimeLog.LOG.error(
                "{} stops, because this invariant does not hold: {}. That is a bug in Grapevine: please report it with this stack trace{}",
                name(),
                violation.getMessage(),
                settings.reportAdvice,
                violation);
        loop.remove(this);
    }

    @Override
    public @Nullable AssertionError violation() {
        return runner.violation.get();
    }

    /** Makes {@link #close} release the event loop to its pool. */
    void releaseLoopTo(EventLoopPool loops) {
        pool.set(loops);
    }

    void onClosed() {
        runner.signal.end();
        closed.complete(null);
        delays.forEach(delay -> delay.cancel(false));
    }
}
