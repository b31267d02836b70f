package dev.grapevine.cassandra.wire;

/** How the side that opens a link protects its frames, by the number in the handshake. */
public enum Framing {
    UNPROTECTED,
    LZ4,
    CRC
}
