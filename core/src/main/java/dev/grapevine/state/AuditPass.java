package dev.grapevine.state;

import dev.grapevine.state.AuditMessage.Hashed;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * One walk through all logs, a slice at a time. It takes each log as far as it was complete when its turn came, so it ends
 * although writes go on.
 */
final class AuditPass {
    private final ReplicaContext context;
    private final long start;
    private final ArrayDeque<VersionRange> ranges = new ArrayDeque<>(0);
    private long position = -1; // of the last log whose turn has come

    /** @param start the origin hash to begin at, so that short-lived members do not all audit the same logs */
    AuditPass(ReplicaContext context, long start) {
        this.context = context;
        this.start = start;
    }

    /** Returns the next slice; empty at the end. */
    List<Hashed> next() {
        if (ranges.isEmpty()) takeLogs();
        SliceReader reader = new SliceReader(context, 1);
        List<Hashed> slice = new ArrayList<>();
        while (!ranges.isEmpty() && slice.size() < AuditMessage.MAX_RANGES && !reader.isExhausted()) {
            VersionRange range = ranges.remove();
            SliceReader.Part part = reader.read(range);
            if (part.range().to() > range.from()) { // or else the log is gone, as node state is with its member
                putBack(new VersionRange(range.origin(), part.range().to(), range.to()));
                slice.add(new Hashed(part.range(), new int[] {part.hash()}));
            }
            if (slice.isEmpty() && ranges.isEmpty()) takeLogs();
        }
        return slice;
    }

    /** Makes a range the next one. */
    void putBack(VersionRange range) {
        if (range.from() < range.to()) ranges.addFirst(range);
    }

    private void takeLogs() {
        List<OriginLog> logs = context.store.logs.all().stream()
                .filter(log -> positionOf(log) > position && log.complete > 0 && log.lastVersion() > 0)
                // A member that has joined since the failure never gets it.
                .filter(log -> !context.members.isOfFailedMember(log.origin))
                .sorted(Comparator.comparingLong(this::positionOf))
                .limit(AuditMessage.MAX_RANGES)
                .toList();
        for (OriginLog log : logs) {
            ranges.add(new VersionRange(log.origin.hash(), 0, log.complete));
            position = positionOf(log);
        }
    }

    private long positionOf(OriginLog log) {
        return (log.origin.hash() - start) >>> 1;
    }
}
