package dev.grapevine;

import dev.grapevine.core.RejectionReason;
import dev.grapevine.internal.CommandRejectedException;
import dev.grapevine.runtime.Driver;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The node rejected an operation; {@link #reason} says why. */
public final class RejectedException extends GrapevineException {
    private static final long serialVersionUID = 2;

    private final RejectionReason reason;
    private final @Nullable String collection;

    /** Creates the exception, with a message for people. */
    public RejectedException(RejectionReason reason, String message) {
        this(reason, message, null);
    }

    RejectedException(RejectionReason reason, String message, @Nullable Throwable cause) {
        this(reason, message, cause, null);
    }

    RejectedException(RejectionReason reason, String message, @Nullable Throwable cause, @Nullable String collection) {
        super(message, cause);
        this.collection = collection;
        this.reason = Objects.requireNonNull(reason, "reason must not be null");
    }

    RejectedException(CommandRejectedException rejection) {
        this(rejection.reason(), rejection.getMessage());
    }

    /** Returns why the operation was rejected. */
    public RejectionReason reason() {
        return reason;
    }

    /**
     * Returns the name of the collection that rejected a write, or the member's name for node state. It is present whenever a
     * {@linkplain ReplicatedState#setQuota quota} is the cause.
     */
    public Optional<String> collection() {
        return Optional.ofNullable(collection);
    }

    /** Returns whether the {@link #reason} is {@linkplain RejectionReason#isRetryable retryable}. */
    @Override
    public boolean isRetryable() {
        return reason.isRetryable();
    }

    /** Rejects an action, such as {@code open ring jobs}, if the node has stopped. */
    static void throwIfClosed(Driver driver, String action) {
        if (driver.closed().isDone())
            throw new RejectedException(RejectionReason.CLOSED, "cannot " + action + ": the node is closed");
    }
}
