package dev.grapevine.testkit.history;

import dev.grapevine.ClusterTimeoutException;
import dev.grapevine.RejectedException;
import dev.grapevine.RpcException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/** An asynchronous operation, and how it ended; see {@link Instance#call}. */
public final class Call<T> {
    /**
     * The exception with which a call has failed.
     *
     * @param type the simple name of its class
     * @param reason that of an {@link RpcException} or a {@link RejectedException}; otherwise empty
     * @param missing the members that a {@link ClusterTimeoutException} names
     */
    public record Failure(String type, String reason, String message, List<String> missing) {
        static Failure of(Throwable thrown) {
            Throwable error =
                    thrown instanceof CompletionException && thrown.getCause() != null ? thrown.getCause() : thrown;
            String reason = switch (error) {
                case RpcException rpc -> rpc.reason().name();
                case RejectedException rejected -> rejected.reason().name();
                default -> "";
            };
            return new Failure(
                    error.getClass().getSimpleName(),
                    reason,
                    String.valueOf(error.getMessage()),
                    error instanceof ClusterTimeoutException timeout ? timeout.missing() : List.of());
        }

        /** Returns whether the exception had this class. */
        public boolean is(Class<? extends Throwable> exception) {
            return type.equals(exception.getSimpleName());
        }
    }

    /** An operation whose future must complete within a timeout, which the invariant {@code waits-end} checks. */
    public interface Timed {
        /** Returns the timeout in seconds. */
        double timeout();
    }

    record Invoked(Object operation) {
        @Override
        public String toString() {
            return "calls " + operation;
        }
    }

    /** @param number counts the calls of the process */
    record Completed(int number, Object operation, @Nullable Failure failure) {
        @Override
        public String toString() {
            return operation + (failure == null ? " succeeds" : " fails: " + failure.message());
        }
    }

    private final Instance caller;
    private final T operation;
    private final double invokedAt;
    private double endedAt = History.NEVER;
    private @Nullable Failure failure;

    Call(Instance caller, T operation, double invokedAt) {
        this.caller = caller;
        this.operation = operation;
        this.invokedAt = invokedAt;
    }

    void end(double at, @Nullable Failure error) {
        endedAt = at;
        failure = error;
    }

    /** Returns the process that made it. */
    public Instance caller() {
        return caller;
    }

    /** Returns the value that describes it. */
    public T operation() {
        return operation;
    }

    /** Returns when it was made. */
    public double invokedAt() {
        return invokedAt;
    }

    /** Returns when its future completed; {@link History#NEVER} if it did not, or its process was killed first. */
    public double endedAt() {
        return endedAt;
    }

    /** Returns whether its future completed normally. */
    public boolean succeeded() {
        return endedAt != History.NEVER && failure == null;
    }

    /** Returns why its future failed; empty if it did not. */
    public Optional<Failure> failure() {
        return Optional.ofNullable(failure);
    }

    @Override
    public String toString() {
        String outcome = endedAt == History.NEVER
                ? "never completed"
                : failure == null ? "succeeded" : "failed: " + failure.message();
        return operation + " of " + caller + " " + outcome;
    }
}
