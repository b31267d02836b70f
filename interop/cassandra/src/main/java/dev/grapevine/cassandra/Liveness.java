package dev.grapevine.cassandra;

/** An observer's view of whether a node is up. */
public enum Liveness {
    /** There is no evidence yet, or none is fresh because no node responds. */
    UNKNOWN,
    UP,
    DOWN
}
