package dev.grapevine.state;

import dev.grapevine.internal.Recordable;
import dev.grapevine.wire.Fields;
import dev.grapevine.wire.Hash;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The state of one key: its concurrent values (siblings) and a version vector of every write that they include or
 * replaced. This is a dotted version vector set (Preguiça et al., "Dotted Version Vectors", 2012). An entry without
 * siblings is a tombstone. Immutable.
 *
 * <p>It is a CRDT: merging is commutative, associative and idempotent. Counters, sets, registers and maps are all views
 * over entries and need no other merge.
 */
public final class Entry implements Recordable {
    static final Entry ABSENT = new Entry(VersionVector.EMPTY, List.of());

    /**
     * Tests whether a node has completed an update. If it completed a sibling's update but lacks the sibling, that
     * value was overwritten.
     */
    @FunctionalInterface
    interface Seen {
        boolean covers(Origin origin, long version);
    }

    private final VersionVector context;
    private final List<Sibling> siblings;
    // Each change asks for these many times.
    private final int latestIndex;
    private final @Nullable Sibling latest;
    private final long valueBytes;
    private final boolean hasDeadline;
    private final boolean hasExpiredSibling;

    /**
     * @param context covers every sibling
     * @param siblings ascending by dot
     */
    public Entry(VersionVector context, List<Sibling> siblings) {
        this.context = context;
        this.siblings = siblings;
        Sibling winner = null;
        int index = 0;
        long bytes = 0;
        boolean anyDeadline = false;
        boolean anyExpired = false;
        for (int i = 0; i < siblings.size(); i++) {
            Sibling sibling = siblings.get(i);
            bytes += sibling.value().size();
            anyDeadline |= sibling.hasDeadline();
            anyExpired |= sibling.isExpired();
            if (winner == null
                    || sibling.timestamp() >= winner.timestamp() && (sibling.timestamp() != 0 || sibling.isLive())) {
                winner = sibling;
                index = i;
            }
        }
        latest = winner;
        latestIndex = index;
        valueBytes = bytes;
        hasDeadline = anyDeadline;
        hasExpiredSibling = anyExpired;
    }

    /** Returns the version vector, which covers every sibling. */
    public VersionVector context() {
        return context;
    }

    /** Returns the concurrent values, ascending by dot. */
    public List<Sibling> siblings() {
        return siblings;
    }

    @Override
    public List<Object> components() {
        return List.of(context, siblings);
    }

    @Override
    public String toString() {
        return siblings + " in " + context;
    }

    @Override
    public boolean equals(Object other) {
        return this == other || other instanceof Entry entry && context.equals(entry.context) && hasSiblingsOf(entry);
    }

    @Override
    public int hashCode() {
        return 31 * context.hashCode() + siblings.hashCode();
    }

    Entry visitFields(Fields f, StateKey key) {
        return visitFields(f, key, context.visitFields(f), false);
    }

    /** Visits the form on disk, which also says which values this node has seen expire. */
    Entry visitStoredFields(Fields f, StateKey key) {
        return visitFields(f, key, context.visitFields(f), true);
    }

    /** Visits the siblings of an entry with this version vector; {@code isStored} for the form on disk. */
    Entry visitFields(Fields f, StateKey key, VersionVector vector, boolean isStored) {
        // Node state has exactly one origin, its owner's. A shared entry has only shared origins.
        for (int i = 0; i < vector.size() && f.isReading(); i++)
            f.check(vector.origin(i).node().equals(key.owner()) && (key.isShared() || vector.size() == 1));
        int count = f.count(siblings.size(), Integer.MAX_VALUE, 4);
        Sibling[] visited = new Sibling[count];
        for (int i = 0; i < count; i++) {
            visited[i] = (f.isReading() ? Sibling.PROTOTYPE : siblings.get(i)).visitFields(f, key, vector, isStored);
            f.check(i == 0 || visited[i - 1].compareTo(visited[i]) < 0);
        }
        return f.isReading() ? new Entry(vector, List.of(visited)) : this;
    }

    /** Returns whether this equals {@link #ABSENT}. */
    boolean isAbsent() {
        return context.size() == 0;
    }

    /** Returns whether the key was deleted and only its version vector remains. */
    public boolean isTombstone() {
        return latest == null;
    }

    /** Returns the entry's only write; null if it has more history than that, or a deadline. */
    @Nullable
    Sibling singleWrite() {
        if (context.size() != 1 || siblings.size() != 1 || hasDeadline) return null;
        return context.version(0) == latest().version() ? latest : null;
    }

    /** Returns an entry that consists of one write. */
    static Entry ofSingleWrite(Sibling single) {
        return new Entry(VersionVector.of(single.origin(), single.version()), List.of(single));
    }

