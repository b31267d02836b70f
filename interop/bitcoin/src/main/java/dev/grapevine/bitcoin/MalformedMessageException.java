package dev.grapevine.bitcoin;

/** Thrown when a peer's bytes are malformed. It has no stack trace, since peers can cause any number of them. */
final class MalformedMessageException extends IllegalArgumentException {
    private static final long serialVersionUID = 1;

    private final boolean fatal;

    private MalformedMessageException(String reason, boolean fatal) {
        super(reason);
        this.fatal = fatal;
    }

    /** Creates an error for one message; the next can still be read. */
    static MalformedMessageException message(String reason) {
        return new MalformedMessageException(reason, false);
    }

    /** Creates a fatal error: framing is lost. */
    static MalformedMessageException stream(String reason) {
        return new MalformedMessageException(reason, true);
    }

    /** Returns whether the connection must be closed. */
    public boolean isFatal() {
        return fatal;
    }

    @Override
    public synchronized Throwable fillInStackTrace() {
        return this;
    }
}
