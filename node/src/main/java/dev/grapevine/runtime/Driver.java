package dev.grapevine.runtime;

import dev.grapevine.core.Address;
import dev.grapevine.core.Command;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs one machine and connects it to the application. {@link SocketDriver} implements it on sockets, and the testkit in a
 * simulation. The public API is built on this interface, so it works with both.
 */
public interface Driver extends AutoCloseable {
    /** Returns the machine's bind address. */
    Address address();

    /** Returns the driver's clock at the machine's time zero, in nanoseconds. */
    long startNanos();

    /** Returns the driver's monotonic clock, in nanoseconds. */
    long nowNanos();

    /** Returns the time that the machine would be given now: nanoseconds since its start, on its host's monotonic clock. */
    long machineNanos();

    /** Returns the host's wall clock, in epoch milliseconds. */
    long epochMillis();

    /** Converts a machine timestamp to wall-clock time. */
    Instant instant(long machineNanos);

    /** Returns the current value of a counter. */
    long count(Counter counter);

    /** Returns all counters by their lowercase names. */
    default Map<String, Long> metrics() {
        Map<String, Long> values = new TreeMap<>();
        for (Counter counter : Counter.values()) values.put(counter.name().toLowerCase(Locale.ROOT), count(counter));
        return values;
    }

    /**
     * Submits a command to the machine.
     *
     * @return the machine's result. The future always completes, and never on the event loop. It fails with a {@code
     *     RejectedException} if the machine rejects the command or has stopped, or the command queue is full, and with the
     *     machine's {@link IllegalArgumentException} if an argument exceeds a documented limit
     */
    CompletableFuture<Object> command(Command command);

    /**
     * Like {@link #command(Command)}, and converts the result, off the event loop. A caller that blocks gets it sooner than
     * with a dependent stage; see {@link #completeLater}.
     */
    default <T> CompletableFuture<T> command(Command command, Function<Object, T> conversion) {
        return command(command).thenApply(conversion);
    }

    /** Like {@link #command(Command)}, for a command whose result says nothing. */
    default CompletableFuture<Void> perform(Command command) {
        return command(command).thenAccept(result -> {});
    }

    /**
     * Like {@link #command(Command)}, for a request whose caller completes a {@link #promise} of its own. The calling thread may run
     * the machine, as with {@link #send}.
     *
     * @param completion gets the machine's result or a {@link Throwable}; otherwise as for {@link #completeLater}
     */
    default void command(Command command, CompletableFuture<?> promise, Consumer<Object> completion) {
        command(command).whenComplete((result, error) -> completion.accept(error == null ? result : error));
    }

    /**
     * Submits a command that is built only when its turn comes, so that it can include whatever has accumulated until
     * then. It keeps its order with other commands, and the limit of the command queue does not apply: the caller must
     * bound what it submits. Both functions run on the event loop, so they must neither block nor call application code.
     *
     * @param onDone gets the machine's result, or the {@link Throwable} that {@link #command(Command)} would fail with. If
     *     the machine has stopped, it may run on the calling thread, and {@code command} may not be called
     */
    void submit(Supplier<Command> command, Consumer<Object> onDone);

    /**
     * Like {@link #submit}, for a command that sends a message, and whose result says nothing. If the event loop is asleep, the
     * calling thread may run the machine in its place. So it must hold no lock that the event loop takes.
     */
    default void send(Command command) {
        submit(() -> command, outcome -> {});
    }

    /**
     * Like {@link #submit}, but the command precedes every packet and tick from now on. It is for what the application was told has
     * happened already, so that the machine does not see the consequences first. It may overtake other commands.
     */
    default void submitFirst(Supplier<Command> command, Consumer<Object> onDone) {
        submit(command, onDone);
    }

    /**
     * Returns the future of a result that is known before the machine has taken its command. It is complete, except in a
     * simulation, where the machine runs only while the caller waits.
     */
    <T> CompletableFuture<T> acknowledge(T result);

    /** Like {@link #submit}, with the future of {@link #command(Command)} instead of a callback. */
    CompletableFuture<Object> commandLazily(Supplier<Command> command);

    /**
     * Submits one of the node's own commands, and ignores its result. Nobody would retry it, so as with {@link #submit}, the limit
     * of the command queue does not apply.
     */
    default void post(Command command) {
        submit(() -> command, outcome -> {});
    }

