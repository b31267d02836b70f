package dev.grapevine.spring;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * A method with a {@link GrapevineRateLimit} or a {@link GrapevineLock} was not run. If this ends a request in Spring MVC or WebFlux,
 * and no {@code @ExceptionHandler} of the application takes it, the response is 429 with a {@code Retry-After} header.
 */
public final class CallRefusedException extends RuntimeException {
    private static final long serialVersionUID = 1;

    /** Why a call was refused. */
    public enum Reason {
        /** The key's bucket has too few permits. */
        LIMIT_EXCEEDED,
        /**
         * The member that keeps the key's bucket has not decided. The limit fails closed, or the member that has {@linkplain
         * dev.grapevine.coordination.RateLimiter.Decision#isFallback decided in its place} has too few permits.
         */
        LIMIT_UNAVAILABLE,
        /** Another caller holds the lock, the group is not available, or the thread was interrupted, which it then still is. */
        LOCK_UNAVAILABLE
    }

    private final Reason reason;
    private final Duration retryAfter;

    CallRefusedException(Reason reason, Duration retryAfter, String message, @Nullable Throwable cause) {
        super(message, cause);
        this.reason = reason;
        this.retryAfter = retryAfter;
    }

    /** Returns why the call was refused. The message has the details, such as the lock's holder, and is not meant for clients. */
    public Reason reason() {
        return reason;
    }

    /** Returns the time until the bucket has enough permits. For a lock it is a second, since nobody knows when that will be free. */
    public Duration retryAfter() {
        return retryAfter;
    }
}
