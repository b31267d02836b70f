package dev.grapevine.state;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Marks visible values as expired by this node's wall clock, and indexes the keys that have a deadline. The mark stays
 * with the value, so a clock that steps back revives nothing, and one that was ahead does not affect later writes.
 */
final class Deadlines {
    private static final long NEVER = Long.MAX_VALUE;

    /** @param turns how often the key has waited for another member to purge it */
    record Wait(long rowId, long sinceNanos, int turns) {}

    private final DeadlineIndex upcoming = new DeadlineIndex(); // each row by the first deadline of its live values
    // Rows with an expired value that is not purged yet; oldest first.
    private final LinkedHashMap<Long, Wait> expired = new LinkedHashMap<>();
    private long wallMillis;
    private long nowNanos;

    void setTime(long wallMillis, long nowNanos) {
        this.wallMillis = wallMillis;
        this.nowNanos = nowNanos;
    }

    boolean isEmpty() {
        return upcoming.isEmpty() && expired.isEmpty();
    }

    /** Indexes a change of a visible entry. Returns {@code after} with its expired values marked. */
    Entry onReplaced(long rowId, Entry before, Entry after) {
        Entry marked = mark(after, before);
        long oldMillis = nextDeadlineMillis(before);
        long newMillis = nextDeadlineMillis(marked);
        if (oldMillis != newMillis) {
            if (oldMillis != NEVER) upcoming.remove(oldMillis, rowId);
            if (newMillis != NEVER) upcoming.add(newMillis, rowId);
        }
        if (marked.hasExpiredSibling()) expired.putIfAbsent(rowId, new Wait(rowId, nowNanos, 0));
        else if (before.hasExpiredSibling()) expired.remove(rowId);
        return marked;
    }

    private Entry mark(Entry after, Entry before) {
        List<Sibling> marked = null;
        for (int i = 0; i < after.siblings().size(); i++) {
            if (!hasExpired(after.siblings().get(i), before)) continue;
            if (marked == null) marked = new ArrayList<>(after.siblings());
            marked.set(i, marked.get(i).asExpired());
        }
        return marked == null ? after : new Entry(after.context(), List.copyOf(marked));
    }

    private static long nextDeadlineMillis(Entry entry) {
        if (!entry.hasDeadline()) return NEVER;
        long millis = NEVER;
        for (int i = 0; i < entry.siblings().size(); i++) {
            Sibling sibling = entry.siblings().get(i);
            if (sibling.hasDeadline() && sibling.isLive()) millis = Math.min(millis, sibling.deadlineMillis());
        }
        return millis;
    }

    private boolean hasExpired(Sibling sibling, Entry before) {
        if (!sibling.hasDeadline() || !sibling.isLive()) return false;
        if (sibling.deadlineMillis() <= wallMillis) return true;
        if (!before.hasExpiredSibling()) return false;
        // A peer's copy has no mark, and after a restart of its owner, node state has another dot too.
        for (Sibling old : before.siblings())
            if (old.isExpired()
                    && old.deadlineMillis() == sibling.deadlineMillis()
                    && old.value().equals(sibling.value())) return true;
        return false;
    }

    /** Returns the time until the next deadline, which may have passed; {@link Long#MAX_VALUE} if there is none. */
    long millisUntilNext() {
        return upcoming.isEmpty() ? Long.MAX_VALUE : upcoming.firstDeadlineMillis() - wallMillis;
    }

    /** Returns the row with the next deadline. */
    long nextRowId() {
        return upcoming.firstRowId();
    }

    /** Returns the rows with an expired value that is not purged yet. */
    List<Long> expiredRowIds() {
        return List.copyOf(expired.keySet());
    }

    /** Returns the longest wait for a purge, if it has lasted this long; otherwise null. */
    @Nullable
    Wait longestWait(long nanos) {
        Wait oldest = expired.isEmpty() ? null : expired.firstEntry().getValue();
        return oldest != null && nowNanos - oldest.sinceNanos >= nanos ? oldest : null;
    }

    void waitAgain(long rowId, int turns) {
        expired.putLast(rowId, new Wait(rowId, nowNanos, turns));
    }
}
