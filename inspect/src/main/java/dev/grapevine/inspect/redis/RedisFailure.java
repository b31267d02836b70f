package dev.grapevine.inspect.redis;

import java.io.IOException;

/** Why a Redis server gave no useful reply. The kind tells whether its other clients fare the same. */
final class RedisFailure extends IOException {
    private static final long serialVersionUID = 1;

    enum Kind {
        /** No connection, for a reason that may be the inspector's alone, such as a firewall or a certificate. */
        UNREACHABLE,
        /** The name does not resolve, nothing listens at the address, or another node does. */
        WRONG_ADDRESS,
        /** It accepted the connection, and then did not reply in time. */
        TIMEOUT,
        /** An error reply about this user or this command. */
        DENIED,
        /** The key's slot has moved. */
        REDIRECTED,
        /** Any other error reply, such as {@code LOADING} or {@code OOM}. */
        REFUSED
    }

    private final Kind kind;

    RedisFailure(Kind kind, String reason) {
        super(reason);
        this.kind = kind;
    }

    static RedisFailure ofErrorReply(String reply) {
        if (reply.matches("(MOVED|ASK) .*")) return new RedisFailure(Kind.REDIRECTED, reply);
        boolean isDenied =
                reply.matches("(NOAUTH|WRONGPASS|NOPERM|ERR) .*") && !reply.startsWith("ERR max number of clients");
        return isDenied
                ? new RedisFailure(Kind.DENIED, reply)
                : new RedisFailure(Kind.REFUSED, reply.split("\\. ", 2)[0]);
    }

    Kind kind() {
        return kind;
    }

    String reason() {
        return String.valueOf(getMessage());
    }

    boolean isErrorReply() {
        return kind == Kind.DENIED || kind == Kind.REDIRECTED || kind == Kind.REFUSED;
    }

    boolean isLoginRefused() {
        return reason().matches("(NOAUTH|WRONGPASS|ERR AUTH) .*");
    }

    boolean isLoading() {
        return reason().startsWith("LOADING");
    }

    /** Returns whether the server is there, and would treat any client like this. */
    boolean affectsAllClients() {
        return kind == Kind.REFUSED || kind == Kind.TIMEOUT;
    }

    /** Returns a clause such as {@code 10.0.0.5:6379 refuses writes (OOM ...)}. */
    String describe(String server, String requests) {
        if (isLoading()) return server + " is loading its data";
        return server
                + switch (kind) {
                    case UNREACHABLE, WRONG_ADDRESS -> " cannot be reached from this host (" + reason() + ")";
                    case TIMEOUT ->
                        " leaves " + requests + " unanswered for " + RedisClient.TIMEOUT_MILLIS / 1000
                                + " s (paused or blocked)";
                    case DENIED, REDIRECTED -> " refuses the inspector (" + reason() + ")";
                    case REFUSED -> " refuses " + requests + " (" + reason() + ")";
                };
    }
}
