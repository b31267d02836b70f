package dev.grapevine.state;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Marks visible values as expired by this node's wall clock, and indexes the keys that have a deadline. The mark stays
 * with the value, so a clock that steps back revives nothing, and one that was ahead does not affect later writes.
 */
final class Deadlines {
    private record Deadline(long millis, StateKey key) implements Comparable<Deadline> {
        @Override
        public int compareTo(Deadline other) {
            return millis == other.millis ? key.compareTo(other.key) : Long.compare(millis, other.millis);
        }
    }

    /** @param turns how often the key has waited for another member to purge it */
    record Wait(StateKey key, long sinceNanos, int turns) {}

    private final TreeSet<Deadline> upcoming = new TreeSet<>();
    // Keys with an expired value that is not purged yet; oldest first.
    private final LinkedHashMap<StateKey, Wait> expired = new LinkedHashMap<>();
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
    Entry onReplaced(StateKey key, Entry before, Entry after) {
        for (Sibling sibling : before.siblings())
            if (sibling.hasDeadline()) upcoming.remove(new Deadline(sibling.deadlineMillis(), key));
        List<Sibling> marked = new ArrayList<>(after.siblings());
        marked.replaceAll(sibling -> hasExpired(sibling, before) ? sibling.asExpired() : sibling);
        for (Sibling sibling : marked)
            if (sibling.hasDeadline() && sibling.isLive()) upcoming.add(new Deadline(sibling.deadlineMillis(), key));
        if (marked.stream().anyMatch(Sibling::isExpired)) expired.putIfAbsent(key, new Wait(key, nowNanos, 0));
        else expired.remove(key);
        return new Entry(after.context(), List.copyOf(marked));
    }

    private boolean hasExpired(Sibling sibling, Entry before) {
        if (!sibling.hasDeadline() || !sibling.isLive()) return false;
        if (sibling.deadlineMillis() <= wallMillis) return true;
        // A peer's copy has no mark, and after a restart of its owner, node state has another dot too.
        for (Sibling old : before.siblings())
            if (old.isExpired()
                    && old.deadlineMillis() == sibling.deadlineMillis()
                    && old.value().equals(sibling.value())) return true;
        return false;
    }

    /** Returns the time until the next deadline, which may have passed; {@link Long#MAX_VALUE} if there is none. */
    long millisUntilNext() {
        return upcoming.isEmpty() ? Long.MAX_VALUE : upcoming.first().millis() - wallMillis;
    }

    /** Returns a key with a value that is past its deadline and not marked yet; null if there is none. */
    @Nullable
    StateKey firstDue() {
        return millisUntilNext() <= 0 ? upcoming.first().key() : null;
    }

    /** Returns the keys with an expired value that is not purged yet. */
    List<StateKey> expiredKeys() {
        return List.copyOf(expired.keySet());
    }

    /** Returns the longest wait for a purge, if it has lasted this long; otherwise null. */
    @Nullable
    Wait longestWait(long nanos) {
        Wait oldest = expired.isEmpty() ? null : expired.firstEntry().getValue();
        return oldest != null && nowNanos - oldest.sinceNanos >= nanos ? oldest : null;
    }

    void waitAgain(StateKey key, int turns) {
        expired.putLast(key, new Wait(key, nowNanos, turns));
    }
}
