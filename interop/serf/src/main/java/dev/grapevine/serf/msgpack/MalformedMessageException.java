package dev.grapevine.serf.msgpack;

/** Thrown when a peer's bytes cannot be decoded. It has no stack trace, since it does not indicate a local bug. */
public final class MalformedMessageException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final int offset;
    private final int neededBytes;

    /**
     * Creates an exception for input that is invalid whatever follows it.
     *
     * @param offset the position of the error from the start of the input
     */
    public MalformedMessageException(String reason, int offset) {
        this(reason, offset, 0);
    }

    private MalformedMessageException(String reason, int offset, int neededBytes) {
        super(reason + " at offset " + offset, null, false, false);
        this.offset = offset;
        this.neededBytes = neededBytes;
    }

    /**
     * Creates an exception for truncated input. On a stream, the caller should wait for more bytes.
     *
     * @param neededBytes the minimum input length at which a retry can succeed, {@code > 0}
     */
    public static MalformedMessageException truncated(int offset, int neededBytes) {
        return new MalformedMessageException("truncated", offset, neededBytes);
    }

    /** Returns the position of the error from the start of the input. */
    public int offset() {
        return offset;
    }

    /** Returns whether decoding may succeed with more bytes. */
    public boolean isTruncated() {
        return neededBytes > 0;
    }

    /** Returns the minimum input length at which a retry can succeed, or {@code 0} if none can. */
    public int neededBytes() {
        return neededBytes;
    }
}
