package dev.grapevine.spring;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * A method with a {@link GrapevineRateLimit} or a {@link GrapevineLock} was not run. If this ends a request in Spring MVC or WebFlux,
 * and no {@code @ExceptionHandler} of the application takes it, the response has the {@link #httpStatus} and a {@code Retry-After} header.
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
        /** Another caller holds the lock. */
        LOCK_HELD,
        /** The group is not available or overloaded, or the thread was interrupted, which it then still is. */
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

    /** Returns 429 (Too Many Requests) if other calls are in the way, and 503 (Service Unavailable) if the cluster could not decide. */
    public int httpStatus() {
        return switch (reason) {
            case LIMIT_EXCEEDED, LOCK_HELD -> 429;
            case LIMIT_UNAVAILABLE, LOCK_UNAVAILABLE -> 503;
        };
    }

    /** Returns the time until the bucket has enough permits. For a lock it is a second, since nobody knows when that will be free. */
    public Duration retryAfter() {
        return retryAfter;
    }
}
