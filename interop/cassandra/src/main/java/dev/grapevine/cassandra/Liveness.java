package dev.grapevine.cassandra;

/** Whether a node is up, as far as an observer can tell. */
public enum Liveness {
    /** Nothing has shown it yet. */
    UNKNOWN,
    UP,
    DOWN
}
