package dev.grapevine.state;

import dev.grapevine.wire.Fields;
import dev.grapevine.wire.Hash;
import java.util.Arrays;

/**
 * One value of an entry, with the dot (origin and version) of the write that made it. Concurrent writes leave several
 * siblings.
 *
 * @param origin the origin that wrote it
 * @param version the origin's number for the write, {@code >= 1}
 * @param timestamp hybrid logical clock of the write  (milliseconds in the upper 48 bits), 0 if none is kept
 * @param value the written value
 */
public record Sibling(Origin origin, long version, long timestamp, Value value) implements Comparable<Sibling> {
    static final Sibling EXAMPLE = new Sibling(Origin.writer(0), 1, 0, Value.REMOVED);

    /** @param past of the entry {@code key} */
    Sibling pass(Fields f, StateKey key, VersionVector past) {
        Origin by = origin.pass(f);
        long number = f.varint(version, 1, Origin.MAX_VERSION);
        int kind = f.u8(value.isRemoval() ? 2 : timestamp == 0 ? 0 : 1, 0, 2);
        long time = kind == 0 ? 0 : f.i64(timestamp);
        Value passed = kind == 2 ? Value.REMOVED : value.pass(f);
        if (!f.isReading()) return this;
        // A removal is a value only in last-writer-wins maps.
        f.check(time >= 0 && (kind < 2 || Namespaces.isLww(key)) && past.covers(by, number));
        return new Sibling(by, number, time, passed);
    }

    /** Whether that past includes this write. */
    boolean isIn(VersionVector past) {
        return past.covers(origin, version);
    }

    boolean sameDot(Sibling other) {
        return version == other.version && origin.equals(other.origin);
    }

    long hash() {
        return Hash.join(origin.hash(), version);
    }

    /** By dot. */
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
