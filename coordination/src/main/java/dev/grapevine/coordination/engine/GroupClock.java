package dev.grapevine.coordination.engine;

import java.util.List;

/** The time by which jobs run: the median of the members' wall clocks, in milliseconds since 1970. No minority can move it. */
final class GroupClock {
    /** A clock that is further off is wrong, and may be corrected at any time. */
    static final long MAX_SKEW_MILLIS = 10_000;

    private final Group group;
    private long readMillis = -1;
    private long readNanos;

    GroupClock(Group group) {
        this.group = group;
    }

    /**
     * Returns the median. Of two, it is the lower, so that nothing runs early, unless that one has been set back.
     * If the higher is hours ahead, the schedule rather waits for the lower, for as long as that repeats nothing.
     *
     * @param clocks in ascending order
     * @param passed a time that the group has already reached
     */
    long onRead(List<Long> clocks, long passed) {
        long lower = clocks.get((clocks.size() - 1) / 2);
        long higher = clocks.get(clocks.size() / 2);
        long tolerance = higher > passed + JobPolicy.MAX_CLOCK_STEP ? JobPolicy.MAX_CLOCK_STEP : MAX_SKEW_MILLIS;
        readMillis = lower < passed - tolerance ? higher : lower;
        readNanos = group.nowNanos;
        return readMillis;
    }

    boolean hasBeenRead() {
        return readMillis >= 0;
    }

    /** Returns the later of this node's wall clock and the last median, advanced by the monotonic clock. */
    long estimate() {
        return hasBeenRead()
                ? Math.max(group.epochMillis, readMillis + (group.nowNanos - readNanos) / 1_000_000)
                : group.epochMillis;
    }
}
