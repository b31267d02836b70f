package dev.grapevine.sim;

import org.jspecify.annotations.Nullable;

/** The outcome of a command to a machine. The simulation fills it in while it runs. */
public final class CommandResult {
    private @Nullable Object result;
    private @Nullable String rejectionReason;
    private @Nullable IllegalArgumentException invalidArgument;
    private Runnable callback = () -> {};

    /** Whether the machine has answered or refused. */
    public boolean isDone() {
        return result != null || rejectionReason != null;
    }

    /**
     * The answer.
     *
     * @throws IllegalStateException if there is none yet or the command was refused
     */
    public Object result() {
        if (result == null)
            throw new IllegalStateException(
                    rejectionReason == null ? "the command is not answered yet" : "refused: " + rejectionReason);
        return result;
    }

    /** Why the command was refused; null if it was not. */
    public @Nullable String rejectionReason() {
        return rejectionReason;
    }

    /** The machine's exception if the command broke a documented limit; otherwise null. */
    public @Nullable IllegalArgumentException invalidArgument() {
        return invalidArgument;
    }

    /**
     * Runs {@code follower} once the machine has answered or refused. The machine is still at work then, so the
     * follower must not give it any input.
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

    void reject(String reason) {
        if (isDone()) return;
        rejectionReason = reason;
        callback.run();
    }

    void reject(IllegalArgumentException exception) {
        invalidArgument = exception;
        reject(String.valueOf(exception.getMessage()));
    }
}
