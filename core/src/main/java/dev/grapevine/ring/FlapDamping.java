package dev.grapevine.ring;

import dev.grapevine.core.CoverageProbe;
import java.util.ArrayList;
import java.util.List;

/**
 * Keeps a member that loses its keys again and again from taking them back each time, like route flap damping (RFC
 * 2439). It takes the weight 0 until it has been steady for twice the longest interval between its recent losses.
 */
final class FlapDamping {
    private static final int FLAPS = 3;
    // A choice: longer catches slower flapping, but also unrelated faults.
    private static final long WINDOW_NANOS = 300_000_000_000L;
    // A choice between moving keys less often and leaving a recovered member idle.
    private static final long MIN_HOLD_DOWN_NANOS = 60_000_000_000L;

    private final List<Long> flapNanos = new ArrayList<>();
    private int seenFlaps;
    private long untilNanos;

    /**
     * Returns whether this node should own nothing for now.
     *
     * @param flaps see {@link OwnershipStrategy#flaps}
     */
    boolean isSuppressed(int flaps, RingMembers members, RingContext context) {
        long now = context.nowNanos();
        if (flaps != seenFlaps) onFlap(now);
        seenFlaps = flaps;
        if (now < untilNanos && !othersSuffice(members, context.selfName())) {
            untilNanos = now;
            flapNanos.clear();
        }
        return now < untilNanos;
    }

    private void onFlap(long now) {
        flapNanos.removeIf(nanos -> now - nanos > WINDOW_NANOS);
        flapNanos.add(now);
        if (flapNanos.size() < FLAPS) return;
        long longest = Math.max(now - flapNanos.get(1), flapNanos.get(1) - flapNanos.removeFirst());
        CoverageProbe.RING_MEMBER_DAMPED.hit();
        untilNanos = now + Math.max(MIN_HOLD_DOWN_NANOS, 2 * longest);
    }

    /** If most members flap, the cause is not theirs, and the rest must not get all keys. */
    private static boolean othersSuffice(RingMembers members, String self) {
        long willing = members.live().stream()
                .filter(live -> RingMembers.weight(live.member()) > 0)
                .count();
        long owning = members.live().stream()
                .filter(live -> live.ring().weight() > 0 && !live.name().equals(self))
                .count();
        return 2 * owning >= Math.max(1, willing);
    }
}
