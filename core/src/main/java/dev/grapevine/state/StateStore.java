package dev.grapevine.state;

import dev.grapevine.state.Snapshot.Saved;
import dev.grapevine.transfer.ContentId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The replicated state of one node: entries by key, and the order of each origin's updates. The store merges pieces of
 * other stores and forgets removals. {@link StateReplica} decides what to send, to which peer and when.
 *
 * <p>The state of a key is always the join of everything received. {@link Shown} has what readers see of it.
 * {@link Garbage} decides what to forget, and {@link Snapshot} fills a new store.
 *
 * <p>One invariant keeps removed values from coming back. If a store has <em>completed</em> an origin up to a version,
 * it knows every update up to that version or a later one that replaced it, with everything those replaced. A store
 * forgets a removal only after it has completed all that the removal replaced. So a completed update that is not here
 * was replaced, and the store ignores old copies of it ({@link Entry#merge}). A store completes more in two ways only:
 * it reads another store's slots in order, if it has completed what that store has forgotten ({@link Segment}, {@link
 * OriginLog}), or it compares all entries and then has what the other store has ({@link #reset}).
 *
 * <p>Entries with the same past have the same values. An old copy that also brings news, from an unreachable node that
 * wrote to the key, would break that: the store ignores its old value, but the removal that explains this was
 * forgotten. So the store makes the removal again ({@link #renew}).
 */
public final class StateStore {

    final Shown shown = new Shown();
    final OriginLogs logs = new OriginLogs();
    final Contents contents = new Contents();
    final TreeMap<StateKey, Entry> pending = new TreeMap<>(); // known, but bytes of large values are missing
    final Garbage garbage;
    Watcher watcher = (key, before, after) -> {};
    private final TreeSet<StateKey> unnamed = new TreeSet<>(); // their past lacks a replacing write

    /** Called for each change of a key's known state, and again when that becomes visible. */
    @FunctionalInterface
    interface Watcher {
        /** {@link Entry#ABSENT} stands for none. */
        void replaced(StateKey key, Entry before, Entry after);
    }

    StateStore() {
        this(Garbage.SPARE);
    }

    StateStore(int spareOrigins) {
        garbage = new Garbage(this, spareOrigins);
    }

    // ---- visible state ----

    /** The visible entry of a key, including a tombstone; null if there is none. */
    public @Nullable Entry get(StateKey key) {
        return shown.entries.get(key);
    }

    /** All visible entries by key, including tombstones; a view. */
    public NavigableMap<StateKey, Entry> entries() {
        return Collections.unmodifiableNavigableMap(shown.entries);
    }

    /** Number of keys with a value. */
    public int size() {
        return shown.size();
    }

    /** Number of remembered removals. */
    public int tombstones() {
        return garbage.tombstones();
    }

    /** Equal on stores that show the same values. */
    public long contentHash() {
        return shown.contentHash();
    }

    /** Whether all known values are visible, and no others. */
    boolean isSettled() {
        return pending.isEmpty() && !shown.hasInherited();
    }

    /** Up to this version, every update of {@code origin} is visible or was replaced. */
    public long visibleVersion(Origin origin) {
        OriginLog log = logs.get(origin);
        return log == null ? 0 : log.seen();
    }

    boolean hasSeen(VersionVector past) {
        return past.isIn((origin, version) -> visibleVersion(origin) >= version);
    }

    /** The known origins, in the order in which they became known. */
    public Collection<Origin> origins() {
        return logs.origins();
    }

    // ---- known state ----

    /** The known state of a key, visible or not; {@link Entry#ABSENT} for nothing. */
    Entry known(StateKey key) {
        Entry waiting = pending.isEmpty() ? null : pending.get(key);
        return waiting == null ? shown.get(key) : waiting;
    }

    private boolean completed(Origin origin, long version) {
        OriginLog log = logs.get(origin);
        return log != null && log.complete >= version;
    }

    // ---- writing, always as an origin of this node ----

    /** Writes a value. Returns the version. */
    long put(Origin own, StateKey key, @Nullable VersionVector seen, Value value, long stamp) {
        VersionVector past = seen == null ? shown.get(key).context() : seen;
        Sibling sibling = new Sibling(own, next(own), stamp, value);
        return write(own, key, entry -> entry.written(past, sibling));
    }

    /**
     * Gives facts of an earlier process of this node new versions. The caller must add the result to this store. Other
     * nodes show the old facts until they have all of these.
     */
    List<Saved> numberAnew(Origin own, List<Map.Entry<StateKey, Value>> facts) {
        if (facts.isEmpty()) return List.of();
        OriginLog log = logs.of(own);
        long before = log.clock;
        log.completed(before + facts.size());
        log.need = log.clock;
        facts.sort((one, other) -> one.getKey().compareTo(other.getKey())); // mostly they are in order
        List<Saved> numbered = new ArrayList<>(facts.size());
        facts.forEach(fact -> {
            Entry only = Entry.of(new Sibling(own, before + numbered.size() + 1, 0, fact.getValue()));
            numbered.add(new Saved(fact.getKey(), only, only));
        });
        return numbered;
    }

    /** Removes a value. Returns the version, 0 if there was nothing to remove. */
    long remove(Origin own, StateKey key, @Nullable VersionVector seen) {
        Entry visible = shown.get(key);
        if (visible.isTombstone()) return 0;
        VersionVector past = seen == null ? visible.context() : seen;
        long version = next(own);
        return write(own, key, entry -> entry.removed(past, own, version));
    }

    /**
     * Removes the values of a key whose bytes no node has. The values that they had replaced do not return.
     *
     * @return the version of the removal
     */
    long giveUp(Origin own, StateKey key) {
        Entry known = known(key);
        List<Sibling> here = new ArrayList<>(known.siblings());
        here.removeIf(each -> !each.value().isPresent());
        Entry after = new Entry(known.context().with(own, next(own)), List.copyOf(here));
        return write(own, key, entry -> after);
    }

    /**
     * Adds a new update to each entry whose past lacks the write that replaced a value.
     *
     * @return whether there were any
     */
    boolean renew(Origin own) {
        if (unnamed.isEmpty()) return false;
        boolean any = false;
        for (StateKey key : unnamed) {
            if (known(key).equals(Entry.ABSENT)) continue;
            long version = next(own);
            write(own, key, entry -> entry.with(own, version));
            any = true;
        }
        unnamed.clear();
        return any;
    }

    /** Other nodes count updates of {@code own} that this node never made. Gives its values new versions above those. */
    void renumber(Origin own, long version) {
        OriginLog log = logs.of(own);
        log.read(version, 0);
        logs.changed(log);
        renumber(own, own);
    }

    /** Gives the values of {@code before}, which is an origin of this node too, new versions of {@code own}. */
    void renumber(Origin before, Origin own) {
        OriginLog log = logs.get(before);
        if (log == null) return;
        for (StateKey key : List.copyOf(log.keys())) {
            long next = next(own);
            write(own, key, entry -> entry.renumbered(before, own, next));
        }
    }

    private long next(Origin own) {
        return logs.of(own).clock + 1;
    }

    private long write(Origin own, StateKey key, UnaryOperator<Entry> change) {
        Entry before = known(key);
        Entry visible = shown.get(key);
        Entry after = change.apply(before);
        replace(key, before, after);
        OriginLog log = logs.of(own);
        if (pending.containsKey(key)) { // a node sees its own writes at once
            log.release(key);
            shown.put(key, change.apply(visible));
        }
        long version = after.context().get(own);
        log.read(version, 0);
        logs.changed(log);
        return version;
    }

    // ---- merging ----

    /**
     * Merges a segment of another store's updates, even if earlier ones are missing.
     *
     * @param earlier the keys in earlier segments of the same message
     */
    void apply(Segment segment, Set<StateKey> earlier) {
        OriginLog log = logs.of(segment.origin());
        if (segment.forgotten() > log.complete) return;
        long to = segment.to();
        long need = segment.need();
        for (Segment.Item item : segment.items()) {
            Entry entry = item.entry();
            if (entry != null) {
                earlier.add(item.key());
                merge(item.key(), entry); // even if it was read before: later segments may refer to it
            } else if (item.version() > log.clock && !earlier.contains(item.key())) {
                // The segment with this entry was ignored. The entry may have replaced anything that is missing up to
                // here.
                to = Math.min(to, item.version() - 1);
                need = Math.max(
                        need, Math.max(segment.to(), segment.items().getLast().version()));
            }
        }
        log.read(segment.from(), to, need);
        logs.changed(log);
    }

    /** Merges another store's state of a key. */
    void merge(StateKey key, Entry theirs) {
        if (theirs.context().isIn(this::completed)) return; // an old copy: everything in it is known or was replaced
        Entry before = known(key);
        Entry after = before.merge(theirs, this::completed);
        if (!after.equals(before)) replace(key, before, theirs, after);
    }

    private void replace(StateKey key, Entry before, Entry theirs, Entry after) {
        if (key.isShared() && after.hidesWhatReplaced(before, theirs)) unnamed.add(key); // facts have one writer
        replace(key, before, after);
    }

    /** Changes the known state of a key, and shows it if the bytes of its values are here. */
    void replace(StateKey key, Entry before, Entry known) {
        for (Sibling each : known.siblings()) {
            ContentId id = each.value().id();
            if (id != null && each.value().isPresent()) arrived(id, each.value());
        }
        Entry after = contents.filled(known);
        contents.replaced(key, before, after);
        boolean isWhole = after.isWhole();
        shown.isPresent(key);
        VersionVector now = after.context();
        for (int i = 0; i < now.size(); i++) {
            long old = before.context().get(now.origin(i));
            if (old == now.version(i)) continue;
            OriginLog log = logs.of(now.origin(i));
            if (!isWhole) log.hold(key);
            log.move(key, old, now.version(i));
            logs.changed(log);
        }
        garbage.changed(key, after);
        if (isWhole && !pending.containsKey(key)) shown.put(key, after);
        else pending.put(key, after);
        watcher.replaced(key, before, after);
        if (isWhole) settle(key, after);
    }

    /** The bytes of a large value are here. */
    void arrived(ContentId id, Value value) {
        if (!contents.arrived(id, value)) return;
        for (Map.Entry<StateKey, Entry> each : List.copyOf(pending.entrySet())) {
            Entry filled = contents.filled(each.getValue());
            pending.put(each.getKey(), filled);
            settle(each.getKey(), filled);
        }
    }

    // Makes a key visible if all its bytes are here.
    private void settle(StateKey key, Entry known) {
        if (!known.isWhole() || pending.remove(key) == null) return;
        logs.release(key);
        shown.put(key, known);
        watcher.replaced(key, known, known);
    }

    // ---- forgetting ----

    /** Forgets the part of a key's past that {@code after} lacks; everything for {@link Entry#ABSENT}. */
    void forget(StateKey key, Entry before, Entry after) {
        VersionVector past = before.context();
        for (int i = 0; i < past.size(); i++) {
            OriginLog log = logs.get(past.origin(i));
            if (log == null) continue;
            log.move(key, past.version(i), after.context().get(log.origin));
            log.collected = Math.max(log.collected, past.version(i));
            logs.changed(log);
        }
        forgetKnown(key, before, after);
        shown.put(key, after);
    }

    private void forgetKnown(StateKey key, Entry before, Entry after) {
        contents.replaced(key, before, after);
        garbage.changed(key, after);
        if (pending.remove(key) != null) logs.release(key);
        watcher.replaced(key, before, after);
    }

    /**
     * The process that wrote these facts has ended. The store no longer counts them as known or sends them to others.
     * Each stays visible until the node's next process writes it again, or until {@link Shown#hide}.
     */
    void keepVisible(Origin facts) {
        OriginLog log = logs.remove(facts);
        if (log == null) return;
        for (StateKey key : new TreeSet<>(log.keys())) {
            forgetKnown(key, known(key), Entry.ABSENT);
            shown.inherit(key);
        }
    }

    // ---- comparing all entries ----

    /**
     * Merges one entry of a store that had completed {@code cut}. A value here that {@code cut} covers and that store
     * lacks was replaced there. A value outside {@code cut} is news to that store and stays.
     */
    void reset(StateKey key, Entry theirs, VersionVector cut) {
        Entry before = known(key);
        Entry after = before.without(theirs, cut).merge(theirs, this::completed);
        if (theirs.equals(Entry.ABSENT)
                && after.isTombstone()
                && after.context().isIn(cut::covers)) {
            if (!before.equals(Entry.ABSENT)) forget(key, before, Entry.ABSENT);
            return;
        }
        // An old copy of a removal that was forgotten. Nobody needs it again.
        boolean isForgotten = before.equals(Entry.ABSENT)
                && after.isTombstone()
                && after.context().isIn(this::completed);
        if (!after.equals(before) && !isForgotten) replace(key, before, theirs, after);
    }

    /**
     * All differing entries went through {@link #reset}. This store has now completed and forgotten what the other
     * store had.
     */
    void resetDone(VersionVector completed, VersionVector collected) {
        for (int i = 0; i < completed.size(); i++) {
            OriginLog log = logs.of(completed.origin(i));
            for (StateKey key : pending.keySet()) log.hold(key); // they may show values that are gone by now
            log.completed(completed.version(i));
            log.collected = Math.max(log.collected, collected.get(completed.origin(i)));
            logs.changed(log);
        }
    }
}