    /**
     * Runs a read of the machine between two inputs, or after it has stopped, and blocks for the result. That bounds the reads,
     * so the limit of the command queue does not apply.
     *
     * @param reader must not modify the machine
     */
    <T> T read(Supplier<T> reader);

    /**
     * Precedes a {@link #read} that must see the effects of the caller's commands. An event loop takes both in their order anyway,
     * but a simulated machine would run only once the caller waits.
     */
    default void deliverCommands() {}

    /** Like {@link #read}, without blocking. As with {@link #submit}, the caller must bound what it submits. */
    default <T> Future<T> readAsync(Supplier<T> reader) {
        return CompletableFuture.completedFuture(read(reader));
    }

    /**
     * Precedes a read of something that the machine publishes safely, and which therefore needs no {@link #read}.
     *
     * @throws IllegalStateException if this thread may not use the driver, as in a simulation
     */
    default void checkCaller() {}

    /**
     * Blocks until a condition holds. It is re-evaluated on the calling thread after each change ({@link
     * MachineObserver#afterInput}).
     *
     * @return false on timeout, or if the machine stopped first
     */
    boolean await(BooleanSupplier condition, Duration timeout) throws InterruptedException;

    /** Blocks for a future that the machine completes, but that is not a {@link #promise}. */
    default <T> T join(CompletableFuture<T> future) {
        return future.join();
    }

    /**
     * Returns a future that completes with that of external work, such as a disk write; in a simulation, at a deterministic time. Its
     * stages may run on the thread that does the work, so they must neither block nor call application code.
     */
    default <T> CompletableFuture<T> adopt(CompletableFuture<T> external) {
        return external;
    }

    /**
     * Counts a disk failure and reports it to the listener.
     *
     * @param error null if the disk has recovered
     */
    void reportDiskError(@Nullable IOException error);

    /** Returns the executor for listeners. It never blocks or runs a task on the calling thread, and reports exceptions. */
    Executor listenerExecutor();

    /** Lets the stages of all later futures run in the trace of whoever adds them; see {@link TracedFuture}. */
    void propagate(TracedFuture.Contexts contexts);

    /** Returns a new incomplete future on this driver's clock. */
    <T> CompletableFuture<T> promise();

    /**
     * Like {@link #promise}, for a result that must be released. It refuses that result once nobody would get it: after a {@code get}
     * has timed out or was interrupted, or all dependent stages have ended.
     */
    <T> CompletableFuture<T> resourcePromise();

    /** Returns a future that completes after this time. It may be cancelled when the driver closes. */
    default CompletableFuture<Void> delay(long nanos) {
        return this.<Void>promise().completeOnTimeout(null, nanos, TimeUnit.NANOSECONDS);
    }

    /**
     * Completes a {@link #promise} from a thread that must not run its dependent stages, such as the event loop. Never blocks.
     *
     * @param completion must complete the promise. It runs on the thread that is blocked on the promise if nothing else depends
     *     on it, and otherwise on the {@link #executor}
     */
    default void completeLater(CompletableFuture<?> promise, Runnable completion) {
        executor().execute(completion);
    }

    /** Returns a {@link #promise} that has failed. */
    default <T> CompletableFuture<T> failed(Throwable error) {
        CompletableFuture<T> future = promise();
        future.completeExceptionally(error);
        return future;
    }

    /** Returns the executor for application code and blocking work. No task waits for the end of another. */
    Executor executor();

    /** Returns whether the machine is without sockets and timers for now; see {@link SocketDriver#suspend}. */
    default boolean isSuspended() {
        return false;
    }

    /** Interrupts a thread that runs a task of the {@link #executor}. */
    default void interrupt(Thread thread) {
        thread.interrupt();
    }

    /**
     * Stops the machine, because an assertion about its state, or that of a machine built on it, has failed. Does not
     * block. In a simulation it fails the test instead.
     */
    default void abort(AssertionError violation) {
        executor().execute(() -> {
            throw violation;
        });
    }

    /** Returns the failed assertion that has stopped the machine; null if there is none. */
    default @Nullable AssertionError violation() {
        return null;
    }

    /** Returns a future that completes once the machine has stopped and its ports are released. */
    CompletableFuture<Void> closed();

    /** Stops the machine without notifying peers. Returns once its ports are released. */
    @Override
    void close();
}
