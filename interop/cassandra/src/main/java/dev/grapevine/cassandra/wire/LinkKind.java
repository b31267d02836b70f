package dev.grapevine.cassandra.wire;

/** What a link between two nodes is for, by its number in the handshake. */
public enum LinkKind {
    STREAMING,
    URGENT,
    SMALL,
    LARGE
}