    /** Returns whether another entry has the same siblings. */
    boolean hasSiblingsOf(Entry other) {
        int size = siblings.size();
        if (size != other.siblings.size()) return false;
        return size == 1 ? latest().equals(other.latest()) : size == 0 || siblings.equals(other.siblings);
    }

    /** Like {@link #hasSiblingsOf}, but also compares the bytes of the values. */
    boolean hasValuesOf(Entry other) {
        if (siblings.size() != other.siblings.size()) return false;
        for (int i = 0; i < siblings.size(); i++) if (!siblings.get(i).isCopyOf(other.siblings.get(i))) return false;
        return true;
    }

    /** Returns the total size of the values in bytes. */
    long valueBytes() {
        return valueBytes;
    }

    boolean hasValueOf(Origin origin) {
        for (Sibling sibling : siblings) if (sibling.origin().equals(origin)) return true;
        return false;
    }

    /** Returns a copy whose version vector keeps only the origins of the siblings. */
    Entry withoutHistory() {
        VersionVector remaining = VersionVector.EMPTY;
        for (Sibling sibling : siblings) remaining = remaining.with(sibling.origin(), context.get(sibling.origin()));
        return new Entry(remaining, siblings);
    }

    /** Returns whether there is a value to read. In an LWW map, the latest write may be a delete or expired. */
    public boolean hasValue() {
        return latest != null && latest.isLive();
    }

    /** Returns whether the latest value has expired, and was not deleted or overwritten. */
    public boolean hasExpired() {
        return latest != null && latest.hasDeadline() && !latest.isLive();
    }

    /** Returns the siblings that are neither deletes nor expired. */
    public List<Sibling> liveSiblings() {
        return siblings.stream().filter(Sibling::isLive).toList();
    }

    /** Returns whether some sibling has a deadline. */
    boolean hasDeadline() {
        return hasDeadline;
    }

    /** Returns whether some sibling has expired on this node, and is not purged yet. */
    boolean hasExpiredSibling() {
        return hasExpiredSibling;
    }

    /** Returns whether the latest write is a delete in an LWW map, or the one that an expired value has left. */
    boolean isDelete() {
        return latest != null && latest.value().isDelete();
    }

    /** Returns whether another entry has the same {@link #liveSiblings}. */
    boolean hasLiveSiblingsOf(Entry other) {
        if (hasValue() != other.hasValue()) return false;
        if (siblings.size() > 1 || other.siblings.size() > 1)
            return liveSiblings().equals(other.liveSiblings());
        return !hasValue() || hasSiblingsOf(other);
    }

    /** Returns a copy without the {@code purged} siblings. If {@code winner} is one of them, it leaves a delete. */
    Entry without(List<Sibling> purged, @Nullable Sibling winner) {
        List<Sibling> remaining = new ArrayList<>(1);
        for (Sibling sibling : siblings) {
            if (winner != null && sibling.sameDot(winner)) remaining.add(sibling.asPurged());
            else if (!purged.contains(sibling)) remaining.add(sibling);
        }
        return new Entry(context, List.copyOf(remaining));
    }

    /** Returns the entry after a write that replaces exactly the values covered by {@code seen}. */
    Entry afterWrite(VersionVector seen, Sibling written) {
        if (isAbsent() && seen.size() == 0) return ofSingleWrite(written);
        List<Sibling> remaining = new ArrayList<>(1);
        for (Sibling sibling : siblings) if (!sibling.isCoveredBy(seen)) remaining.add(sibling);
        insert(remaining, written);
        return new Entry(context.join(seen).with(written.origin(), written.version()), List.copyOf(remaining));
    }

    /**
     * Returns the entry after a delete of exactly the values covered by {@code seen}. A delete has a version like a
     * write.
     */
    Entry afterDelete(VersionVector seen, Origin origin, long version) {
        List<Sibling> remaining = new ArrayList<>(0);
        for (Sibling sibling : siblings) if (!sibling.isCoveredBy(seen)) remaining.add(sibling);
        return new Entry(context.join(seen).with(origin, version), List.copyOf(remaining));
    }

    /** Returns a copy in which the values of {@code oldOrigin} have the given origin, and versions from the given one on. */
    Entry renumbered(Origin oldOrigin, Origin origin, long version) {
        List<Sibling> renumbered = new ArrayList<>(siblings.size());
        long next = version;
        for (Sibling sibling : siblings)
            insert(renumbered, sibling.origin().equals(oldOrigin) ? sibling.renumbered(origin, next++) : sibling);
        return new Entry(context.with(origin, Math.max(version, next - 1)), List.copyOf(renumbered));
    }

