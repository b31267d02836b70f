package dev.grapevine.state;

import java.util.Map;
import java.util.TreeMap;

/** Converts a version of a local origin to the bytes that were written after it, as far back as a window. */
final class WrittenBytes {
    private static final int MARKS_PER_WINDOW = 256;
    // What an update counts for at least, since a follower takes time to apply it, however small it is.
    private static final int MIN_UPDATE_BYTES = 128;

    private final long windowBytes;
    private final TreeMap<Long, Long> totalByVersion = new TreeMap<>(Map.of(0L, 0L));
    private long total;
    private long lastVersion;
    private long markedTotal;

    WrittenBytes(long windowBytes) {
        this.windowBytes = windowBytes;
    }

    /** Adds the updates up to a version, of which the last has about this size. */
    void add(long version, int bytes) {
        total += Math.max(bytes, Math.min(version - lastVersion, windowBytes) * MIN_UPDATE_BYTES);
        lastVersion = version;
        if (total - markedTotal < windowBytes / MARKS_PER_WINDOW) return;
        markedTotal = total;
        totalByVersion.put(version, total);
        while (total - totalByVersion.firstEntry().getValue() > windowBytes) totalByVersion.pollFirstEntry();
    }

    /** Returns the bytes after a version, rounded up to a mark; at least the window if they are more than that. */
    long after(long version) {
        Map.Entry<Long, Long> mark = totalByVersion.floorEntry(version);
        return mark == null ? windowBytes : total - mark.getValue();
    }
}
