package dev.grapevine.recording;

import dev.grapevine.wire.EncryptionKeys;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Provides the keys for a replay. Recordings contain only their fingerprints. */
@FunctionalInterface
public interface KeyFinder {
    /** Provides no keys. */
    KeyFinder NONE = fingerprint -> null;

    /** Returns the 32 bytes of the key with this {@linkplain EncryptionKeys#fingerprint fingerprint}; null if it is unknown. */
    byte @Nullable [] find(long fingerprint);

    /**
     * Provides {@code keys}.
     *
     * @throws IllegalArgumentException if a key does not have {@link EncryptionKeys#KEY_BYTES} bytes
     */
    static KeyFinder among(List<byte[]> keys) {
        Map<Long, byte[]> byFingerprint = new LinkedHashMap<>();
        for (byte[] key : keys) byFingerprint.put(EncryptionKeys.fingerprint(key), key.clone());
        return byFingerprint::get;
    }
}
