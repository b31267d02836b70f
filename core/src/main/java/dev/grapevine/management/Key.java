package dev.grapevine.management;

import dev.grapevine.wire.EncryptionKeys;
import dev.grapevine.wire.Hash;
import java.util.Base64;
import java.util.HexFormat;

/** An encryption key. Its {@link #toString} is a fingerprint, so that it cannot leak into a log. */
public record Key(String base64) {
    private static final int FINGERPRINT_BYTES = 4;

    /**
     * Parses 32 bytes in Base64 or hexadecimal.
     *
     * @throws IllegalArgumentException if it is neither; the message does not quote the text
     */
    public Key {
        base64 = Base64.getEncoder()
                .encodeToString(EncryptionKeys.parse(base64)
                        .orElseThrow(() -> new IllegalArgumentException(
                                "key must be 32 bytes in Base64; generate one with \"grapevine keygen\"")));
    }

    public static Key of(byte[] bytes) {
        return new Key(Base64.getEncoder().encodeToString(bytes));
    }

    /** Returns whether this has the form of a {@link #fingerprint}. */
    public static boolean isFingerprint(String text) {
        return text.matches("[0-9a-f]{8}");
    }

    public byte[] bytes() {
        return Base64.getDecoder().decode(base64);
    }

    /** Returns the first eight hexadecimal digits of the key's SHA-256. */
    public String fingerprint() {
        return HexFormat.of().formatHex(Hash.sha256().digest(bytes()), 0, FINGERPRINT_BYTES);
    }

    @Override
    public String toString() {
        return fingerprint();
    }
}
