package dev.grapevine.cassandra.wire;

/** The purpose of an internode connection; the ordinal is the wire value. */
public enum ConnectionType {
    STREAMING,
    URGENT,
    SMALL,
    LARGE
}
