package dev.grapevine.protocol;

import java.util.BitSet;

/**
 * One member's part in collecting from a subtree: who has reported, and when to report to the parent. That is at once when
 * all have reported, and otherwise a while after the first news, so that a silent member hides only its own subtree.
 *
 * <p>Members are positions in a list that they share. The caller sends the reports, and merges whatever else they carry.
 */
public final class Convergecast {
    private final BitSet awaited;
    private final BitSet reported = new BitSet();
    private final long lingerNanos;
    private long dueNanos = Long.MAX_VALUE;

    /** @param lingerNanos how long an incomplete report waits for more */
    public Convergecast(BitSet members, long lingerNanos) {
        awaited = (BitSet) members.clone();
        this.lingerNanos = lingerNanos;
    }

    /** Adds a child's report, or this member's own. Returns whether any of these members was awaited. */
    public boolean add(BitSet members, long nowNanos) {
        reported.or(members);
        if (!awaited.intersects(members)) return false;
        awaited.andNot(members);
        assert !awaited.intersects(reported) : "a member that has reported is not awaited";
        dueNanos = Math.min(dueNanos, nowNanos + (isComplete() ? 0 : lingerNanos));
        return true;
    }

    public boolean isComplete() {
        return awaited.isEmpty();
    }

    public BitSet awaited() {
        return (BitSet) awaited.clone();
    }

    public BitSet reported() {
        return (BitSet) reported.clone();
    }

    /** Returns whether to report now. After that, only more news makes another report due. */
    public boolean pollDue(long nowNanos) {
        if (nowNanos < dueNanos) return false;
        dueNanos = Long.MAX_VALUE;
        return true;
    }

    public long nextDeadlineNanos() {
        return dueNanos;
    }
}
