package dev.grapevine.state;

import dev.grapevine.core.Recordable;
import dev.grapevine.wire.Fields;
import dev.grapevine.wire.MalformedPacketException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * The causal past of an entry as a version vector: for each origin that wrote the entry, its newest version seen. A
 * write that gives a context back replaces exactly what its author saw. Immutable.
 */
public final class VersionVector implements Recordable {
    /** The empty past. */
    public static final VersionVector EMPTY = new VersionVector(new Origin[0], new long[0]);

    private static final Origin ANY = Origin.writer(0);

    private final Origin[] origins; // ascending
    private final long[] versions;

    private VersionVector(Origin[] origins, long[] versions) {
        this.origins = origins;
        this.versions = versions;
    }

    /** The past of one origin's writes up to {@code version}, {@code >= 1}. */
    public static VersionVector of(Origin origin, long version) {
        return new VersionVector(new Origin[] {origin}, new long[] {version});
    }

    /** Several origins in ascending order. */
    static VersionVector of(Map<Origin, Long> versions) {
        long[] numbers = versions.values().stream().mapToLong(Long::longValue).toArray();
        return new VersionVector(versions.keySet().toArray(new Origin[0]), numbers);
    }

    /**
     * Reads the result of {@link #bytes}.
     *
     * @throws IllegalArgumentException if these bytes are no context
     */
    public static VersionVector of(byte[] bytes) {
        try {
            Fields from = Fields.reader(ByteBuffer.wrap(bytes));
            VersionVector context = EMPTY.pass(from);
            from.check(!from.hasMore(false));
            return context;
        } catch (MalformedPacketException e) {
            throw new IllegalArgumentException("these bytes are no context of a read", e);
        }
    }

    /** This context as bytes, to store it and give it back with a later write. */
    public byte[] bytes() {
        Fields out = Fields.growingWriter();
        pass(out);
        return out.toByteArray();
    }

    VersionVector pass(Fields f) {
        return pass(f, f.count(size(), Integer.MAX_VALUE, 2));
    }

    /** Passes {@code size} origins with their versions. */
    VersionVector pass(Fields f, int size) {
        f.require(2L * size);
        VersionVector passed = f.isReading() ? new VersionVector(new Origin[size], new long[size]) : this;
        for (int i = 0; i < size; i++) {
            Origin origin = (i < origins.length ? origins[i] : ANY).pass(f);
            long version = f.varint(f.isReading() ? 0 : versions[i], 1, Origin.MAX_VERSION);
            if (!f.isReading()) continue;
            f.check(i == 0 || passed.origins[i - 1].compareTo(origin) < 0);
            passed.origins[i] = origin;
            passed.versions[i] = version;
        }
        return size == 0 ? EMPTY : passed;
    }

    /** The part of this context about the wanted origins. */
    VersionVector only(Predicate<Origin> accepted) {
        VersionVector only = EMPTY;
        for (int i = 0; i < size(); i++) if (accepted.test(origins[i])) only = only.with(origins[i], versions[i]);
        return only;
    }

    /** Number of origins in this context. */
    public int size() {
        return origins.length;
    }

    /** The origin at {@code index}, in ascending order. */
    public Origin origin(int index) {
        return origins[index];
    }

    /** The newest version seen of {@link #origin origin(index)}. */
    public long version(int index) {
        return versions[index];
    }

    /** The newest version seen of {@code origin}, 0 if none. */
    public long get(Origin origin) {
        int at = Arrays.binarySearch(origins, origin);
        return at < 0 ? 0 : versions[at];
    }

    /** Whether this past includes update {@code version} of {@code origin}. */
    public boolean covers(Origin origin, long version) {
        return get(origin) >= version;
    }

    /** Whether all of this past is among those updates. */
    boolean isIn(Entry.Seen seen) {
        for (int i = 0; i < size(); i++) if (!seen.covers(origins[i], versions[i])) return false;
        return true;
    }

    /** This past together with all writes of {@code origin} up to {@code version}. */
    public VersionVector with(Origin origin, long version) {
        int at = Arrays.binarySearch(origins, origin);
        if (at >= 0) {
            if (versions[at] >= version) return this;
            long[] changed = versions.clone();
            changed[at] = version;
            return new VersionVector(origins, changed);
        }
        int to = -at - 1;
        Origin[] more = new Origin[origins.length + 1];
        long[] changed = new long[versions.length + 1];
        System.arraycopy(origins, 0, more, 0, to);
        System.arraycopy(versions, 0, changed, 0, to);
        more[to] = origin;
        changed[to] = version;
        System.arraycopy(origins, to, more, to + 1, origins.length - to);
        System.arraycopy(versions, to, changed, to + 1, origins.length - to);
        return new VersionVector(more, changed);
    }

    /** The union of two pasts. */
    public VersionVector join(VersionVector other) {
        VersionVector joined = this;
        for (int i = 0; i < other.size(); i++) joined = joined.with(other.origins[i], other.versions[i]);
        return joined;
    }

    @Override
    public List<Object> components() {
        return List.of(List.of(origins), versions);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof VersionVector context
                && Arrays.equals(origins, context.origins)
                && Arrays.equals(versions, context.versions);
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(origins) * 31 + Arrays.hashCode(versions);
    }

    @Override
    public String toString() {
        StringBuilder text = new StringBuilder("{");
        for (int i = 0; i < size(); i++)
            text.append(i == 0 ? "" : ", ").append(origins[i]).append(':').append(versions[i]);
        return text.append('}').toString();
    }
}
