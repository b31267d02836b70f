package dev.grapevine.cassandra.wire;

/** The frame format chosen by the initiator; the ordinal is the wire value. */
public enum Framing {
    UNPROTECTED,
    LZ4,
    CRC
}
