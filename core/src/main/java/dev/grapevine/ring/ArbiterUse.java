package dev.grapevine.ring;

/** When a member's leases depend on an arbiter. */
public enum ArbiterUse {
    /** It has none. */
    NEVER,
    /** While a member is missing, or all are on one host. */
    WHEN_NEEDED,
    /** At all times. */
    ALWAYS
}
