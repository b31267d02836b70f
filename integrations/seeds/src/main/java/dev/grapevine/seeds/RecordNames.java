package dev.grapevine.seeds;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.Locale;

/** Turns any text into one that is a valid Kubernetes name, and that no database collation confuses with another. */
final class RecordNames {
    private static final int READABLE_CHARS = 30;

    private RecordNames() {}

    /** Returns a DNS label (RFC 1123): the start of the key for people to read, and a hash of scope and key. */
    static String of(String scope, String key) {
        String readable = ("grapevine-" + key).toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9]+", "-");
        return readable.substring(0, Math.min(readable.length(), READABLE_CHARS)) + "-" + hash(hash(scope) + key);
    }

    /** Returns the first 32 hexadecimal digits of the text's SHA-256. */
    static String hash(String text) {
        try {
            return HexFormat.of()
                    .formatHex(
                            MessageDigest.getInstance("SHA-256").digest(text.getBytes(StandardCharsets.UTF_8)), 0, 16);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every JDK has SHA-256", e);
        }
    }
}
