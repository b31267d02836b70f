package dev.grapevine.compatibility;

import dev.grapevine.wire.EncryptionKeys;
import dev.grapevine.wire.Envelope;
import dev.grapevine.wire.ProcessSecret;
import java.nio.ByteBuffer;
import java.util.HexFormat;

/**
 * One line of {@code packets.txt}.
 *
 * @param boundTo what the checksum or the GCM tag binds the packet to
 * @param label for the reader: the messages in the packet, by the names that they had in that release
 */
record RecordedPacket(long boundTo, String hex, String label) {
    static final byte[] KEY = new byte[EncryptionKeys.KEY_BYTES];

    static RecordedPacket parse(String line) {
        String[] fields = line.split(" ");
        return new RecordedPacket(HexFormat.fromHexDigitsToLong(fields[1]), fields[2], fields[0]);
    }

    String line() {
        return label + " " + Long.toHexString(boundTo) + " " + hex;
    }

    ByteBuffer bytes() {
        return ByteBuffer.wrap(HexFormat.of().parseHex(hex));
    }

    boolean isEncrypted() {
        return Envelope.claimsEncryption(bytes());
    }

    /** Verifies the checksum or decrypts, and returns the body. */
    ByteBuffer body() {
        return new Envelope(Releases.CLUSTER, isEncrypted() ? EncryptionKeys.of(KEY) : null, ProcessSecret.simulated(1))
                .body(bytes(), boundTo);
    }
}
