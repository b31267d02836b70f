package dev.grapevine.membership;

/**
 * A member's status as seen by one node. The order is SWIM's precedence: at equal incarnation, the later constant wins.
 */
public enum Status {
    /** The member is not suspected. */
    ALIVE,
    /** A node could not reach the member. It can still refute, and counts as live until the suspicion times out. */
    SUSPECT,
    /** The suspicion timed out. The member stays in the table, is probed with backoff, and may return. */
    FAILED,
    /** The member is gone for good: it left, was forced to, or has failed and was replaced, unlisted or reaped. */
    LEFT
}
