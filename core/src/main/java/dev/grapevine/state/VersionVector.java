package dev.grapevine.state;

import dev.grapevine.internal.Recordable;
import dev.grapevine.wire.Fields;
import dev.grapevine.wire.MalformedPacketException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * The causal context of an entry: for each origin that wrote to it, the highest version seen. A write that passes a
 * context back replaces exactly the values that its author had read. Immutable.
 */
public final class VersionVector implements Recordable {
    public static final VersionVector EMPTY = new VersionVector(new Origin[0], new long[0]);

    private static final Origin PLACEHOLDER_ORIGIN = Origin.writer(0);

    private final Origin[] origins; // ascending
    private final long[] versions;

    /** Takes ownership of the arrays. The origins must be in ascending order. */
    VersionVector(Origin[] origins, long[] versions) {
        this.origins = origins;
        this.versions = versions;
    }

    /** Returns a vector that covers one origin's writes up to {@code version}, {@code >= 1}. */
    public static VersionVector of(Origin origin, long version) {
        return new VersionVector(new Origin[] {origin}, new long[] {version});
    }

    /** Returns a vector from a map whose origins are in ascending order. */
    static VersionVector of(Map<Origin, Long> versions) {
        long[] numbers = versions.values().stream().mapToLong(Long::longValue).toArray();
        return new VersionVector(versions.keySet().toArray(new Origin[0]), numbers);
    }

    /**
     * Decodes the result of {@link #bytes}.
     *
     * @throws IllegalArgumentException if the bytes are not a valid version vector
     */
    public static VersionVector of(byte[] bytes) {
        try {
            Fields from = Fields.reader(ByteBuffer.wrap(bytes));
            VersionVector context = EMPTY.visitFields(from);
            from.check(!from.hasMore(false));
            return context;
        } catch (MalformedPacketException e) {
            throw new IllegalArgumentException("invalid causal context", e);
        }
    }

    /** Encodes this vector, so that a client can store it and pass it back with a later write. */
    public byte[] bytes() {
        Fields out = Fields.growingWriter();
        visitFields(out);
        return out.toByteArray();
    }

    VersionVector visitFields(Fields f) {
        return visitFields(f, f.count(size(), Integer.MAX_VALUE, 2));
    }

    /** Visits {@code size} origins with their versions. */
    VersionVector visitFields(Fields f, int size) {
        f.require(2L * size);
        VersionVector visited = f.isReading() ? new VersionVector(new Origin[size], new long[size]) : this;
        for (int i = 0; i < size; i++) {
            Origin origin = (i < origins.length ? origins[i] : PLACEHOLDER_ORIGIN).visitFields(f);
            long version = f.varint(f.isReading() ? 0 : versions[i], 1, Origin.MAX_VERSION);
            if (!f.isReading()) continue;
            f.check(i == 0 || visited.origins[i - 1].compareTo(origin) < 0);
            visited.origins[i] = origin;
            visited.versions[i] = version;
        }
        return size == 0 ? EMPTY : visited;
    }

    /** Returns the part of this vector whose origins match the predicate. */
    VersionVector filter(Predicate<Origin> accepted) {
        Origin[] kept = new Origin[size()];
        long[] keptVersions = new long[size()];
        int count = 0;
        for (int i = 0; i < size(); i++) {
            if (!accepted.test(origins[i])) continue;
            kept[count] = origins[i];
            keptVersions[count++] = versions[i];
        }
        return count == 0 ? EMPTY : new VersionVector(Arrays.copyOf(kept, count), Arrays.copyOf(keptVersions, count));
    }

    /** Returns the number of origins in this context. */
    public int size() {
        return origins.length;
    }

    /** Returns the origin at {@code index}, in ascending order. */
    public Origin origin(int index) {
        return origins[index];
    }

    /** Returns the newest version seen of {@link #origin origin(index)}. */
    public long version(int index) {
        return versions[index];
    }

    /** Returns the index of {@code origin}; negative if it is not listed. */
    int indexOf(Origin origin) {
        if (origins.length == 1 && origins[0].equals(origin)) return 0; // as in most entries
        return Arrays.binarySearch(origins, origin);
    }

    /** Returns the newest version seen of {@code origin}, 0 if none. */
    public long get(Origin origin) {
        int index = indexOf(origin);
        return index < 0 ? 0 : versions[index];
    }

    /** Returns whether this vector covers update {@code version} of {@code origin}. */
    public boolean covers(Origin origin, long version) {
        return get(origin) >= version;
    }

    /** Returns whether {@code seen} covers this whole vector. */
    boolean isCoveredBy(Entry.Seen seen) {
        for (int i = 0; i < size(); i++) if (!seen.covers(origins[i], versions[i])) return false;
        return true;
    }

    /** Returns this vector extended to cover {@code origin} up to {@code version}. */
    public VersionVector with(Origin origin, long version) {
        int index = indexOf(origin);
        if (index >= 0) {
            if (versions[index] >= version) return this;
            long[] changed = versions.clone();
            changed[index] = version;
            return new VersionVector(origins, changed);
        }
        int to = -index - 1;
        Origin[] extended = new Origin[origins.length + 1];
        long[] changed = new long[versions.length + 1];
        System.arraycopy(origins, 0, extended, 0, to);
        System.arraycopy(versions, 0, changed, 0, to);
        extended[to] = origin;
        changed[to] = version;
        System.arraycopy(origins, to, extended, to + 1, origins.length - to);
        System.arraycopy(versions, to, changed, to + 1, origins.length - to);
        return new VersionVector(extended, changed);
    }

    /** Returns the pointwise maximum of two vectors. */
    public VersionVector join(VersionVector other) {
        if (size() == 0) return other;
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
