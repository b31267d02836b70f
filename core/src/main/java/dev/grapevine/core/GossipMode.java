package dev.grapevine.core;

/** The direction in which updates flow when two nodes gossip. */
public enum GossipMode {
    /** The initiator offers what it has. */
    PUSH,
    /** The initiator requests what it lacks. */
    PULL,
    /** Both. */
    PUSH_PULL
}
