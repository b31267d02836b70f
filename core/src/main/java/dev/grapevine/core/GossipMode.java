package dev.grapevine.core;

/** Which side sends news when two nodes exchange rumors. */
public enum GossipMode {
    /** The calling node offers what it has. */
    PUSH,
    /** The calling node asks for what it lacks. */
    PULL,
    /** Both. */
    PUSH_PULL
}
