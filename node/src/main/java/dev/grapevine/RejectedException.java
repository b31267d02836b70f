package dev.grapevine;

import dev.grapevine.core.RejectionReason;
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
        this(reason, message, null, null);
    }

    /** Creates the exception with a cause, a {@link #collection}, or both. */
    public RejectedException(
            RejectionReason reason, String message, @Nullable Throwable cause, @Nullable String collection) {
        super(message, cause);
        this.collection = collection;
        this.reason = Objects.requireNonNull(reason, "reason must not be null");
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
}
