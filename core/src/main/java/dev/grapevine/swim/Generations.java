package dev.grapevine.swim;

import dev.grapevine.membership.Member;
import dev.grapevine.wire.Hash;

/**
 * Chooses a generation where the wall clock cannot. Two processes of a node must not get the same one, or the others take
 * the writes of the second for those of the first.
 */
public final class Generations {
    /** A choice between the chance of a collision and how far generations run ahead of the time, in milliseconds. */
    public static final long MAX_STEP = 4096;

    private Generations() {}

    /**
     * Returns a generation above {@code last}. If that is ahead of the clock, another process may have continued from it
     * already, as when a volume is restored from a snapshot. So the step depends on the time.
     */
    public static long after(long last, long epochMillis) {
        long step = 1 + Math.floorMod(Hash.mix(epochMillis), Math.clamp(last - epochMillis, 1, MAX_STEP));
        // Members that never heard of the last one must accept this one too.
        long limit = last < MemberOrder.MAX_PLAUSIBLE_GENERATION
                ? MemberOrder.MAX_PLAUSIBLE_GENERATION
                : Member.MAX_GENERATION;
        return Math.min(limit, last + step);
    }
}
