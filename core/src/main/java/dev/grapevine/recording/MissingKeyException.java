package dev.grapevine.recording;

/** A recording needs a key that was not given. */
public final class MissingKeyException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    MissingKeyException(long fingerprint) {
        super("the key with the fingerprint " + Long.toHexString(fingerprint)
                + " is needed: recordings never hold keys");
    }
}
