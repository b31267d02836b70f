package dev.grapevine.system.soak;

/** Something that a member has noticed outside the checker's workloads. {@link SoakInvariants} says when that is a violation. */
record Complaint(Kind kind, String text) {
    enum Kind {
        /** A workload has thrown, or a message of the {@link TrafficLoad} was lost, repeated or out of order. */
        WRONG,
        /** A call has failed, or a cached row is stale. */
        FAILED,
        /** A rate limiter has decided without the owner of the key. A pause of half a second, as for a heap histogram, does that. */
        FELL_BACK,
        /** A session lacks a write that was acknowledged, is gone, or has outlived its logout. */
        STALE_SESSION,
        /** The member's health has a reason. */
        UNHEALTHY,
        /** Another member was declared failed. */
        MEMBER_FAILED
    }
}
