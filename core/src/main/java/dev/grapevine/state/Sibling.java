package dev.grapevine.state;

import dev.grapevine.wire.Fields;
import dev.grapevine.wire.Hash;
import java.util.Arrays;

/**
 * One value of an entry, with the dot (origin and version) of its write. Concurrent writes leave several siblings.
 *
 * @param version the origin's sequence number for the write, {@code >= 1}
 * @param timestamp hybrid logical time of the write (milliseconds in the upper 48 bits); 0 if none is kept
 * @param deadlineMillis when the value expires, in epoch milliseconds by the writer's clock; 0 for never
 * @param isExpired whether this node has seen the deadline pass. Peers are not told, and neither {@link #equals} nor any
 *     hash depends on it
 */
public record Sibling(Origin origin, long version, long timestamp, Value value, long deadlineMillis, boolean isExpired)
        implements Comparable<Sibling> {
    static final long MAX_DEADLINE_MILLIS = 1L << 48;
    static final Sibling PROTOTYPE = new Sibling(Origin.writer(0), 1, 0, Value.DELETED);

    private static final int PLAIN = 0;
    private static final int TIMESTAMPED = 1;
    private static final int DELETE = 2;
    private static final int HAS_DEADLINE = 4; // added to one of the above
    private static final int EXPIRED = 8; // likewise, but only on disk

    /** Creates a sibling that never expires. */
    public Sibling(Origin origin, long version, long timestamp, Value value) {
        this(origin, version, timestamp, value, 0, false);
    }

    /** Visits a sibling of the entry with this key and version vector; {@code isStored} for the form on disk. */
    Sibling visitFields(Fields f, StateKey key, VersionVector vector, boolean isStored) {
        Origin writer = origin.visitFields(f);
        long number = f.varint(version, 1, Origin.MAX_VERSION);
        int ownKind = value.isDelete() ? DELETE : timestamp == 0 ? PLAIN : TIMESTAMPED;
        int ownFlags = (hasDeadline() ? HAS_DEADLINE : 0) | (isStored && isExpired ? EXPIRED : 0);
        int flags =
                f.u8(ownKind | ownFlags, 0, isStored ? EXPIRED | HAS_DEADLINE | TIMESTAMPED : HAS_DEADLINE | DELETE);
        int kind = flags & (HAS_DEADLINE - 1);
        f.check(kind <= DELETE);
        long time = kind == PLAIN ? 0 : f.i64(timestamp);
        long deadline = flags < HAS_DEADLINE ? 0 : f.varint(deadlineMillis, 1, MAX_DEADLINE_MILLIS);
        Value visited = kind == DELETE ? Value.DELETED : value.visitFields(f);
        if (!f.isReading()) return this;
        // A delete is a value only in LWW maps, and in node state that has expired.
        boolean mayBeDelete = Namespaces.isLww(key) || !key.isShared() && deadline != 0;
        f.check(time >= 0 && (kind != DELETE || mayBeDelete) && vector.covers(writer, number));
        return new Sibling(writer, number, time, visited, deadline, flags >= EXPIRED);
    }

    /** Returns whether readers may see the value: it is no delete, and has not expired. */
    public boolean isLive() {
        return !isExpired && !value.isDelete();
    }

    boolean hasDeadline() {
        return deadlineMillis != 0;
    }

    /** Returns whether this is the delete that an expired value has left in its place. */
    boolean isPurged() {
        return hasDeadline() && value.isDelete();
    }

    Sibling asExpired() {
        return new Sibling(origin, version, timestamp, value, deadlineMillis, true);
    }

    /** Returns a delete with this dot and timestamp, so that it wins and loses against the same writes. */
    Sibling asPurged() {
        return new Sibling(origin, version, timestamp, Value.DELETED, deadlineMillis, false);
    }

    Sibling withDot(Origin newOrigin, long newVersion) {
        return new Sibling(newOrigin, newVersion, timestamp, value, deadlineMillis, isExpired);
    }

    /** Returns the write that replaces this one under a new dot. */
    Sibling renumbered(Origin newOrigin, long newVersion) {
        return new Sibling(
                newOrigin, newVersion, timestamp == 0 ? 0 : nextTimestamp(), value, deadlineMillis, isExpired);
    }

    /** Returns the least timestamp that a write which replaces this one may have; see {@link SiblingLimit}. */
    long nextTimestamp() {
        return Math.min(timestamp, Long.MAX_VALUE - 1) + 1;
    }

    /** Returns whether that version vector covers this write. */
    boolean isCoveredBy(VersionVector vector) {
        return vector.covers(origin, version);
    }

    boolean sameDot(Sibling other) {
        return version == other.version && origin.equals(other.origin);
    }

    /** Unlike {@link #equals}, this does not take for granted that a dot has only one value. */
    boolean isCopyOf(Sibling other) {
        return equals(other) && deadlineMillis == other.deadlineMillis && value.equals(other.value);
    }

    long hash() {
        return Hash.join(origin.hash(), isPurged() ? -version : version);
    }

    /** Orders by dot. */
    @Override
    public int compareTo(Sibling other) {
        int order = origin.compareTo(other.origin);
        return order == 0 ? Long.compare(version, other.version) : order;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Sibling sibling
                && sameDot(sibling)
                && timestamp == sibling.timestamp
                && isPurged() == sibling.isPurged();
    }

    @Override
    public int hashCode() {
        return Long.hashCode(hash());
    }

    @Override
    public String toString() {
        return origin + ":" + version + "=" + Arrays.toString(value.bytes());
    }
}
