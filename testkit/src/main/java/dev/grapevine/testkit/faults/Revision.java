package dev.grapevine.testkit.faults;

import dev.grapevine.RingOptions;

/**
 * The settings that a rollout can change.
 *
 * @param number 1 at the start
 */
record Revision(int number, RingOptions ringOptions, boolean hasArbiter, Defect defect) {
    /** What is wrong with the pods of a bad rollout. */
    enum Defect {
        NONE,
        WRONG_KEY,
        BLOCKED_PORT,
        WRONG_RING_SIZE,
        OTHER_ARBITER,
        SMALL_HEAP
    }

    Revision next(RingOptions otherOptions, boolean addsArbiter) {
        return new Revision(number + 1, otherOptions, hasArbiter || addsArbiter, defect);
    }

    Revision with(Defect other) {
        int size = ringOptions.expectedMembers().orElse(3);
        return new Revision(
                number, other == Defect.WRONG_RING_SIZE ? resized(10 * size) : ringOptions, hasArbiter, other);
    }

    RingOptions resized(int expectedMembers) {
        RingOptions options = RingOptions.exclusive(expectedMembers).withLeaseTime(ringOptions.leaseTime());
        return options.withGracePeriod(ringOptions.gracePeriod());
    }
}
