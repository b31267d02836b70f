package dev.grapevine.state;

import java.util.Map;
import java.util.TreeMap;

/** Converts a version of a local origin to the bytes that were written after it, and to its age, as far back as the largest window. */
final class WrittenBytes {
    private static final long MARK_BYTES = WriteWindow.MIN_BYTES / 8;
    // What an update counts for at least, since a follower takes time to apply it, however small it is.
    private static final int MIN_UPDATE_BYTES = 128;
    // And at most, so that small writes do not wait for one large value.
    private static final long MAX_UPDATE_BYTES = WriteWindow.INITIAL_BYTES / 2;

    /** So many bytes were written by this time. */
    private record Mark(long total, long nanos) {}

    private final long windowBytes;
    private final TreeMap<Long, Mark> byVersion = new TreeMap<>(Map.of(0L, new Mark(0, 0)));
    private long total;
    private long lastVersion;
    private long markedTotal;

    WrittenBytes(long windowBytes) {
        this.windowBytes = windowBytes;
    }

    /** Adds the updates up to a version, of which the last has about this size. */
    void add(long version, int bytes, long nowNanos) {
        total += Math.max(
                Math.min(bytes, MAX_UPDATE_BYTES), Math.min(version - lastVersion, windowBytes) * MIN_UPDATE_BYTES);
        lastVersion = version;
        if (total - markedTotal < MARK_BYTES) return;
        markedTotal = total;
        byVersion.put(version, new Mark(total, nowNanos));
        while (total - byVersion.firstEntry().getValue().total > windowBytes) byVersion.pollFirstEntry();
    }

    /** Returns the bytes after a version, rounded up to a mark; at least the window if they are more than that. */
    long after(long version) {
        Map.Entry<Long, Mark> mark = byVersion.floorEntry(version);
        return mark == null ? windowBytes : total - mark.getValue().total;
    }

    /** Returns when a version was written, rounded down to a mark, or up to the oldest. */
    long nanosOf(long version) {
        Map.Entry<Long, Mark> mark = byVersion.floorEntry(version);
        return (mark == null ? byVersion.firstEntry() : mark).getValue().nanos;
    }
}
