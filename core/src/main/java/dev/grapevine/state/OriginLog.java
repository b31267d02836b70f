package dev.grapevine.state;

import dev.grapevine.wire.Hash;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * A node's compacted log of one origin's updates. Each key has one slot, at its newest version from this origin. A peer
 * that reads past the slot receives the key's whole current entry.
 *
 * <p>A node that has read up to {@code clock} (Scuttlebutt's prefix) may still lack an update: the origin may have
 * overwritten it, and a delta may have been truncated before the newer version. The invariant is that each missing
 * update between {@code complete} and {@code clock} was overwritten by one above {@code clock} and at most {@code
 * need}. Once {@code clock} reaches {@code need}, the prefix is complete.
 */
final class OriginLog {
    private static final int MAX_AHEAD = 64;

    final Origin origin;
    private final TreeMap<Long, StateKey> slots = new TreeMap<>();
    private final List<Map.Entry<StateKey, Entry>> restored = new ArrayList<>(); // loaded from disk; indexed lazily
    // Most logs never need these two maps.
    private NavigableMap<StateKey, Long> held =
            Collections.emptyNavigableMap(); // see hold; the value of complete at that time
    private NavigableMap<Long, Long> ahead = Collections.emptyNavigableMap(); // ranges that arrived out of order
    private long beyond; // XOR of hashes of the slots above the clock
    long hashedTerm; // this log's current term in the store's hash

    long clock; // read up to here
    long need;
    long complete; // every update up to here is known or was overwritten
    long collected; // highest version whose tombstone was collected here
    long storedComplete; // persisted value of complete
    long storedCollected; // persisted value of collected
    long broadcastUpTo; // for a local origin: broadcast up to here
    long changedNanos; // when the clock last advanced
    boolean ended; // the process has ended and will write no more
    long retiredSinceNanos = Long.MAX_VALUE;

    OriginLog(Origin origin) {
        this.origin = origin;
    }

    private TreeMap<Long, StateKey> slots() {
        index(Integer.MAX_VALUE);
        return slots;
    }

    /** Indexes up to {@code limit} entries that were loaded from disk. */
    void index(int limit) {
        for (int remaining = Math.min(limit, restored.size()); remaining > 0; remaining--) {
            Map.Entry<StateKey, Entry> item = restored.removeLast();
            slots.put(item.getValue().context().get(origin), item.getKey());
        }
    }

    /** Returns the version up to which every update is visible or was overwritten. */
    long visibleVersion() {
        long visibleVersion = complete;
        if (!held.isEmpty()) for (long version : held.values()) visibleVersion = Math.min(visibleVersion, version);
        return visibleVersion;
    }

    /** Keeps a key's update invisible until the bytes of its large value arrive. */
    void hold(StateKey key) {
        if (held.isEmpty()) held = new TreeMap<>();
        held.putIfAbsent(key, complete);
    }

    /** Releases a key and returns whether it was {@linkplain #hold held}. */
    boolean release(StateKey key) {
        return !held.isEmpty() && held.remove(key) != null;
    }

    /** Returns the slots above {@code from}, including those above the clock. */
    NavigableMap<Long, StateKey> after(long from) {
        return slots().tailMap(from, false);
    }

    Collection<StateKey> keys() {
        return slots().values();
    }

    /** Returns the newest version of any key, 0 for none. */
    long last() {
        return slots().isEmpty() ? 0 : slots.lastKey();
    }

    boolean isStored() {
        return storedComplete == complete && storedCollected == collected;
    }

    /** Records that the current progress has been persisted. */
    void markStored() {
        storedComplete = complete;
        storedCollected = collected;
    }

    /** Returns a hash of the slots above the clock and of an incomplete prefix; 0 if there is neither. */
    int beyond() {
        long hash = mayHaveGap() ? beyond ^ Hash.mix(~complete) : beyond;
        return (int) (hash ^ hash >>> 32);
    }

    boolean hasBeyond() {
        return beyond != 0;
    }

    /** Returns whether an update below the clock may be missing. */
    boolean mayHaveGap() {
        return complete < clock;
    }

    /** Returns whether the log is retired: its process has ended, and all its values were overwritten. */
    boolean isRetired() {
        return ended && origin.shared() && slots.isEmpty() && restored.isEmpty() && held.isEmpty() && complete == clock;
    }

    /** Returns whether the log has anything to offer to peers. */
    boolean isActive() {
        return (clock > 0 || beyond != 0) && !isRetired();
    }

    /** Advances the clock to {@code to}. The prefix is complete once the clock reaches {@code needed}. */
    void read(long to, long needed) {
        if (to <= clock) return;
        for (long slot : slots().subMap(clock, false, to, true).keySet()) beyond ^= Hash.mix(slot);
        clock = to;
        need = Math.max(need, needed);
        if (clock >= need) complete = clock;
    }

    /** Records that a range was read. A self-contained range above the clock is buffered until the gap closes. */
    void read(long from, long to, long needed) {
        if (from <= clock) read(to, needed);
        else if (needed <= to && ahead.size() < MAX_AHEAD) {
            if (ahead.isEmpty()) ahead = new TreeMap<>();
            ahead.merge(from, to, Math::max);
        }
        while (!ahead.isEmpty() && ahead.firstKey() <= clock)
            read(ahead.pollFirstEntry().getValue(), 0);
    }

    /** Marks everything up to {@code version} as complete. */
    void markComplete(long version) {
        read(version, 0);
        complete = Math.max(complete, version);
    }

    /** Adds the slot of an entry loaded from disk, whose key has none yet. */
    void add(Map.Entry<StateKey, Entry> item, long version) {
        if (version > clock) move(item.getKey(), 0, version);
        else restored.add(item);
    }

    /** Moves a key's slot from version {@code old} to {@code version}; 0 stands for none. */
    void move(StateKey key, long old, long version) {
        if (old > 0 && slots().remove(old) != null && old > clock) beyond ^= Hash.mix(old);
        if (version > 0 && slots().put(version, key) == null && version > clock) beyond ^= Hash.mix(version);
    }

    /** Returns this log's term in the store's hash. */
    long term() {
        return isRetired() ? 0 : term(origin.hash(), clock, beyond());
    }

    static long term(long origin, long clock, int beyond) {
        if (clock == 0 && beyond == 0) return 0;
        return Hash.join(origin, beyond == 0 ? clock : Hash.join(clock, beyond));
    }

    @Override
    public String toString() {
        return origin + " clock " + clock + " need " + need + " complete " + complete + " collected " + collected
                + " slots " + slots() + " held " + held;
    }
}
