package dev.grapevine.agent.http;

import dev.grapevine.GrapevineException;
import dev.grapevine.RejectedException;
import java.util.function.Supplier;

/** An error response: a status code, and a message that becomes the body. */
public final class HttpException extends RuntimeException {
    private static final long serialVersionUID = 1;

    public final int status;

    public HttpException(int status, String message) {
        super(message);
        this.status = status;
    }

    /** Returns the result of a call to the node with a client's arguments; those that it refuses are a bad request. */
    public static <T> T orBadRequest(Supplier<T> call) {
        try {
            return call.get();
        } catch (IllegalArgumentException e) {
            throw new HttpException(400, String.valueOf(e.getMessage()));
        }
    }

    /** Returns the status for a failure of the node. */
    public static int statusOf(GrapevineException failure) {
        if (!(failure instanceof RejectedException rejected)) return failure.isRetryable() ? 503 : 500;
        return switch (rejected.reason()) {
            case INVALID, LIMIT_EXCEEDED, TOO_LARGE -> 400;
            case UNKNOWN_MEMBER -> 404;
            case CONFLICT -> 409;
            case EXPIRED -> 410;
            case STORAGE -> 500;
            case UNSUPPORTED -> 501;
            case CLOSED, OVERLOADED, UNAVAILABLE -> 503;
        };
    }
}
