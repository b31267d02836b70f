package dev.grapevine.sim;

import dev.grapevine.core.RejectionReason;
import org.jspecify.annotations.Nullable;

/** The eventual result of a command to a machine, completed while the simulation runs. */
public final class CommandResult {
    private @Nullable Object result;
    private @Nullable RejectionReason rejectionReason;
    private @Nullable String rejectionMessage;
    private @Nullable IllegalArgumentException invalidArgument;
    private Runnable callback = () -> {};

    /** Returns whether the machine has completed or rejected the command. */
    public boolean isDone() {
        return result != null || rejectionReason != null;
    }

    /**
     * Returns the result.
     *
     * @throws IllegalStateException if the command is pending or was rejected
     */
    public Object result() {
        if (result == null)
            throw new IllegalStateException(
                    rejectionReason == null ? "the command is still pending" : "rejected: " + rejectionMessage);
        return result;
    }

    /** Returns why the command was rejected, or null if it was not. */
    public @Nullable RejectionReason rejectionReason() {
        return rejectionReason;
    }

    /** Returns the error message of a rejected command, otherwise null. */
    public @Nullable String rejectionMessage() {
        return rejectionMessage;
    }

    /** Returns the machine's exception if the command had an invalid argument, otherwise null. */
    public @Nullable IllegalArgumentException invalidArgument() {
        return invalidArgument;
    }

    /**
     * Runs {@code callback} once the command is completed or rejected. The callback runs inside the driver and must not
     * give the machine an input.
     */
    public void whenDone(Runnable callback) {
        this.callback = callback;
        if (isDone()) callback.run();
    }

    void complete(Object value) {
        if (isDone()) return;
        result = value;
        callback.run();
    }

    void reject(RejectionReason reason, String message) {
        if (isDone()) return;
        rejectionReason = reason;
        rejectionMessage = message;
        callback.run();
    }

    void reject(IllegalArgumentException exception) {
        invalidArgument = exception;
        reject(RejectionReason.INVALID, String.valueOf(exception.getMessage()));
    }
}
