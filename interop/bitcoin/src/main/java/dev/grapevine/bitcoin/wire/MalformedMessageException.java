package dev.grapevine.bitcoin.wire;

/** A peer's bytes break the format. It has no stack trace, since peers can cause any number of them. */
public final class MalformedMessageException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final boolean fatal;

    private MalformedMessageException(String reason, boolean fatal) {
        super(reason, null, false, false);
        this.fatal = fatal;
    }

    /** One message is unusable; the next one can be read. */
    static MalformedMessageException message(String reason) {
        return new MalformedMessageException(reason, false);
    }

    /** The stream is unusable, since nobody knows where the next message begins. */
    static MalformedMessageException stream(String reason) {
        return new MalformedMessageException(reason, true);
    }

    /** Whether the whole stream is unusable. */
    public boolean isFatal() {
        return fatal;
    }
}
