package dev.grapevine.caffeine;

/**
 * A reason why evictions may go on without reaching this node.
 *
 * @param member whom it is about; this node for {@code CUT_OFF} and {@code REPORTED}
 */
record StalenessRisk(Cause cause, String member) {
    enum Cause {
        /** The member has failed, and nothing shows that its process has ended. */
        SILENT,
        /** The member's host refuses connections. It has most likely crashed, but a firewall does the same. */
        REFUSING,
        /** The member was silent, and is no longer in the member list. */
        REMOVED,
        /** Another member reports one that was removed, maybe before this node started. */
        REPORTED,
        /** This node has not joined, or hears from nobody. */
        CUT_OFF
    }

    /** Returns whether the cluster has given up on the member, which becomes ever less likely to run. */
    boolean fades() {
        return cause == Cause.REMOVED || cause == Cause.REPORTED;
    }

    @Override
    public String toString() {
        return switch (cause) {
            case SILENT -> member + " does not answer, but may still run";
            case REFUSING -> member + " has crashed, or is behind a firewall";
            case REMOVED -> member + " was removed, but may still run";
            case REPORTED -> "a member was removed, but may still run";
            case CUT_OFF -> "this node is cut off from the cluster";
        };
    }
}
