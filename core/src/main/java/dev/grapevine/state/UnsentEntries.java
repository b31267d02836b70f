package dev.grapevine.state;

import java.util.Arrays;
import java.util.BitSet;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The entries that the responder of a {@link FullReconciliation} has yet to send for one request. Each is sent once, as it is
 * when its turn comes.
 *
 * <p>The peer will adopt the versions that were complete when the session began, and only those tell it what a pruned
 * version vector has overwritten. So what is collected meanwhile on the strength of later versions is sent as if it had not been.
 */
final class UnsentEntries {
    private final StateStore store;
    private final VersionVector completed;
    private final long[] ids; // ascending; a million keys would take too much time and memory
    private final BitSet taken = new BitSet(); // the indexes of ids that were sent or moved to keys
    private final LinkedHashMap<StateKey, VersionVector> keys = new LinkedHashMap<>(); // with the vector to keep
    private int next; // the first index that is not taken

    UnsentEntries(StateStore store, VersionVector completed, long[] ids, Collection<StateKey> keys) {
        this.store = store;
        this.completed = completed;
        this.ids = ids;
        for (StateKey key : keys) {
            this.keys.put(key, VersionVector.EMPTY);
            take(key, store.entryOf(key));
        }
        // An entry whose own id was taken could not be followed through a change, so it goes by its name.
        for (long id : store.movedIds())
            if (takeId(id) && store.keyOfId(id) instanceof StateKey key) this.keys.put(key, VersionVector.EMPTY);
    }

    boolean isEmpty() {
        return next == ids.length && keys.isEmpty();
    }

    /** Returns whether this key is to be sent by its name. */
    boolean lists(StateKey key) {
        return keys.containsKey(key);
    }

    /** Follows an entry that has changed, since its id no longer leads to it. */
    void onReplaced(StateKey key, Entry before) {
        if (!take(key, before) && !keys.containsKey(key)) return;
        // Node state has a single writer, whose versions overwrite only lower ones.
        boolean mayPrune = !key.isShared() || before.context().isCoveredBy(completed::covers);
        keys.merge(key, mayPrune ? VersionVector.EMPTY : before.context(), VersionVector::join);
    }

    /** Removes and returns the next entry; null for an id that the store does not have. */
    @Nullable
    KeyedEntry poll() {
        Map.Entry<StateKey, VersionVector> first = keys.pollFirstEntry();
        if (first != null) {
            Entry entry = store.entryOf(first.getKey());
            return new KeyedEntry(first.getKey(), new Entry(entry.context().join(first.getValue()), entry.siblings()));
        }
        StateKey key = store.keyOfId(ids[next]);
        take(next);
        return key == null ? null : new KeyedEntry(key, store.entryOf(key));
    }

    // An entry gets a former id again when its vector is pruned, so an id must count only once.
    private boolean take(StateKey key, Entry entry) {
        if (next == ids.length || entry.isAbsent()) return false;
        long id = entry.id(key);
        StateKey holder = store.keyOfId(id); // another key may have the same id
        return (holder == null || holder.equals(key)) && takeId(id);
    }

    private boolean takeId(long id) {
        int index = Arrays.binarySearch(ids, next, ids.length, id);
        if (index < 0 || taken.get(index)) return false;
        take(index);
        return true;
    }

    private void take(int index) {
        taken.set(index);
        next = taken.nextClearBit(next);
    }
}
