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
 * A node's copy of one origin's updates. Each key has one slot, at its newest version from this origin. A peer that
 * reads past the slot receives the key's whole present state.
 *
 * <p>A node that has read up to {@code clock} (scuttlebutt's prefix) may still lack an update: the origin may have
 * overwritten it, and a delta may have been cut before the newer version. So each missing update between {@code
 * complete} and {@code clock} was replaced by one above {@code clock} and up to {@code need}. Once {@code clock}
 * reaches {@code need}, everything up to {@code clock} is here.
 */
final class OriginLog {
    private static final int MOST_AHEAD = 64;

    final Origin origin;
    private final TreeMap<Long, StateKey> slots = new TreeMap<>();
    private final List<Map.Entry<StateKey, Entry>> restored = new ArrayList<>(); // their slots are needed later
    // Most logs never need these two maps.
    private NavigableMap<StateKey, Long> held = Collections.emptyNavigableMap(); // see hold; what was complete then
    private NavigableMap<Long, Long> ahead = Collections.emptyNavigableMap(); // ranges read before those below them
    private long beyond; // XOR of hashes of the slots above the clock
    long counted; // this log's part of the store's hash

    long clock; // read up to here
    long need;
    long complete; // every update up to here is known or was replaced
    long collected; // newest version whose removal was forgotten here
    long storedComplete; // value of complete on the disk
    long storedCollected; // value of collected on the disk
    long spread; // if this node writes the origin: sent to all members up to here
    long changedNanos; // when the clock last advanced
    boolean ended; // the process has ended and will write no more
    long restsSinceNanos = Long.MAX_VALUE;

    OriginLog(Origin origin) {
        this.origin = origin;
    }

    private TreeMap<Long, StateKey> slots() {
        index(Integer.MAX_VALUE);
        return slots;
    }

    /** Makes slots for {@code most} entries from the disk. */
    void index(int most) {
        for (int left = Math.min(most, restored.size()); left > 0; left--) {
            Map.Entry<StateKey, Entry> item = restored.removeLast();
            slots.put(item.getValue().context().get(origin), item.getKey());
        }
    }

    /** Up to this version, every update is visible or was replaced. */
    long seen() {
        long seen = complete;
        if (!held.isEmpty()) for (long each : held.values()) seen = Math.min(seen, each);
        return seen;
    }

    /** An update of a key stays invisible until the bytes of a large value are here. */
    void hold(StateKey key) {
        if (held.isEmpty()) held = new TreeMap<>();
        held.putIfAbsent(key, complete);
    }

    /** Returns whether this log {@link #hold held} the key. */
    boolean release(StateKey key) {
        return !held.isEmpty() && held.remove(key) != null;
    }

    /** The slots above {@code from}, including those above the clock. */
    NavigableMap<Long, StateKey> after(long from) {
        return slots().tailMap(from, false);
    }

    Collection<StateKey> keys() {
        return slots().values();
    }

    /** The newest version of any key, 0 for none. */
    long last() {
        return slots().isEmpty() ? 0 : slots.lastKey();
    }

    boolean isStored() {
        return storedComplete == complete && storedCollected == collected;
    }

    /** The disk now has these values. */
    void stored() {
        storedComplete = complete;
        storedCollected = collected;
    }

    /**
     * A hash of the slots above the clock and of an incomplete prefix. Equal on nodes that have the same; 0 for
     * neither.
     */
    int beyond() {
        long all = isUnsure() ? beyond ^ Hash.mix(~complete) : beyond;
        return (int) (all ^ all >>> 32);
    }

    boolean hasBeyond() {
        return beyond != 0;
    }

    /** Whether an update below the clock may be missing. */
    boolean isUnsure() {
        return complete < clock;
    }

    /** Whether nobody needs this log: its process has ended, and all its values were replaced. */
    boolean isAtRest() {
        return ended && origin.shared() && slots.isEmpty() && restored.isEmpty() && held.isEmpty() && complete == clock;
    }

    /** Whether others can learn something from this log. */
    boolean isOfUse() {
        return (clock > 0 || beyond != 0) && !isAtRest();
    }

    /**
     * Everything that a peer has up to {@code to} was read. The prefix is complete once the clock reaches {@code
     * needed}.
     */
    void read(long to, long needed) {
        if (to <= clock) return;
        for (long slot : slots().subMap(clock, false, to, true).keySet()) beyond ^= Hash.mix(slot);
        clock = to;
        need = Math.max(need, needed);
        if (clock >= need) complete = clock;
    }

    /** Reads a range in which nothing else is needed. If updates below it are missing, it counts once they are here. */
    void read(long from, long to, long needed) {
        if (from <= clock) read(to, needed);
        else if (needed <= to && ahead.size() < MOST_AHEAD) {
            if (ahead.isEmpty()) ahead = new TreeMap<>();
            ahead.merge(from, to, Math::max);
        }
        while (!ahead.isEmpty() && ahead.firstKey() <= clock)
            read(ahead.pollFirstEntry().getValue(), 0);
    }

    /** Everything up to {@code version} is here. */
    void completed(long version) {
        read(version, 0);
        complete = Math.max(complete, version);
    }

    /** Adds the slot of an entry from the disk, whose key has none yet. */
    void add(Map.Entry<StateKey, Entry> item, long version) {
        if (version > clock) move(item.getKey(), 0, version);
        else restored.add(item);
    }

    /** Moves a key's slot from version {@code old} to {@code version}; 0 stands for none. */
    void move(StateKey key, long old, long version) {
        if (old > 0 && slots().remove(old) != null && old > clock) beyond ^= Hash.mix(old);
        if (version > 0 && slots().put(version, key) == null && version > clock) beyond ^= Hash.mix(version);
    }

    /** This log's part in the hash of everything. */
    long term() {
        return isAtRest() ? 0 : term(origin.hash(), clock, beyond());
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
