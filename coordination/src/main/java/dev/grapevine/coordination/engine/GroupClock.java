package dev.grapevine.coordination.engine;

import java.util.List;

/** The time by which jobs run: the median of the members' wall clocks, in milliseconds since 1970. No minority can move it. */
final class GroupClock {
    /** A clock that is further off is wrong, and may be corrected at any time. */
    static final long MAX_SKEW_MILLIS = 10_000;

    private final Group group;
    private long lower = -1; // of the two clocks in the middle at the last read, which may be the same
    private long higher;
    private long readNanos;

    GroupClock(Group group) {
        this.group = group;
    }

    /** Notes the clocks, in ascending order, and returns their {@link #median}. */
    long onRead(List<Long> clocks, long passed) {
        lower = clocks.get((clocks.size() - 1) / 2);
        higher = clocks.get(clocks.size() / 2);
        readNanos = group.nowNanos;
        return median(passed);
    }

    /**
     * Returns the last median, advanced by the monotonic clock. Of two, it is the lower, so that nothing runs early, unless
     * that one has been set back. If the higher is hours ahead, the schedule rather waits for the lower, for as long as that
     * repeats nothing.
     *
     * @param passed a time that the job has already reached. So two jobs may follow different clocks
     */
    private long median(long passed) {
        long elapsed = (group.nowNanos - readNanos) / 1_000_000;
        boolean isFarAhead = higher + elapsed > passed + JobPolicy.MAX_CLOCK_STEP;
        long tolerance = isFarAhead ? JobPolicy.MAX_CLOCK_STEP : MAX_SKEW_MILLIS;
        return (lower + elapsed < passed - tolerance ? higher : lower) + elapsed;
    }

    boolean hasBeenRead() {
        return lower >= 0;
    }

    /** Returns the later of this node's wall clock and the {@link #median} for a job. */
    long estimate(JobRecord job) {
        return hasBeenRead() ? Math.max(group.epochMillis, median(job.cursor())) : group.epochMillis;
    }
}
