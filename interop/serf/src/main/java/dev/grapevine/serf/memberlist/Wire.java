package dev.grapevine.serf.memberlist;

import dev.grapevine.serf.msgpack.Bytes;

/**
 * How this node encodes what it sends. It refuses what it receives with another label, or in plain text if it has keys.
 *
 * @param label the logical cluster, {@code 0..255} bytes; empty for none
 * @param compression whether we compress
 * @param encryptionVersion {@code 1}, or {@code 0} as peers of memberlist's protocol 1 write
 */
public record Wire(Bytes label, boolean compression, int encryptionVersion) {
    /** Checks the ranges. */
    public Wire {
        if (label.size() > 255) throw new IllegalArgumentException("a label has at most 255 bytes");
        if (encryptionVersion != 0 && encryptionVersion != 1)
            throw new IllegalArgumentException("encryption version " + encryptionVersion);
    }

    /** Bytes that label and encryption add to a packet. */
    int overheadBytes(boolean encrypted) {
        int labelBytes = label.size() == 0 ? 0 : 2 + label.size();
        return labelBytes + (encrypted ? Sealer.sealedBytes(encryptionVersion, 0) : 0);
    }
}
