package dev.grapevine.state;

import java.util.List;
import java.util.TreeSet;
import java.util.function.Predicate;

/** The keys whose pasts can be forgotten: removals, long pasts, and pasts that needlessly name an ended process. */
final class Garbage {
    static final int SPARE = 2; // extra origins in a past that are not worth forgetting
    private static final int LONGEST = 2; // ended processes that a past may name while members have yet to see it

    private final StateStore store;
    private final int spareOrigins;
    private final TreeSet<StateKey> keys = new TreeSet<>();

    Garbage(StateStore store, int spareOrigins) {
        this.store = store;
        this.spareOrigins = spareOrigins;
    }

    boolean isEmpty() {
        return keys.isEmpty();
    }

    int tombstones() {
        return (int) keys.stream().filter(key -> store.known(key).isTombstone()).count();
    }

    /** The known state of a key has changed. */
    void changed(StateKey key, Entry known) {
        if (isForgettable(known)) keys.add(key);
        else if (!keys.isEmpty()) keys.remove(key);
    }

    private boolean isForgettable(Entry entry) {
        VersionVector past = entry.context();
        int values = entry.siblings().size();
        if (past.size() > (values == 0 ? 0 : values + spareOrigins)) return true;
        if (past.size() == 1) return false; // its values need its only origin
        for (int i = 0; i < past.size(); i++)
            if (store.logs.isOver(past.origin(i)) && !entry.hasValueOf(past.origin(i))) return true;
        return false;
    }

    /** The members changed; see {@link OriginLogs#judge}. */
    void judge(Members members) {
        for (OriginLog log : store.logs.judge(members.writers(), origin -> origin.shared() && members.isOver(origin)))
            for (StateKey key : log.keys()) if (isForgettable(store.known(key))) keys.add(key);
    }

    /**
     * The versions that every member must have seen before the present pasts can be forgotten. Skips pasts that the
     * store itself has not seen completely, so that they do not delay others.
     */
    VersionVector cut(int atMost) {
        VersionVector cut = VersionVector.EMPTY;
        for (StateKey key : keys) {
            VersionVector past = store.known(key).context();
            if (!store.hasSeen(past)) continue;
            if (cut.size() + past.size() > atMost && cut.size() > 0) break;
            cut = cut.join(past);
        }
        return cut;
    }

    /**
     * Every member of this node's view has seen {@code cut}. Forgets the pasts within it and returns the number of
     * keys.
     */
    int collect(VersionVector cut) {
        return forget(past -> past.isIn(cut::covers));
    }

    /**
     * Forgets pasts that name too many ended processes without waiting for all members to see them. This happens if a
     * key is written all the time or members come and go. A node that has not seen them must compare all entries.
     */
    int collectLongest(Predicate<Origin> isOver) {
        return forget(past -> past.size() > LONGEST && past.only(isOver).size() > LONGEST);
    }

    private int forget(Predicate<VersionVector> which) {
        int forgotten = 0;
        for (StateKey key : List.copyOf(keys)) {
            Entry before = store.known(key);
            if (!which.test(before.context()) || !store.hasSeen(before.context())) continue;
            if (store.pending.containsKey(key) && !before.isTombstone()) continue;
            forgotten++;
            store.forget(key, before, before.withoutPast());
        }
        return forgotten;
    }
}
