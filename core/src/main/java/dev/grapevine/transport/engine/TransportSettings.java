package dev.grapevine.transport.engine;

import dev.grapevine.transport.EncryptionMode;
import dev.grapevine.transport.TransportMode;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a node's transport.
 *
 * @param maxPacketBytes the largest UDP payload that path MTU discovery tries, {@link #MIN_PACKET_BYTES} to {@link
 *     #MAX_PACKET_BYTES}
 * @param encryption ignored by a node with neither a key nor TLS
 * @param tls null unless the driver speaks TLS
 */
public record TransportSettings(
        TransportMode mode,
        int maxPacketBytes,
        EncryptionMode encryption,
        @Nullable Admission tls) {
    /** The UDP payload of a 576-byte IPv4 datagram, which every host must accept (RFC 791). */
    public static final int MIN_PACKET_BYTES = 548;

    /** The UDP payload of a 9,000-byte jumbo frame over IPv6. */
    public static final int MAX_PACKET_BYTES = 8_952;

    /** UDP and TCP, packets of up to 1,400 bytes, and no plaintext if there is a key. */
    public static final TransportSettings DEFAULT =
            new TransportSettings(TransportMode.AUTO, 1_400, EncryptionMode.REQUIRE, null);

    public TransportSettings {
        if (maxPacketBytes < MIN_PACKET_BYTES || maxPacketBytes > MAX_PACKET_BYTES)
            throw new IllegalArgumentException(
                    "maxPacketBytes must be in " + MIN_PACKET_BYTES + ".." + MAX_PACKET_BYTES + ": " + maxPacketBytes);
    }

    /** Returns a copy with a different {@link #mode}. */
    public TransportSettings withMode(TransportMode mode) {
        return new TransportSettings(mode, maxPacketBytes, encryption, tls);
    }

    /** Returns a copy with a different {@link #maxPacketBytes}. */
    public TransportSettings withMaxPacketBytes(int bytes) {
        return new TransportSettings(mode, bytes, encryption, tls);
    }

    /** Returns a copy with a different {@link #tls}. */
    public TransportSettings withTls(@Nullable Admission tls) {
        return new TransportSettings(mode, maxPacketBytes, encryption, tls);
    }

    /** Returns whether the connections that this node opens use TLS. */
    public boolean dialsTls() {
        return tls != null && encryption != EncryptionMode.ACCEPT;
    }

    /** Returns whether a node accepts packets that anybody could have sent. */
    public boolean acceptsPlaintext(boolean hasKey) {
        return encryption == EncryptionMode.REQUIRE ? !hasKey && tls == null : !hasKey || tls == null;
    }
}
