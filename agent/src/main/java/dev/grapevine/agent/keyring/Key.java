package dev.grapevine.agent.keyring;

import dev.grapevine.wire.EncryptionKeys;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;
import java.util.HexFormat;

/** An encryption key. Its {@link #toString} is a fingerprint, so that it cannot leak into a log. */
public final class Key {
    private static final int FINGERPRINT_BYTES = 4;

    private final String base64;

    private Key(byte[] bytes) {
        base64 = Base64.getEncoder().encodeToString(bytes);
    }

    /**
     * Parses 32 bytes in Base64 or hexadecimal.
     *
     * @throws IllegalArgumentException if it is neither; the message does not quote the text
     */
    public static Key parse(String text) {
        return new Key(EncryptionKeys.parse(text)
                .orElseThrow(() -> new IllegalArgumentException(
                        "key must be 32 bytes in Base64; generate one with \"grapevine keygen\"")));
    }

    /** Returns whether this has the form of a {@link #fingerprint}. */
    public static boolean isFingerprint(String text) {
        return text.matches("[0-9a-f]{8}");
    }

    public String base64() {
        return base64;
    }

    public byte[] bytes() {
        return Base64.getDecoder().decode(base64);
    }

    /** Returns the first eight hexadecimal digits of the key's SHA-256. */
    public String fingerprint() {
        try {
            return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(bytes()), 0, FINGERPRINT_BYTES);
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError("every JDK has SHA-256", e);
        }
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Key key && base64.equals(key.base64);
    }

    @Override
    public int hashCode() {
        return base64.hashCode();
    }

    @Override
    public String toString() {
        return fingerprint();
    }
}
