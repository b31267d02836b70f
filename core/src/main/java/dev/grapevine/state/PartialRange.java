package dev.grapevine.state;

import dev.grapevine.protocol.SequenceRange;

/**
 * Describes the updates beyond a gap to a newcomer. No version can: if their writer has died, the gap may never close.
 *
 * <p>The range begins at the highest version, and its length is the log's digest. That is in its source too, so a newcomer
 * stops waiting for it once the log has changed and can no longer be matched.
 */
final class PartialRange {
    private PartialRange() {}

    static SequenceRange of(OriginLog log) {
        long version = Math.max(log.maxVersion, log.lastVersion());
        long digest = Integer.toUnsignedLong(OriginLogRegistry.fold(log.digest())) + 1;
        return new SequenceRange(log.origin.hash() ^ digest, version, version + digest);
    }

    static boolean isContainedIn(OriginLogRegistry logs, SequenceRange range) {
        OriginLog log = logs.get(range.source() ^ (range.last() - range.first()));
        return log != null && (log.complete >= range.first() || of(log).equals(range));
    }
}
