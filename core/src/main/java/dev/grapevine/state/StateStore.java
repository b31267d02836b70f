package dev.grapevine.state;

import dev.grapevine.core.CoverageProbe;
import dev.grapevine.core.Limit;
import dev.grapevine.core.Limits;
import dev.grapevine.internal.Invariant;
import dev.grapevine.state.reconcile.IdMap;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NoSuchElementException;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * One node's replicated state: entries by key, and a log of each origin's updates. The store merges deltas from other
 * stores and collects tombstones. {@link StateReplica} decides what to send, to whom and when.
 *
 * <p>A key's entry is always the join of everything received. {@link VisibleEntries} holds what readers see, {@link
 * TombstoneCollector} decides what to collect, and {@link Snapshot} fills a new store.
 *
 * <p>One invariant prevents resurrection of deleted values. If a store has <em>completed</em> an origin up to a
 * version, it knows every update up to that version, or a later one that overwrote it, together with everything those
 * overwrote. A tombstone is collected only after everything that it deleted is complete. So a completed update that is
 * absent was overwritten, and stale copies of it are ignored ({@link Entry#merge}). A store completes more in only two
 * ways: by reading another store's slots in order, provided it has completed what that store has collected ({@link
 * Segment}, {@link OriginLog}), or by a full reconciliation ({@link #reconcile}).
 *
 * <p>Entries with equal version vectors have equal values, once both replicas have the same {@link Purge}s. A stale copy that also carries a new write, from a node that
 * was unreachable, would break that: the store ignores its old value, but the tombstone that explains why was
 * collected. So the store repeats the delete ({@link #repeatDeletes}).
 *
 * <p>Any thread may call {@link #get}, {@link #collectionOf}, {@link #size}, the reads in {@link Namespaces} and {@link CounterState#value}
 * while the machine runs. They see each key's changes in order, and every change that happened-before the call, which
 * includes those of all effects that were performed. Everything else belongs to the machine's thread.
 */
public final class StateStore {
    private static final int MAX_DESCRIBED_KEYS = 10;

    final VisibleEntries visible;
    final IdMap ids; // the row id of each merged entry, by its id; empty until indexIds
    final OriginLogRegistry logs;
    final TombstoneCollector collector;
    final SiblingLimit siblingLimit = new SiblingLimit();
    final Checkpoints checkpoints;
    Listener listener = (key, before, after) -> {};
    private final TreeSet<StateKey> deletesToRepeat =
            new TreeSet<>(); // keys whose version vector lacks the write that replaced a value

    private final Map<Long, Long> movedIds = new TreeMap<>(); // by row id; see addId
    private final int maxUnindexed; // so many entries can be indexed within one pass of the event loop
    private final Entry.Seen completed = this::isCompleted;
    private boolean hasIds;
    Set<String> storedNamespaces = Set.of(); // those that belong in a backing store; never iterated

    /** Notified of each change to a key's entry. */
    @FunctionalInterface
    interface Listener {
        /** Handles a change; {@link Entry#ABSENT} stands for no entry. */
        void onReplaced(StateKey key, Entry before, Entry after);
    }

    StateStore() {
        this(TombstoneCollector.SPARE_ORIGINS, 0);
    }

    StateStore(int spareOrigins, long hashSecret) {
        this(spareOrigins, hashSecret, Limits.DEFAULT);
    }

    StateStore(int spareOrigins, long hashSecret, Limits limits) {
        maxUnindexed = limits.get(Limit.UNINDEXED_ENTRIES);
        visible = new VisibleEntries(hashSecret);
        ids = new IdMap(hashSecret);
        logs = new OriginLogRegistry(hashSecret, limits);
        checkpoints = new Checkpoints(logs, hashSecret);
        collector = new TombstoneCollector(this, spareOrigins, limits);
    }

    // ---- visible state ----

    /** Returns the visible entry of a key, including a tombstone; null if there is none. */
    public @Nullable Entry get(StateKey key) {
        Entry entry = visible.table.get(key);
        return entry.isAbsent() ? null : entry;
    }

    /** Returns the collection, or the node's state, that this key belongs to. It need not exist yet. */
    public StoredCollection collectionOf(StateKey key) {
        return new StoredCollection(visible.table, key);
    }

    /** Returns a sorted copy of all visible entries, including tombstones. It is slow and large: for inspection. */
    public NavigableMap<StateKey, Entry> entries() {
        NavigableMap<StateKey, Entry> entries = new TreeMap<>();
        forEach(entries::put);
        return entries;
    }

    /** Visits all visible entries, including tombstones, in an order that depends only on the store's history. */
    public void forEach(BiConsumer<StateKey, Entry> action) {
        visible.table.forEach(namespace -> !namespace.equals(Checkpoint.NAMESPACE), action);
    }

    /** Returns the number of keys with a value. */
    public int size() {
        return visible.size();
    }

    /** Returns the number of tombstones. */
    public int tombstones() {
        return collector.tombstones();
    }

    /** Returns a hash that is equal on stores with the same visible values and LWW deletes. */
    public long contentHash() {
        return visible.contentHash();
    }
    /** Like {@link #contentHash}, but without LWW deletes, so that it does not change when they are collected. */
    public long valuesHash() {
        return visible.valuesHash();
    }

    /** Returns the version up to which every update of {@code origin} is visible or was overwritten. */
    public long visibleVersion(Origin origin) {
        OriginLog log = logs.get(origin);
        return log == null ? 0 : log.complete;
    }

    boolean hasSeen(VersionVector vector) {
        return vector.isCoveredBy(completed);
    }

    /** Returns a copy of the known origins. */
    public Collection<Origin> origins() {
        return logs.all().stream().map(log -> log.origin).toList();
    }

    // ---- merged state ----

    /** Returns the entry that is replicated for a key; {@link Entry#ABSENT} if there is none. */
    Entry entryOf(StateKey key) {
        return visible.get(key);
    }

    /** Returns the key whose merged entry has this id; null if there is none. */
    @Nullable
    StateKey keyOfId(long id) {
        long rowId = ids.get(id);
        return rowId == IdMap.NONE ? null : visible.table.key(rowId);
    }

    /**
     * Returns the slots of a log above {@code from} in ascending order, each with its key's merged entry. The store
     * must not change during an iteration.
     */
    Iterable<Segment.Item> itemsAfter(OriginLog log, long from) {
        return () -> new Iterator<>() {
            private final VersionIndex.Cursor slot = log.slotsAfter(from);
            private boolean hasNext = slot.next();

            @Override
            public boolean hasNext() {
                return hasNext;
            }

            @Override
            public Segment.Item next() {
                if (!hasNext) throw new NoSuchElementException();
                StateKey key = visible.table.key(slot.rowId());
                Segment.Item item = new Segment.Item(slot.version(), key, visible.table.entry(slot.rowId()));
                hasNext = slot.next();
                return item;
            }
        };
    }

    /** Returns the first keys that have a slot above {@code from} in a log. */
    private List<StateKey> keysAfter(OriginLog log, long from, int limit) {
        List<StateKey> keys = new ArrayList<>();
        for (VersionIndex.Cursor slot = log.slotsAfter(from); keys.size() < limit && slot.next(); )
            keys.add(visible.table.key(slot.rowId()));
        return keys;
    }

    /** Names the first few keys that an origin wrote after version {@code from}, and counts the rest. */
    String describeKeysAfter(OriginLog log, long from) {
        List<StateKey> shown = keysAfter(log, from, MAX_DESCRIBED_KEYS).stream()
                .filter(key -> !Checkpoint.isKey(key))
                .toList();
        return describe(shown, log.countAfter(from, Integer.MAX_VALUE));
    }

    /** Like {@link #describeKeysAfter}, without the keys that belong in a backing store; null if there were no others. */
    @Nullable
    String describeUnstoredKeysAfter(OriginLog log, long from) {
        List<StateKey> shown = new ArrayList<>();
        int count = 0;
        for (VersionIndex.Cursor slot = log.slotsAfter(from); slot.next(); ) {
            StateKey key = visible.table.key(slot.rowId());
            if (isUnstored(key) && count++ < MAX_DESCRIBED_KEYS) shown.add(key);
        }
        return count == 0 && log.collectedUnstored <= from ? null : describe(shown, count);
    }

    private boolean isUnstored(StateKey key) {
        return !Checkpoint.isKey(key) && !storedNamespaces.contains(key.namespace());
    }

    private static String describe(List<StateKey> shown, int count) {
        if (shown.isEmpty()) return "deleted or overwritten keys";
        List<String> names = shown.stream()
                .map(key -> key.namespace().substring(1) + "/" + key.name()) // without the type prefix
                .toList();
        return String.join(", ", names) + (count > names.size() ? " and " + (count - names.size()) + " more" : "");
    }

    boolean isCompleted(Origin origin, long version) {
        return visibleVersion(origin) >= version;
    }

    /** Returns the timestamp of the last write or delete of a key in an LWW map, if that is at least this one; otherwise 0. */
    public long lastWriteSince(StateKey key, long timestamp) {
        Entry entry = entryOf(key);
        if (entry.isTombstone()) return checkpoints.deletedSince(key, timestamp);
        return entry.latest().timestamp() >= timestamp ? entry.latest().timestamp() : 0;
    }

    // ---- local writes ----

    /** Writes a value and returns its version. A null {@code context} overwrites all values. */
    long put(Origin localOrigin, StateKey key, @Nullable VersionVector context, Value value, long timestamp) {
        return put(localOrigin, key, context, value, timestamp, 0);
    }

    /** Writes a value with a {@linkplain Sibling#deadlineMillis deadline}. */
    long put(
            Origin localOrigin,
            StateKey key,
            @Nullable VersionVector context,
            Value value,
            long timestamp,
            long deadlineMillis) {
        long version = nextVersion(localOrigin);
        return write(localOrigin, key, entry -> {
            long later = timestamp == 0
                    ? 0
                    : Math.max(
                            timestamp,
                            entry.isTombstone()
                                    ? checkpoints.deletedSince(key, timestamp) + 1
                                    : entry.latest().nextTimestamp());
            return entry.afterWrite(
                    context == null ? entry.context() : context,
                    new Sibling(localOrigin, version, later, value, deadlineMillis, false));
        });
    }

    /**
     * Assigns new versions to the node state of an earlier process. The caller must add the result to this store. Other
     * nodes show the old state until they have all of the new.
     */
    List<KeyedEntry> renumberNodeState(Origin localOrigin, List<Map.Entry<StateKey, Sibling>> nodeState) {
        if (nodeState.isEmpty()) return List.of();
        OriginLog log = logs.of(localOrigin);
        long before = log.maxVersion;
        log.markComplete(before + nodeState.size());
        CoverageProbe.NODE_STATE_RESTORED.hit();
        log.requiredVersion = log.maxVersion;
        nodeState.sort(Map.Entry.comparingByKey());
        List<KeyedEntry> numbered = new ArrayList<>(nodeState.size());
        nodeState.forEach(item -> {
            Entry entry = Entry.ofSingleWrite(item.getValue().withDot(localOrigin, before + numbered.size() + 1));
            numbered.add(new KeyedEntry(item.getKey(), entry));
        });
        return numbered;
    }

    /** Writes a value that replaces all but one sibling, and has its deadline. Returns the version. */
    long putBeside(Origin localOrigin, StateKey key, Sibling kept, Value value) {
        Sibling written = new Sibling(localOrigin, nextVersion(localOrigin), 0, value, kept.deadlineMillis(), false);
        return write(
                localOrigin,
                key,
                entry -> new Entry(entry.context(), List.of(kept)).afterWrite(VersionVector.EMPTY, written));
    }

    /** Deletes a value. Returns the version, or 0 if there was nothing to delete. */
    long remove(Origin localOrigin, StateKey key, @Nullable VersionVector context) {
        Entry current = visible.get(key);
        if (current.isTombstone()) return 0;
        VersionVector vector = context == null ? current.context() : context;
        long version = nextVersion(localOrigin);
        return write(localOrigin, key, entry -> entry.afterDelete(vector, localOrigin, version));
    }

    /**
     * Like {@link #remove}, but also repeats a shared delete that some member may still lack. A wait for the replication of the
     * version then covers that delete.
     */
    long removeOrRepeat(Origin localOrigin, StateKey key, @Nullable VersionVector context) {
        Entry current = visible.get(key);
        if (!key.isShared() || !current.isTombstone() || current.isAbsent()) return remove(localOrigin, key, context);
        long version = nextVersion(localOrigin);
        return write(localOrigin, key, entry -> entry.with(localOrigin, version));
    }

    /** Removes exactly these siblings, as {@link Entry#without} does, in an update of this node. */
    void purge(Origin localOrigin, StateKey key, List<Sibling> purged, @Nullable Sibling winner) {
        long version = nextVersion(localOrigin);
        write(localOrigin, key, entry -> entry.without(purged, winner).with(localOrigin, version));
    }

    /** Applies a purge to one of its slots. This is no update. */
    void purgeLocally(long rowId, Purge purge) {
        StateKey key = visible.table.key(rowId);
        Entry before = visible.table.entry(rowId);
        Entry after = purge.applyTo(key, before);
        if (!after.hasSiblingsOf(before)) replace(rowId, key, before, after);
    }

    /**
     * Adds a new version to each entry whose vector lacks the write that replaced a value.
     *
     * @return whether there were any
     */
    boolean repeatDeletes(Origin localOrigin) {
        if (deletesToRepeat.isEmpty()) return false;
        boolean any = false;
        for (StateKey key : deletesToRepeat) {
            if (entryOf(key).isAbsent()) continue;
            long version = nextVersion(localOrigin);
            write(localOrigin, key, entry -> entry.with(localOrigin, version));
            CoverageProbe.DELETE_REPEATED.hit();
            any = true;
        }
        deletesToRepeat.clear();
        return any;
    }

    /**
     * Renumbers the values of {@code localOrigin} above {@code version}, which peers falsely believe this node has
     * written.
     */
    void renumber(Origin localOrigin, long version) {
        OriginLog log = logs.of(localOrigin);
        log.advance(version, 0);
        logs.onLogChanged(log);
        renumber(localOrigin, localOrigin);
    }

    /**
     * Renumbers the values of {@code oldOrigin}, another origin of this node, as new versions of {@code localOrigin}.
     */
    void renumber(Origin oldOrigin, Origin localOrigin) {
        rewrite(oldOrigin, localOrigin, (entry, first) -> entry.renumbered(oldOrigin, localOrigin, first));
    }

    /**
     * Gives each key of {@code oldOrigin} a new version of {@code localOrigin}, so that whoever has completed that has the
     * key's entry. The values keep their versions, and so a concurrent delete still removes them.
     */
    void takeOver(Origin oldOrigin, Origin localOrigin) {
        rewrite(oldOrigin, localOrigin, (entry, version) -> entry.with(localOrigin, version));
    }

    private void rewrite(Origin oldOrigin, Origin localOrigin, BiFunction<Entry, Long, Entry> change) {
        OriginLog log = logs.get(oldOrigin);
        if (log == null) return;
        for (StateKey key : keysAfter(log, 0, Integer.MAX_VALUE)) {
            CoverageProbe.WRITES_RENUMBERED.hit();
            long first = nextVersion(localOrigin);
            write(localOrigin, key, entry -> change.apply(entry, first));
        }
    }

    private long nextVersion(Origin localOrigin) {
        return logs.of(localOrigin).maxVersion + 1;
    }

    private long write(Origin localOrigin, StateKey key, UnaryOperator<Entry> change) {
        long rowId = visible.table.reserve(key);
        Entry before = visible.get(rowId, key);
        Entry after = change.apply(before);
        replace(rowId, key, before, after);
        OriginLog log = logs.of(localOrigin);
        long version = after.context().get(localOrigin);
        Invariant.check(version > log.maxVersion, "a process never uses a version twice");
        log.advance(version, 0);
        logs.onLogChanged(log);
        return version;
    }

    // ---- merging ----

    /**
     * Merges a segment of another store's updates, even if earlier ones are missing.
     *
     * @param keysInMessage the keys with several origins in earlier segments of the same message
     */
    void apply(Segment segment, Set<StateKey> keysInMessage) {
        OriginLog log = logs.of(segment.origin());
        // Only a full reconciliation can fill that gap. But a range after it lacks nothing, and is kept for when it
        // has.
        boolean isAfterGap = segment.from() > log.maxVersion && segment.from() >= segment.collected();
        if (segment.collected() > log.complete && !isAfterGap) return;
        long to = segment.to();
        long requiredVersion = segment.requiredVersion();
        for (Segment.Item item : segment.items()) {
            Entry entry = item.entry();
            if (entry != null) {
                if (entry.context().size() > 1) keysInMessage.add(item.key()); // others are in no later segment
                // The same key with the log's string, so that the message's need not be kept.
                StateKey key = item.key().isShared()
                        ? item.key()
                        : StateKey.nodeState(log.origin.node(), item.key().name());
                merge(key, entry); // even if it was read before: later segments may refer to it
            } else if (item.version() > log.maxVersion && !keysInMessage.contains(item.key())) {
                // The segment that carried this entry was ignored. The entry may have overwritten anything that is
                // missing up to here.
                to = Math.min(to, item.version() - 1);
                requiredVersion = Math.max(
                        requiredVersion,
                        Math.max(segment.to(), segment.items().getLast().version()));
            }
        }
        log.advance(segment.from(), to, requiredVersion);
        logs.onLogChanged(log);
    }

    /** Merges another store's state of a key. */
    void merge(StateKey key, Entry remote) {
        if (hasSeen(remote.context())) return; // a stale copy: everything in it is known or was overwritten
        long rowId = visible.table.reserve(key); // a new row is used, since the entry has a version that is new here
        Entry before = visible.get(rowId, key);
        Entry after = before.merge(remote, completed);
        if (!after.equals(before)) replace(rowId, key, before, remote, after);
    }

    private void replace(long rowId, StateKey key, Entry before, Entry remote, Entry after) {
        if (key.isShared() && after.droppedUncoveredSibling(before, remote))
            deletesToRepeat.add(key); // node state has a single writer
        boolean dependsOnOrder = Namespaces.isLww(key)
                ? SiblingLimit.mayHaveLostAWinner(before, remote, after)
                        || SiblingLimit.mayHaveLostAWinner(remote, before, after)
                : siblingLimit.hasRoomAgain(key, after) && !after.context().equals(remote.context());
        boolean wasDeleted = losesToListedDelete(key, after);
        if (wasDeleted) CoverageProbe.WRITE_LOST_TO_COLLECTED_DELETE.hit();
        if (dependsOnOrder || wasDeleted || losesToCheckpointedDelete(before, after)) deletesToRepeat.add(key);
        replace(rowId, key, before, wasDeleted ? new Entry(after.context(), List.of()) : after);
    }

    /** Other replicas may have collected such a delete, whether or not this one has. */
    private boolean losesToListedDelete(StateKey key, Entry merged) {
        return !merged.isTombstone()
                && Namespaces.isLww(key)
                && checkpoints.deletedSince(key, merged.latest().nextTimestamp()) != 0;
    }

    /**
     * A delete that is older than a checkpoint may have been listed by one that is forgotten. The write then wins on the
     * replicas that have collected the delete. A newer delete needs no repetition, so an ordinary race costs nothing.
     */
    private boolean losesToCheckpointedDelete(Entry before, Entry merged) {
        if (merged.siblings().size() < 2 || !before.isDelete()) return false;
        Sibling delete = before.latest();
        return merged.latest().sameDot(delete) && delete.version() <= logs.of(delete.origin()).checkpointed;
    }

    /** Replaces a key's entry. */
    void replace(StateKey key, Entry before, Entry merged) {
        replace(visible.table.reserve(key), key, before, merged);
    }

    private void replace(long rowId, StateKey key, Entry before, Entry merged) {
        Entry after = siblingLimit.apply(key, merged);
        assert before.context().isCoveredBy(after.context()::covers)
                : "a key's version vector only grows, except by collection";
        assert after.siblings().stream().allMatch(sibling -> sibling.isCoveredBy(after.context()))
                : "an entry's version vector covers its values";
        siblingLimit.hasRoomAgain(key, after); // a local write carries the drop to the others
        Entry shown = visible.markCurrent(key) ? visible.table.entry(rowId) : before;
        replaceId(rowId, key, before, after);
        VersionVector vector = after.context();
        for (int i = 0; i < vector.size(); i++) {
            long old = before.context().get(vector.origin(i));
            if (old == vector.version(i)) continue;
            OriginLog log = logs.of(vector.origin(i));

            log.move(rowId, old, vector.version(i));
            logs.onLogChanged(log);
        }
        collector.onChanged(rowId, key, after);
        visible.put(rowId, key, shown, after);
        if (!hasIds && Limit.UNINDEXED_ENTRIES.crossedIf(size() + tombstones() > maxUnindexed)) indexIds();

        checkpoints.onReplaced(key, before, after);
        listener.onReplaced(key, before, after);
    }

    /** Gives a key the values that other replicas agree on. This is no update, so peers do not hear of it. */
    void repair(StateKey key, Entry agreed) {
        Entry before = entryOf(key);
        replace(key, before, new Entry(before.context().join(agreed.context()), agreed.siblings()));
        // Only the bytes differ, which a replacement does not look at.
        if (before.hasSiblingsOf(agreed)) visible.changes.add(new StateEvent.Changed(key, before, entryOf(key)));
    }

    /** Fills {@link #ids} and keeps them up to date from now on. Only a full reconciliation needs them, which is rare. */
    void indexIds() {
        if (hasIds) return;
        hasIds = true;
        visible.table.forEach(namespace -> true, (key, entry) -> {
            if (!visible.isInherited(key)) addId(entry.id(key), visible.table.reserve(key));
        });
    }

    private void replaceId(long rowId, StateKey key, Entry before, Entry after) {
        if (!hasIds) return;
        long keyHash = key.hash();
        Long moved = movedIds.isEmpty() ? null : movedIds.remove(rowId);
        if (!before.isAbsent()) ids.remove(moved == null ? before.id(keyHash) : moved);
        if (!after.isAbsent()) addId(after.id(keyHash), rowId);
    }

    /** An entry whose id is taken gets the next free one. If it displaced the other, no reconciliation would send that. */
    private void addId(long id, long rowId) {
        long free = id;
        while (ids.get(free) != IdMap.NONE) free = free + 1 & IdMap.MAX_ID;
        ids.put(free, rowId);
        if (free != id) movedIds.put(rowId, free);
    }

    /** Returns the ids that {@link #addId} has given to entries whose own was taken. */
    List<Long> movedIds() {
        return List.copyOf(movedIds.values());
    }

    // ---- garbage collection ----

    /** Prunes a key's version vector to that of {@code after}, or drops the entry for {@link Entry#ABSENT}. */
    void collect(StateKey key, Entry before, Entry after) {
        collect(visible.table.reserve(key), key, before, after);
    }

    /** Likewise, for a caller that has the key's row id. */
    void collect(long rowId, StateKey key, Entry before, Entry after) {
        assert after.context().isCoveredBy(before.context()::covers) : "collection adds no version";
        assert before.siblings().containsAll(after.siblings()) : "collection adds no value";
        VersionVector vector = before.context();
        for (int i = 0; i < vector.size(); i++) {
            OriginLog log = logs.get(vector.origin(i));
            if (log == null) continue;
            log.move(rowId, vector.version(i), after.context().get(log.origin));
            log.collected = Math.max(log.collected, vector.version(i));
            if (isUnstored(key)) log.collectedUnstored = Math.max(log.collectedUnstored, vector.version(i));
            logs.onLogChanged(log);
        }
        collectMerged(rowId, key, before, after);
        visible.put(rowId, key, before, after);
    }

    private void collectMerged(long rowId, StateKey key, Entry before, Entry after) {
        replaceId(rowId, key, before, after);
        collector.onChanged(rowId, key, after);
        checkpoints.onReplaced(key, before, after);
        listener.onReplaced(key, before, after);
    }

    /**
     * Stops replicating the node state of an ended process. Each key stays visible until the node's next process
     * rewrites it, or until {@link VisibleEntries#expire}.
     */
    void detach(Origin origin) {
        OriginLog log = logs.remove(origin);
        if (log == null) return;
        for (StateKey key : new TreeSet<>(keysAfter(log, 0, Integer.MAX_VALUE))) {
            collectMerged(visible.table.reserve(key), key, entryOf(key), Entry.ABSENT);
            visible.inherit(key);
        }
    }

    /** Drops all that some origins wrote, as if it had never arrived. Returns the entries that had any of it. */
    Map<StateKey, Entry> forget(Predicate<OriginLog> selected) {
        List<OriginLog> forgotten = logs.all().stream().filter(selected).toList();
        Map<StateKey, Entry> dropped = new TreeMap<>();
        for (OriginLog log : forgotten)
            for (StateKey key : keysAfter(log, 0, Integer.MAX_VALUE)) {
                Entry before = entryOf(key);
                VersionVector kept = before.context().filter(origin -> !selected.test(logs.of(origin)));
                collect(
                        key,
                        before,
                        new Entry(
                                kept,
                                before.siblings().stream()
                                        .filter(sibling -> sibling.isCoveredBy(kept))
                                        .toList()));
                dropped.putIfAbsent(key, before);
            }
        for (OriginLog log : forgotten) logs.drop(log.origin);
        return dropped;
    }

    /** Returns the checkpoints, and the entries of counters that have a ledger. */
    List<KeyedEntry> historyEntries() {
        List<KeyedEntry> found = new ArrayList<>();
        visible.table.forEach(namespace -> true, (key, entry) -> {
            if (StateUsage.historyBytes(key, entry) > 0) found.add(new KeyedEntry(key, entry));
        });
        return found;
    }

    // ---- full reconciliation ----

    /**
     * Reconciles one key with a remote store that had completed the versions in {@code remoteCompleted}. A local value
     * that those versions cover and the remote store lacks was overwritten there. Any other local value is unknown to
     * that store and stays.
     */
    void reconcile(StateKey key, Entry remote, VersionVector remoteCompleted) {
        Entry before = entryOf(key);
        Entry after = before.withoutOverwritten(remote, remoteCompleted).merge(remote, this::isCompleted);
        if (remote.isAbsent() && after.isTombstone() && after.context().isCoveredBy(remoteCompleted::covers)) {
            if (!before.isTombstone()) CoverageProbe.MISSED_DELETE_RECONCILED.hit();
            if (!before.isAbsent()) collect(key, before, Entry.ABSENT);
            return;
        }
        // A stale copy of a tombstone that was already collected.
        boolean wasCollected =
                before.isAbsent() && after.isTombstone() && after.context().isCoveredBy(this::isCompleted);
        if (!after.equals(before) && !wasCollected) replace(visible.table.reserve(key), key, before, remote, after);
    }

    /** Adopts the other store's progress, after all differing entries went through {@link #reconcile}. */
    void finishReconciliation(VersionVector completed, VersionVector collected) {
        for (int i = 0; i < completed.size(); i++) {
            OriginLog log = logs.of(completed.origin(i));

            log.markComplete(completed.version(i));
            log.collected = Math.max(log.collected, collected.get(completed.origin(i)));
            logs.onLogChanged(log);
        }
    }
}
