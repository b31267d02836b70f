package dev.grapevine.ring;

import dev.grapevine.core.CoverageProbe;
import java.util.ArrayList;
import java.util.List;

/**
 * Takes the keys from a member that is unresponsive again and again, like route flap damping (RFC 2439). A flap is a long
 * pause, or a silence that has cost the member its keys. From the second flap on, the member announces that it is
 * unsteady. From the third, it takes the weight 0 if enough others are steady. Both last until it has not flapped for
 * twice the longest interval between its recent flaps.
 *
 * <p>In a ring with leases, a member also starts out unsteady, since its initial sync can keep it too busy to renew one. That ends
 * with the sync, or when it had to take keys.
 */
final class FlapDamping {
    private static final int FLAPS = 3;
    // A choice: longer catches slower flapping, but also unrelated faults.
    private static final long WINDOW_NANOS = 300_000_000_000L;
    // A choice between moving keys less often and leaving a recovered member idle.
    private static final long MIN_HOLD_DOWN_NANOS = 60_000_000_000L;
    // A process that is starting stalls for reasons that pass.
    private static final long START_UP_NANOS = MIN_HOLD_DOWN_NANOS / 2;
    // So the same pauses count in every kind of ring.
    private static final long LONG_PAUSE_NANOS = ClaimOwnership.VALID_NANOS;

    private final List<Long> flapNanos = new ArrayList<>();
    private boolean isStarting;
    private int seenLosses;
    private long unsteadyUntilNanos;
    private long suppressedUntilNanos;
    private RingMembers counted = RingMembers.NONE;
    private Configuration countedIn = Configuration.NONE;
    private boolean othersSuffice; // among those

    FlapDamping(boolean hasLeases) {
        isStarting = hasLeases;
    }

    void onPause(long pauseNanos, long nowNanos) {
        if (pauseNanos >= LONG_PAUSE_NANOS) onFlap(nowNanos);
    }

    /**
     * Returns whether this node should own nothing for now.
     */
    @SuppressWarnings("ReferenceEquality") // the same instance means that nothing changed
    boolean isSuppressed(OwnershipStrategy ownership, Holdings holdings, RingMembers members, RingContext context) {
        isStarting =
                isStarting && !context.node().isInSync() && holdings.slots().isEmpty();
        if (isStarting && Obstacle.ofMembership(context.node()) != null) return true; // it knows no others yet
        if (ownership.flaps() != seenLosses) onFlap(context.nowNanos());
        seenLosses = ownership.flaps();
        if (!isStarting && context.nowNanos() >= suppressedUntilNanos) return false;
        Configuration configuration = ownership.configuration();
        if (members != counted || configuration != countedIn)
            othersSuffice = othersSuffice(members, configuration, context.selfName());
        counted = members;
        countedIn = configuration;
        return othersSuffice;
    }

    /** Returns whether others should not count on this node to take over their keys. */
    boolean isUnsteady(long nowNanos) {
        return isStarting || nowNanos < unsteadyUntilNanos;
    }

    boolean isStarting() {
        return isStarting;
    }

    private void onFlap(long now) {
        // A pause and the loss of keys that it causes are one flap.
        boolean isSame = !flapNanos.isEmpty() && now - flapNanos.getLast() < LONG_PAUSE_NANOS;
        if (isSame || now < START_UP_NANOS) return;
        flapNanos.removeIf(nanos -> now - nanos > WINDOW_NANOS);
        flapNanos.add(now);
        if (flapNanos.size() == 1) return;
        long longest = 0;
        for (int i = 1; i < flapNanos.size(); i++) longest = Math.max(longest, flapNanos.get(i) - flapNanos.get(i - 1));
        unsteadyUntilNanos = now + Math.max(MIN_HOLD_DOWN_NANOS, 2 * longest);
        if (flapNanos.size() < FLAPS) return;
        CoverageProbe.RING_MEMBER_DAMPED.hit();
        flapNanos.removeFirst();
        suppressedUntilNanos = unsteadyUntilNanos;
    }

    /** If most members flap, the cause is not theirs, and the rest must not get all keys. */
    private static boolean othersSuffice(RingMembers members, Configuration configuration, String self) {
        // A member that was evicted owns nothing, and may be listed as live for minutes more.
        List<RingMembers.Live> present = members.live().stream()
                .filter(live -> configuration.epoch() == 0
                        || configuration.indexOf(live.name()) >= 0
                        || live.name().equals(self))
                .toList();
        long willing = present.stream()
                .filter(live -> RingMembers.weight(live.member()) > 0)
                .count();
        long steadyOwners = present.stream()
                .filter(live -> live.ring().weight() > 0
                        && !live.ring().isUnsteady()
                        && !live.name().equals(self))
                .count();
        return 2 * steadyOwners >= Math.max(1, willing);
    }
}
