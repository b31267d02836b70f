package dev.grapevine.wire;

/**
 * A peer sent invalid bytes. The machine that decodes them catches this exception, counts the reason and drops the
 * packet. The exception has no stack trace, so that a flood of bad packets costs no more than good ones.
 */
public final class MalformedPacketException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** Why a packet is bad. Bad packets are counted by reason. */
    public enum Reason {
        /** The bytes end before the value does. */
        TRUNCATED,
        /** A length or count exceeds its limit. */
        TOO_LARGE,
        /** A value is outside its range. */
        BAD_VALUE,
        /** A string is not valid UTF-8. */
        BAD_UTF8,
        /** This code does not know that protocol version. */
        UNKNOWN_VERSION,
        /** The packet belongs to another cluster. */
        OTHER_CLUSTER,
        /** The checksum does not match. */
        BAD_CHECKSUM,
        /** The packet's key is not installed on this node. */
        UNKNOWN_KEY,
        /**
         * Authentication failed: the packet is forged, corrupt, for another node, or encrypted with a different key of
         * the same id.
         */
        DECRYPTION_FAILED,
        /** The packet is a duplicate, or older than the replay window. */
        REPLAYED,
        /** The packet is plaintext in an encrypted cluster, or the reverse. */
        ENCRYPTION_MISMATCH,
        /** A message from a TLS peer claims the name of another member. */
        IMPERSONATION,
        /** A TLS peer sends from the address of another member, which it may have taken over before that one was declared failed. */
        ADDRESS_CONFLICT
    }

    private final Reason reason;
    private final int offset;

    /** Creates the exception; {@code offset} locates the bad bytes in the decoded buffer. */
    public MalformedPacketException(Reason reason, int offset) {
        super(null, null, false, false);
        this.reason = reason;
        this.offset = offset;
    }

    /** Returns why the packet was rejected. */
    public Reason reason() {
        return reason;
    }

    /** Returns the offset of the bad bytes, from the start of the decoded buffer. */
    public int offset() {
        return offset;
    }

    @Override
    public String getMessage() {
        return reason + " at byte " + offset;
    }
}
