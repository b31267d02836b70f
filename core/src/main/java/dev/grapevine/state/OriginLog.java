package dev.grapevine.state;

import dev.grapevine.core.CoverageProbe;
import dev.grapevine.core.Limit;
import dev.grapevine.internal.Invariant;
import dev.grapevine.wire.Hash;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * A node's compacted log of one origin's updates. Each key has one slot, at its newest version from this origin. A peer
 * that reads past the slot receives the key's whole current entry.
 *
 * <p>A node that has read up to {@code maxVersion} (Scuttlebutt's digest value) may still lack an update: the origin
 * may have overwritten it, and a delta may have been truncated before the newer version. The invariant is that each
 * missing update between {@code complete} and {@code maxVersion} was overwritten by one above {@code maxVersion} and at
 * most {@code requiredVersion}. Once {@code maxVersion} reaches {@code requiredVersion}, the log has no gaps.
 */
final class OriginLog {
    final Origin origin;
    private final int maxBufferedRanges;
    private final VersionIndex slots = new VersionIndex();
    private NavigableMap<Long, Long> bufferedRanges =
            Collections.emptyNavigableMap(); // ranges that arrived out of order
    private long incompleteHash; // XOR of the hashes of the slots above complete
    long lastDigest; // this log's current contribution to the registry's hash

    long maxVersion; // the log has been read up to this version
    long requiredVersion;
    long complete; // every update up to this version is known or was overwritten
    long collected; // highest version whose tombstone was collected here
    long collectedUnstored; // likewise, of the keys that this process has held and no backing store keeps
    long checkpointed; // highest version that a passed checkpoint has listed
    long checkpointedIn; // the id of a checkpoint that lists that version
    long archived; // highest version with which one lists it as retired
    long startedMillis; // the generation of its process; 0 unless this one has seen it as a member
    long changedNanos; // when maxVersion last advanced
    boolean ended; // the process has ended and will write no more

    OriginLog(Origin origin) {
        this(origin, Limit.BUFFERED_RANGES.defaultValue());
    }

    OriginLog(Origin origin, int maxBufferedRanges) {
        this.maxBufferedRanges = maxBufferedRanges;
        this.origin = origin;
    }

    /** Returns the slots above {@code from}, including those above {@code maxVersion}. */
    VersionIndex.Cursor slotsAfter(long from) {
        return slots.after(from);
    }

    /** Counts the slots above {@code from}, up to {@code limit}. */
    int countAfter(long from, int limit) {
        int count = 0;
        for (VersionIndex.Cursor slot = slots.after(from); count < limit && slot.next(); ) count++;
        return count;
    }

    /** Returns the newest version of any key, 0 for none. */
    long lastVersion() {
        return slots.lastVersion();
    }

    /**
     * Returns a hash of a possible gap and of the slots beyond it; 0 if there is neither. So logs with equal digests have
     * nothing to give each other, even if the gap never closes.
     */
    int outOfOrderHash() {
        long hash = mayHaveGap() ? incompleteHash ^ Hash.mix(~complete) : incompleteHash;
        return (int) (hash ^ hash >>> 32);
    }

    boolean hasOutOfOrderUpdates() {
        return incompleteHash != 0 && lastVersion() > maxVersion;
    }

    /** Returns a positive number that tells what the log has around its gap; 0 if it has none. */
    long gapDigest() {
        return outOfOrderHash() == 0 ? 0 : Integer.toUnsignedLong(OriginLogRegistry.fold(digest())) + 1;
    }

    /** Returns whether an update below {@code maxVersion} may be missing. */
    boolean mayHaveGap() {
        return complete < maxVersion;
    }

    /** Returns whether the log is retired: its process has ended, and all its values were overwritten. */
    boolean isRetired() {
        return ended && origin.shared() && slots.isEmpty() && complete == maxVersion;
    }

    /** Returns whether a checkpoint has told all replicas that the log is retired, and that is still so. */
    boolean isArchived() {
        return archived > 0 && archived == maxVersion && complete == maxVersion && slots.isEmpty();
    }

    /** Returns whether the log has anything to offer to peers. */
    boolean isActive() {
        return (maxVersion > 0 || incompleteHash != 0) && !isArchived();
    }

    /** Advances {@code maxVersion} to {@code to}. The log has no gaps once it reaches {@code required}. */
    void advance(long to, long required) {
        if (to <= maxVersion) return;
        Invariant.check(complete <= maxVersion, "a log is complete only as far as it was read");
        maxVersion = to;
        requiredVersion = Math.max(requiredVersion, required);
        if (maxVersion >= requiredVersion) completeUpTo(maxVersion);
        if (mayHaveGap()) CoverageProbe.LOG_HAS_GAP.hit();
    }

    private void completeUpTo(long version) {
        for (VersionIndex.Cursor slot = slots.after(complete); slot.next() && slot.version() <= version; )
            incompleteHash ^= Hash.mix(slot.version());
        complete = Math.max(complete, version);
    }

    /**
     * Records that a range was read. A self-contained range that arrives out of order is buffered until the gap closes.
     */
    void advance(long from, long to, long required) {
        if (from <= maxVersion) advance(to, required);
        else if (required <= to) buffer(from, to);
        takeBufferedRanges();
    }

    /** Adjacent ranges are joined, so that any number of broadcasts can wait behind one gap. */
    private void buffer(long from, long to) {
        Map.Entry<Long, Long> before = bufferedRanges.floorEntry(from);
        long start = before != null && before.getValue() >= from ? before.getKey() : from;
        boolean isNew = !bufferedRanges.containsKey(start);
        if (Limit.BUFFERED_RANGES.crossedIf(isNew && bufferedRanges.size() >= maxBufferedRanges)) return;
        if (bufferedRanges.isEmpty()) bufferedRanges = new TreeMap<>();
        CoverageProbe.UPDATES_OUT_OF_ORDER.hit();
        long end = Math.max(to, bufferedRanges.getOrDefault(start, to));
        for (Map.Entry<Long, Long> next; (next = bufferedRanges.higherEntry(start)) != null && next.getKey() <= end; ) {
            end = Math.max(end, next.getValue());
            bufferedRanges.remove(next.getKey());
        }
        bufferedRanges.put(start, end);
    }

    /** Returns the first ranges that have arrived out of order. */
    List<VersionRange> bufferedRanges(int limit) {
        if (bufferedRanges.isEmpty()) return List.of();
        return bufferedRanges.entrySet().stream()
                .limit(limit)
                .map(range -> new VersionRange(origin.hash(), range.getKey(), range.getValue()))
                .toList();
    }

    private void takeBufferedRanges() {
        while (!bufferedRanges.isEmpty() && bufferedRanges.firstKey() <= maxVersion)
            advance(bufferedRanges.pollFirstEntry().getValue(), 0);
    }

    /** Marks everything up to {@code version} as complete. */
    void markComplete(long version) {
        advance(version, 0);
        completeUpTo(version);
        takeBufferedRanges();
        Invariant.check(complete <= maxVersion, "a log is complete only as far as it was read");
    }

    /** Gives up on the missing updates. */
    void closeGap() {
        markComplete(Math.max(lastVersion(), requiredVersion));
    }

    /** Moves a key's slot from version {@code old} to {@code version}; 0 stands for none. */
    void move(long rowId, long old, long version) {
        if (old > 0 && slots.remove(old) && old > complete) incompleteHash ^= Hash.mix(old);
        if (version > 0 && slots.put(version, rowId) && version > complete) incompleteHash ^= Hash.mix(version);
    }

    /** Returns this log's contribution to the registry's hash. */
    long digest() {
        return isArchived() ? 0 : digest(origin.hash(), maxVersion, outOfOrderHash());
    }

    static long digest(long origin, long maxVersion, int outOfOrderHash) {
        if (maxVersion == 0 && outOfOrderHash == 0) return 0;
        return Hash.join(origin, outOfOrderHash == 0 ? maxVersion : Hash.join(maxVersion, outOfOrderHash));
    }
}
