package dev.grapevine.ring;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * What the arbiter stores for one ring, as a line that an operator can read. It only names a configuration.
 * The members pass on the configuration itself, which can be large.
 *
 * @param id drawn when the record is created, and tells two arbiters apart
 * @param epoch 0 in a record that names no configuration yet
 * @param fingerprint of the configuration. One voter may have sent several proposals for an epoch
 * @param graceMillis no lease lasts longer than this from the start of the write
 * @param nonce makes each write a new value
 */
record ArbiterRecord(int id, long epoch, long fingerprint, int graceMillis, long nonce) {
    /** Stands for a record that does not exist, or has not been read. */
    static final ArbiterRecord NONE = new ArbiterRecord(Attributes.UNKNOWN_ARBITER, 0, 0, 0, 0);

    static final int MAX_GRACE_MILLIS = 9_999_999;

    private static final Pattern FORMAT = Pattern.compile("id=([1-9][0-9]{1,7}) epoch=([0-9]{1,18})"
            + " fingerprint=([0-9a-f]{1,16}) graceMillis=([0-9]{1,7}) nonce=([0-9a-f]{1,16})( .*)?");

    /** Returns null if the text is no record. Later versions may append fields. */
    static @Nullable ArbiterRecord parse(String text) {
        Matcher fields = FORMAT.matcher(text);
        if (!fields.matches()) return null;
        return new ArbiterRecord(
                Integer.parseInt(fields.group(1)),
                Long.parseLong(fields.group(2)),
                Long.parseUnsignedLong(fields.group(3), 16),
                Integer.parseInt(fields.group(4)),
                Long.parseUnsignedLong(fields.group(5), 16));
    }

    String format() {
        return "id=" + id + " epoch=" + epoch + " fingerprint=" + Long.toHexString(fingerprint) + " graceMillis="
                + graceMillis + " nonce=" + Long.toHexString(nonce);
    }

    long graceNanos() {
        return graceMillis * 1_000_000L;
    }
}
