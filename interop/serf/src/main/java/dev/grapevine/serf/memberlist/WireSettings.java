package dev.grapevine.serf.memberlist;

import dev.grapevine.serf.types.Bytes;

/**
 * The settings for encoding messages. A node rejects messages with a different label, and plaintext messages if it has
 * keys.
 *
 * @param label the cluster label, {@code 0..255} bytes; empty for none
 * @param compression whether to compress outgoing messages
 * @param encryptionVersion {@code 1}, or {@code 0} as written by memberlist protocol 1
 */
public record WireSettings(Bytes label, boolean compression, int encryptionVersion) {
    /** Validates the ranges. */
    public WireSettings {
        if (label.size() > 255) throw new IllegalArgumentException("label must be at most 255 bytes: " + label.size());
        if (encryptionVersion != 0 && encryptionVersion != 1)
            throw new IllegalArgumentException("encryptionVersion must be 0 or 1: " + encryptionVersion);
    }

    /** Returns the bytes that the label and encryption add to a packet. */
    int overheadBytes(boolean encrypted) {
        int labelBytes = label.size() == 0 ? 0 : 2 + label.size();
        return labelBytes + (encrypted ? Encryptor.encryptedSize(encryptionVersion, 0) : 0);
    }
}
