package dev.grapevine.cassandra;

/** An observer's view of whether a node is up. */
public enum Liveness {
    /** There is no evidence yet. */
    UNKNOWN,
    UP,
    DOWN
}
