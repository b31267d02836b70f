package dev.grapevine.redis.bus;

/** A peer sent bytes that are no message. Has no stack trace, since strangers can cause many. */
public final class BadMessageException extends Exception {
    private static final long serialVersionUID = 1;

    BadMessageException(String reason) {
        super(reason, null, false, false);
    }
}
