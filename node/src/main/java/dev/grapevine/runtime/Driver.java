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
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs one machine and connects it to the application: {@link Host} on sockets, the testkit's driver in a simulation.
 * The node's API is built on this interface and works with both.
 */
public interface Driver extends AutoCloseable {
    /** The machine's address. */
    Address address();

    /** The driver's clock when the machine's time began, nanoseconds. */
    long startNanos();

    /** The driver's clock, nanoseconds. */
    long nowNanos();

    /** Whether the machine should have run more than this time ago. It has not learned of that pause yet. */
    default boolean isOverdue(long nanos) {
        return false;
    }

    /** Converts a moment of the machine's time to wall-clock time. */
    Instant instant(long machineNanos);

    /** The present value of a counter. */
    long count(Counter counter);

    /** All counters by their names in lower case. */
    default Map<String, Long> counters() {
        Map<String, Long> all = new TreeMap<>();
        for (Counter counter : Counter.values()) all.put(counter.name().toLowerCase(Locale.ROOT), count(counter));
        return all;
    }

    /**
     * Passes a command to the machine.
     *
     * @return the machine's answer; it always completes. It fails with {@link dev.grapevine.core.RejectedException} if
     *     the machine refuses, with {@link IllegalArgumentException} if an argument exceeds a documented limit, and
     *     with {@link java.util.concurrent.RejectedExecutionException} if the machine has stopped or too many commands
     *     wait
     */
    CompletableFuture<Object> command(Command command);

    /** The same, with a conversion of the answer. A thread that waits for this future gets the answer soonest. */
    default <T> CompletableFuture<T> command(Command command, Function<Object, T> conversion) {
        return command(command).thenApply(conversion);
    }

    /**
     * Passes a command to the machine without an answer.
     *
     * @return false if the machine has stopped or too many commands wait
     */
    default boolean post(Command command) {
        return !command(command).isCompletedExceptionally();
    }

    /**
     * Reads the machine between two inputs, or after the last one if it has stopped.
     *
     * @param question must not change anything
     */
    <T> T read(Supplier<T> question);

    /**
     * Waits until a condition holds. The condition is tested after changes of the machine ({@link Tap#afterInput}).
     *
     * @return whether it held in time; false also if the machine stopped before
     */
    boolean await(BooleanSupplier condition, Duration timeout) throws InterruptedException;

    /** Converts the result of outside work, such as a write to disk, to a future like those of {@link #command}. */
    <T> CompletableFuture<T> adopt(CompletableFuture<T> outside);

    /**
     * Counts a failure of the machine's disk and informs the listener.
     *
     * @param failed null if everything is stored again
     */
    void disk(@Nullable IOException failed);

    /** Starts to call the listener. Events published before are kept for it. */
    void open();

    /** A future like those of {@link #command}, to be completed by the caller. */
    <T> CompletableFuture<T> promise();

    /** Runs the application's long or blocking work, with a separate thread for each task. */
    Executor work();

    /** Runs work that is probably brief, as soon as possible. Call this only on the loop. */
    default Executor briefWork() {
        return work();
    }

    /** Completes once the machine has stopped and its address is free. */
    CompletableFuture<Void> closed();

    /** Stops the machine without informing its peers. Returns once its address is free. */
    @Override
    void close();
}
