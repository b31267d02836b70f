package dev.grapevine.state;

import dev.grapevine.transfer.ContentId;
import dev.grapevine.wire.Fields;
import dev.grapevine.wire.Hash;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The state of one key: its concurrent values (siblings), and a version vector of every write that they include or
 * replaced. This is a dotted version vector set (Preguiça et al., "Dotted Version Vectors", 2012). An entry without
 * siblings is a tombstone. Immutable.
 *
 * <p>Merging is a join: commutative, associative and idempotent. Counters, sets, registers and maps are all views on
 * entries and need no other merge.
 *
 * @param context covers every sibling
 * @param siblings ascending by dot
 */
public record Entry(VersionVector context, List<Sibling> siblings) {
    static final Entry ABSENT = new Entry(VersionVector.EMPTY, List.of());

    /**
     * The updates that a node has completed. If it completed a sibling's update but lacks the sibling, the value was
     * replaced.
     */
    @FunctionalInterface
    interface Seen {
        boolean covers(Origin origin, long version);
    }

    // A record's own methods are slow until the JVM has compiled their callers for good.
    @Override
    public boolean equals(Object other) {
        return this == other
                || other instanceof Entry entry && context.equals(entry.context) && siblings.equals(entry.siblings);
    }

    @Override
    public int hashCode() {
        return 31 * context.hashCode() + siblings.hashCode();
    }

    Entry pass(Fields f, StateKey key) {
        return pass(f, key, context.pass(f));
    }

    /** Passes the siblings of an entry with this past. */
    Entry pass(Fields f, StateKey key, VersionVector past) {
        // A fact has one origin, of its owner. A shared entry has only writers of shared entries.
        for (int i = 0; i < past.size() && f.isReading(); i++)
            f.check(past.origin(i).node().equals(key.owner()) && (key.isShared() || past.size() == 1));
        List<Sibling> all =
                f.list(siblings, Integer.MAX_VALUE, 4, Sibling.EXAMPLE, (each, same) -> each.pass(f, key, past));
        if (!f.isReading()) return this;
        for (int i = 1; i < all.size(); i++) f.check(all.get(i - 1).compareTo(all.get(i)) < 0);
        return new Entry(past, List.copyOf(all));
    }

    /** Whether the key was removed, so that only the memory of the removal is left. */
    public boolean isTombstone() {
        return siblings.isEmpty();
    }

    /** Whether this is just one write without a time, with this version. */
    boolean isOnly(long version) {
        Sibling only = only();
        return only != null && only.version() == version && only.timestamp() == 0;
    }

    /** The write that is all of this entry; null if there is more. */
    @Nullable
    Sibling only() {
        if (context.size() != 1 || siblings.size() != 1) return null;
        Sibling only = siblings.getFirst();
        return context.version(0) == only.version() ? only : null;
    }

    /** An entry of just one write. */
    static Entry of(Sibling only) {
        return new Entry(VersionVector.of(only.origin(), only.version()), List.of(only));
    }

    /** Whether no value is so large that its bytes are sent apart. */
    boolean isSmall() {
        for (int i = 0; i < siblings.size(); i++) if (siblings.get(i).value().id() != null) return false;
        return true;
    }

    /** Whether the bytes of all values are here. */
    boolean isWhole() {
        for (int i = 0; i < siblings.size(); i++) if (!siblings.get(i).value().isPresent()) return false;
        return true;
    }

    /** The same entry with the missing bytes that {@code known} returns. */
    Entry filled(Function<ContentId, @Nullable Value> known) {
        if (isWhole()) return this;
        List<Sibling> filled = new ArrayList<>(siblings);
        filled.replaceAll(each -> {
            ContentId id = each.value().isPresent() ? null : each.value().id();
            Value value = id == null ? null : known.apply(id);
            return value == null ? each : new Sibling(each.origin(), each.version(), each.timestamp(), value);
        });
        return new Entry(context, List.copyOf(filled));
    }

    boolean hasValueOf(Origin origin) {
        for (Sibling each : siblings) if (each.origin().equals(origin)) return true;
        return false;
    }

    /** The same values without the past that they replaced. */
    Entry withoutPast() {
        VersionVector kept = VersionVector.EMPTY;
        for (Sibling each : siblings) kept = kept.with(each.origin(), context.get(each.origin()));
        return new Entry(kept, siblings);
    }

    /** Whether there is a value to read. In a last-writer-wins map, the latest write may be a removal. */
    public boolean hasValue() {
        return !siblings.isEmpty() && !latest().value().isRemoval();
    }

