package dev.grapevine;

/**
 * A {@link Codec} rejected a value, typically one from another version of the application. The cause is the codec's
 * exception. The value is still stored and replicated; see {@link Grapevine#onDecodingFailure}.
 */
public final class DecodingException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final String collection;
    private final String key;
    private final String origin;

    DecodingException(String kind, String collection, String key, String origin, Throwable cause) {
        super(
                "cannot decode " + (key.isEmpty() ? "a value" : "key \"" + key + "\"") + " of " + kind + " \""
                        + collection + "\" from " + origin + ": " + cause,
                cause);
        this.collection = collection;
        this.key = key;
        this.origin = origin;
    }

    /** Returns the name of the map, set, topic or RPC method; for node state, of the node that owns it. */
    public String collection() {
        return collection;
    }

    /** Returns the key or set element; the sequence number of a message; the ring key of an RPC, or else empty. */
    public String key() {
        return key;
    }

    /**
     * Returns the name of the member that wrote or sent the value. Shared entries keep only a hash of it, so once that
     * member has restarted or been reaped, this is {@code "process "} and the hash.
     */
    public String origin() {
        return origin;
    }
}
