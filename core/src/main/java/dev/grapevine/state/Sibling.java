package dev.grapevine.state;

import dev.grapevine.wire.Fields;
import dev.grapevine.wire.Hash;
import java.util.Arrays;

/**
 * One value of an entry, with the dot (origin and version) of its write. Concurrent writes leave several siblings.
 *
 * @param version the origin's sequence number for the write, {@code >= 1}
 * @param timestamp hybrid logical time of the write (milliseconds in the upper 48 bits); 0 if none is kept
 */
public record Sibling(Origin origin, long version, long timestamp, Value value) implements Comparable<Sibling> {
    static final Sibling PROTOTYPE = new Sibling(Origin.writer(0), 1, 0, Value.DELETED);

    /** Visits a sibling of the entry with this key and version vector. */
    Sibling visitFields(Fields f, StateKey key, VersionVector vector) {
        Origin writer = origin.visitFields(f);
        long number = f.varint(version, 1, Origin.MAX_VERSION);
        int kind = f.u8(value.isDelete() ? 2 : timestamp == 0 ? 0 : 1, 0, 2);
        long time = kind == 0 ? 0 : f.i64(timestamp);
        Value visited = kind == 2 ? Value.DELETED : value.visitFields(f);
        if (!f.isReading()) return this;
        // A delete is a value only in LWW maps.
        f.check(time >= 0 && (kind < 2 || Namespaces.isLww(key)) && vector.covers(writer, number));
        return new Sibling(writer, number, time, visited);
    }

    /** Returns whether that version vector covers this write. */
    boolean isCoveredBy(VersionVector vector) {
        return vector.covers(origin, version);
    }

    boolean sameDot(Sibling other) {
        return version == other.version && origin.equals(other.origin);
    }

    long hash() {
        return Hash.join(origin.hash(), version);
    }

    /** Orders by dot. */
    @Override
    public int compareTo(Sibling other) {
        int order = origin.compareTo(other.origin);
        return order == 0 ? Long.compare(version, other.version) : order;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Sibling sibling && sameDot(sibling) && timestamp == sibling.timestamp;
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