    /** Adds a write whose author saw {@code seen}. It replaces exactly the values covered by {@code seen}. */
    Entry written(VersionVector seen, Sibling written) {
        List<Sibling> kept = new ArrayList<>(1);
        for (Sibling each : siblings) if (!each.isIn(seen)) kept.add(each);
        insert(kept, written);
        return new Entry(context.join(seen).with(written.origin(), written.version()), List.copyOf(kept));
    }

    /** Removes exactly the values covered by {@code seen}. The removal has a version like a write. */
    Entry removed(VersionVector seen, Origin origin, long version) {
        List<Sibling> kept = new ArrayList<>(0);
        for (Sibling each : siblings) if (!each.isIn(seen)) kept.add(each);
        return new Entry(context.join(seen).with(origin, version), List.copyOf(kept));
    }

    /** The same values, but the newest one of {@code before} has this origin and version. */
    Entry renumbered(Origin before, Origin origin, long version) {
        List<Sibling> renumbered = new ArrayList<>(siblings.size());
        for (Sibling each : siblings)
            insert(
                    renumbered,
                    each.origin().equals(before) && each.version() == context.get(before)
                            ? new Sibling(origin, version, each.timestamp(), each.value())
                            : each);
        return new Entry(context.with(origin, version), List.copyOf(renumbered));
    }

    /** The same values, with one more update in the past. */
    Entry with(Origin origin, long version) {
        return new Entry(context.with(origin, version), siblings);
    }

    /**
     * Joins this entry with {@code other}.
     *
     * @param seen the updates that this node has completed, over all keys
     */
    Entry merge(Entry other, Seen seen) {
        List<Sibling> merged = new ArrayList<>(siblings.size() + other.siblings.size());
        for (Sibling each : siblings) if (other.has(each) || !each.isIn(other.context)) merged.add(each);
        for (Sibling each : other.siblings)
            if (!has(each) && !each.isIn(context) && !seen.covers(each.origin(), each.version())) insert(merged, each);
        VersionVector joined = context.join(other.context);
        if (joined.equals(context) && merged.equals(siblings)) return this;
        if (joined.equals(other.context) && merged.equals(other.siblings)) return other; // share the equal object
        return new Entry(joined, List.copyOf(merged));
    }

    /** Without the siblings that another store knew and no longer has; {@code cut} is what that store had completed. */
    Entry without(Entry theirs, VersionVector cut) {
        List<Sibling> kept = new ArrayList<>(siblings.size());
        for (Sibling each : siblings)
            if (theirs.has(each) || !each.isIn(cut) && !each.isIn(theirs.context)) kept.add(each);
        return kept.size() == siblings.size() ? this : new Entry(context, List.copyOf(kept));
    }

    /**
     * Whether the merged entry lacks a value of one side although the other side's past does not cover that value. Then
     * neither past names the write that replaced it.
     */
    boolean hidesWhatReplaced(Entry one, Entry other) {
        return hides(one, other) || hides(other, one);
    }

    private boolean hides(Entry of, Entry other) {
        for (Sibling each : of.siblings) if (!has(each) && !each.isIn(other.context)) return true;
        return false;
    }

    private boolean has(Sibling wanted) {
        for (Sibling each : siblings) if (each.sameDot(wanted)) return true;
        return false;
    }

    private static void insert(List<Sibling> into, Sibling sibling) {
        int at = into.size();
        while (at > 0 && into.get(at - 1).compareTo(sibling) > 0) at--;
        into.add(at, sibling);
    }

    /** Equal on nodes that show the same values under {@code key}; 0 for a tombstone. */
    long contentHash(StateKey key) {
        if (siblings.isEmpty()) return 0;
        long hash = key.hash();
        for (Sibling each : siblings) hash = Hash.join(hash, each.hash());
        return hash;
    }

    /**
     * The 48-bit id by which two nodes compare all their entries. It covers the key, its values and its past, so it changes
     * with every change. The hash has no secret key, since members are trusted not to search for collisions. A collision
     * would hide a difference until the entry changes.
     */
    long id(StateKey key) {
        long id = key.hash();
        for (int i = 0; i < context.size(); i++)
            id = Hash.join(id, Hash.join(context.origin(i).hash(), context.version(i)));
        for (Sibling each : siblings) id = Hash.join(id, each.hash());
        return id >>> 16;
    }

    /** The sibling with the highest hybrid logical clock, then the highest dot. The entry must have a value. */
    public Sibling latest() {
        Sibling latest = siblings.getFirst();
        for (int i = 1; i < siblings.size(); i++)
            if (siblings.get(i).timestamp() >= latest.timestamp()) latest = siblings.get(i);
        return latest;
    }
}
