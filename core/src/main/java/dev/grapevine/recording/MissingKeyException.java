package dev.grapevine.recording;

/** A recording needs a key that was not given. */
public final class MissingKeyException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    MissingKeyException(long fingerprint) {
        super("missing key with fingerprint " + Long.toHexString(fingerprint) + ": recordings never contain keys");
    }
}