    /** Returns a copy whose version vector covers one more update. */
    Entry with(Origin origin, long version) {
        return new Entry(context.with(origin, version), siblings);
    }

    /**
     * Joins this entry with {@code other}.
     *
     * @param seen the updates that this node has completed, over all keys
     */
    Entry merge(Entry other, Seen seen) {
        if (isAbsent() && other.siblings.size() == 1) { // a new key, which is all that a new node receives
            Sibling single = other.siblings.getFirst();
            if (!seen.covers(single.origin(), single.version())) return other;
        }
        List<Sibling> merged = new ArrayList<>(siblings.size() + other.siblings.size());
        for (Sibling sibling : siblings)
            if (other.has(sibling) || !sibling.isCoveredBy(other.context))
                merged.add(other.hasPurged(sibling) ? sibling.asPurged() : sibling);
        for (Sibling sibling : other.siblings)
            if (!has(sibling) && !sibling.isCoveredBy(context) && !seen.covers(sibling.origin(), sibling.version()))
                insert(merged, sibling);
        VersionVector joined = context.join(other.context);
        if (joined.equals(context) && merged.equals(siblings)) return this;
        if (joined.equals(other.context) && merged.equals(other.siblings)) return other; // share the equal object
        return new Entry(joined, List.copyOf(merged));
    }

    /**
     * Returns a copy without the siblings that a remote store had seen and overwritten. {@code remoteCompleted} holds
     * the versions that it had completed.
     */
    Entry withoutOverwritten(Entry remote, VersionVector remoteCompleted) {
        List<Sibling> remaining = new ArrayList<>(siblings.size());
        for (Sibling sibling : siblings)
            if (remote.has(sibling) || !sibling.isCoveredBy(remoteCompleted) && !sibling.isCoveredBy(remote.context))
                remaining.add(sibling);
        return remaining.size() == siblings.size() ? this : new Entry(context, List.copyOf(remaining));
    }

    /**
     * Returns whether the merge dropped a sibling of one input that the other input's version vector does not cover.
     * Neither vector then records the write that replaced it.
     */
    boolean droppedUncoveredSibling(Entry first, Entry other) {
        return lacksSiblingOf(first, other) || lacksSiblingOf(other, first);
    }

    private boolean lacksSiblingOf(Entry side, Entry other) {
        if (side.isTombstone() || equals(side)) return false;
        for (Sibling sibling : side.siblings) if (!has(sibling) && !sibling.isCoveredBy(other.context)) return true;
        return false;
    }

    private boolean hasPurged(Sibling other) {
        return other.hasDeadline() && siblings.contains(other.asPurged());
    }

    private boolean has(Sibling other) {
        for (Sibling sibling : siblings) if (sibling.sameDot(other)) return true;
        return false;
    }

    private static void insert(List<Sibling> into, Sibling inserted) {
        int index = into.size();
        while (index > 0 && into.get(index - 1).compareTo(inserted) > 0) index--;
        into.add(index, inserted);
    }

    /** Returns a hash of the key and its visible values; 0 for a tombstone. */
    long contentHash(StateKey key) {
        if (siblings.isEmpty()) return 0;
        return joinSiblings(key.hash());
    }

    /**
     * Returns the entry's 48-bit id for set reconciliation. It covers the key, the values and the version vector, so
     * any change alters it. The hash is unkeyed, because members are trusted not to search for collisions. A collision
     * between two stores would hide a difference until the entry changes. Within one, the later entry gets another id.
     */
    long id(StateKey key) {
        return id(key.hash());
    }

    /** Likewise, for a caller that has the {@link StateKey#hash}. */
    long id(long keyHash) {
        long id = keyHash;
        for (int i = 0; i < context.size(); i++)
            id = Hash.join(id, Hash.join(context.origin(i).hash(), context.version(i)));
        return joinSiblings(id) >>> 16;
    }

    private long joinSiblings(long hash) {
        for (int i = 0; i < siblings.size(); i++)
            hash = Hash.join(hash, siblings.get(i).hash());
        return hash;
    }

    /**
     * Returns the sibling with the highest hybrid logical clock, then the highest dot. Without timestamps no sibling
     * hides another, so a live one is preferred. The entry must not be a tombstone.
     */
    public Sibling latest() {
        return Objects.requireNonNull(latest, "a tombstone has no sibling");
    }

    int latestIndex() {
        return latestIndex;
    }

    /** Returns a copy of the {@linkplain #latest latest} value; null if there is none. */
    public byte @Nullable [] latestValue() {
        return hasValue() ? latest().value().bytes().clone() : null;
    }
}
