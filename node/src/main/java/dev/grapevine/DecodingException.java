package dev.grapevine;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A {@link Codec} rejected a value, typically one from another version of the application. The cause is the codec's
 * exception. The value is still stored and replicated; see {@link Grapevine#onDecodingFailure}.
 */
public final class DecodingException extends GrapevineException {
    private static final long serialVersionUID = 1;

    private final String collection;
    private final @Nullable String key;
    private final @Nullable String origin;

    /**
     * Creates the exception; see the accessors for the arguments.
     *
     * @param kind of the collection, such as {@code map}
     */
    public DecodingException(
            String kind, String collection, @Nullable String key, @Nullable String origin, Throwable cause) {
        super(
                "cannot decode " + (key == null ? "a value" : "key \"" + key + "\"") + " of " + kind + " \""
                        + collection + "\" from " + (origin == null ? "an unknown member" : origin) + ": " + cause,
                cause);
        this.collection = collection;
        this.key = key;
        this.origin = origin;
    }

    /** Returns the name of the map, set, topic, RPC method or query; for node state, of the node that owns it. */
    public String collection() {
        return collection;
    }

    /** Returns the key or set element, the sequence number of a message, or the ring key of an RPC; otherwise empty. */
    public Optional<String> key() {
        return Optional.ofNullable(key);
    }

    /**
     * Returns the name of the member that wrote or sent the value. Shared entries keep only a hash of it, so this is empty
     * once that member has restarted or been reaped, or the entry has been deleted.
     */
    public Optional<String> origin() {
        return Optional.ofNullable(origin);
    }

    /** Returns false: the codec would get the same bytes again. */
    @Override
    public boolean isRetryable() {
        return false;
    }
}
