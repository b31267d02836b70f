package dev.grapevine.redis.bus;

/** Thrown for an invalid bus message. It has no stack trace, since untrusted peers can cause many. */
public final class BadMessageException extends Exception {
    private static final long serialVersionUID = 1;

    BadMessageException(String reason) {
        super(reason, null, false, false);
    }
}
