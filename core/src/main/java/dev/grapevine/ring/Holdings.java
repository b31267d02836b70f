package dev.grapevine.ring;

import dev.grapevine.internal.Invariant;

/** The slots that this node holds in one ring, and whether the application has let go of those it held before. */
final class Holdings {
    private Assignment owned = Assignment.NONE;
    private Slots releasing = Slots.NONE;
    private long revocation;
    private long released;

    Assignment owned() {
        return owned;
    }

    Slots slots() {
        return owned.slots();
    }

    /** Returns the number of revocations so far. */
    long revocation() {
        return revocation;
    }

    /** Holds exactly these slots from now on; new ones get {@code token}, which is 0 without a quorum. */
    void set(Slots next, long token) {
        if (next.isEmpty() && slots().isEmpty() || next.equals(slots())) return;
        Invariant.check(released <= revocation, "the application confirms only revocations that have happened");
        Slots lost = slots().minus(next);
        if (!lost.isEmpty()) revocation++;
        releasing = releasing.union(lost);
        owned = owned.changeTo(next, token);
        assert isReleased() == releasing.isEmpty()
                : "slots are being released exactly while a revocation is unconfirmed";
    }

    void clear() {
        set(Slots.NONE, 0);
    }

    void onReleased(long revocation) {
        released = Math.clamp(revocation, released, this.revocation);
        if (isReleased()) releasing = Slots.NONE;
    }

    /** Returns the revoked slots that the application may still be working on. */
    Slots releasing() {
        return releasing;
    }

    /** Returns whether the application has confirmed every revocation. */
    boolean isReleased() {
        return released == revocation;
    }
}
