package dev.grapevine.serf.msgpack;

/** A peer sent bytes that cannot be read. There is no stack trace, because the fault is the peer's, not ours. */
public final class MalformedMessageException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final int offset;
    private final int neededBytes;

    /**
     * A fault that more bytes cannot repair.
     *
     * @param offset where, counted from the start of what was being read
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
     * The bytes end too early. On a stream, wait for more.
     *
     * @param neededBytes with a shorter input, reading again is useless; {@code > 0}
     */
    public static MalformedMessageException truncated(int offset, int neededBytes) {
        return new MalformedMessageException("truncated", offset, neededBytes);
    }

    /** Where, counted from the start of what was being read. */
    public int offset() {
        return offset;
    }

    /** Whether more bytes may help. */
    public boolean isTruncated() {
        return neededBytes > 0;
    }

    /** The input is useless while shorter than this many bytes; {@code 0} when it is useless at any length. */
    public int neededBytes() {
        return neededBytes;
    }
}
