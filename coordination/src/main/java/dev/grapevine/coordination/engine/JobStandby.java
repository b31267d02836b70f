package dev.grapevine.coordination.engine;

import dev.grapevine.core.Limit;
import dev.grapevine.ring.GroupView;
import dev.grapevine.wire.Hash;

/**
 * Keeps a large group from a thundering herd at a job's lock. A few members ask for it at once, and so does the one
 * that wrote its record last. They may not have the job, so after each second without progress eight times as many ask.
 * This only saves messages: who runs the job is decided by the lock.
 */
final class JobStandby {
    private static final int GROWTH = 8;
    private static final long STEP_NANOS = 1_000_000_000;

    /** A crashed member stalls all reads and the barrier until it is dropped. This is two default leases and their drift. */
    private static final long STALL_NANOS = 9_000_000_000L;

    private final String job;
    private final JobTable table;
    private final Group group;
    private final long draw;
    private long sequence = -1; // of the record
    private long sinceNanos = Long.MAX_VALUE; // there has been work and no progress
    private long readUntilNanos;
    private long readEpoch; // a read starts again in each epoch, unless the reader is gone

    JobStandby(String job, JobTable table) {
        this.job = job;
        this.table = table;
        group = table.group;
        draw = Hash.join(Hash.of(job), Hash.of(group.self));
    }

    private Register version() {
        return table.latest(Keys.JOB_RECORD + job);
    }

    /** Returns whether this member never waits, as in any small group. */
    boolean isFirst() {
        return steps() == 0;
    }

    private int steps() {
        int steps = 0;
        long rank = Math.unsignedMultiplyHigh(draw, group.view.members().size());
        for (rank /= group.limits.get(Limit.FLAT_TREE_MEMBERS); rank > 0; rank /= GROWTH) steps++;
        return steps == 0 || version().writer().equals(group.self) ? 0 : steps;
    }

    /** Notes that some member has the lock, and reads the record. */
    void onRead() {
        noteProgress();
        readUntilNanos = group.nowNanos + STALL_NANOS;
        readEpoch = group.view.epoch();
    }

    private void noteProgress() {
        long latest = version().sequence() + table.latest(Keys.CONTROL + job).sequence();
        if (latest == sequence) return;
        sequence = latest;
        sinceNanos = Long.MAX_VALUE;
        readUntilNanos = 0;
    }

    /** Returns how much longer this member leaves the work that it sees to others. */
    long waitNanos() {
        int steps = steps();
        if (steps == 0) return 0;
        noteProgress();
        if (runsElsewhere()) return STEP_NANOS;
        sinceNanos = Math.min(sinceNanos, group.nowNanos);
        boolean isStalled =
                readEpoch == group.view.epoch() && group.nowNanos < readUntilNanos || !group.barrier.isComplete();
        return sinceNanos + steps * STEP_NANOS + (isStalled ? STALL_NANOS : 0) - group.nowNanos;
    }

    /** A member records the end of its run unless it is dropped from the group. */
    private boolean runsElsewhere() {
        JobRecord record = table.record(job);
        if (!record.isRunning()) return false;
        JobRecord.Attempt attempt = record.attempts().getFirst();
        long startEpoch = LockTable.epochOf(attempt.token());
        return group.since(attempt.member()) <= startEpoch && startEpoch < group.view.epoch() + GroupView.EPOCH_STEP;
    }
}
