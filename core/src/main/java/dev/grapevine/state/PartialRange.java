package dev.grapevine.state;

import dev.grapevine.protocol.SequenceRange;

/**
 * Describes the updates beyond a gap to a newcomer. No version can: if their writer has died, the gap may never close.
 *
 * <p>The range begins at the highest version, and its length is the log's digest; that of a complete version is 0. The
 * newcomer has it once it is complete that far, or its log equals the peer's. If the peer's log changes, the newcomer must
 * match the new one.
 */
final class PartialRange {
    private PartialRange() {}

    static SequenceRange of(OriginLog log) {
        long version = Math.max(log.maxVersion, log.lastVersion());
        return new SequenceRange(log.origin.hash(), version, version + log.gapDigest());
    }

    private static long length(SequenceRange range) {
        return range.last() - range.first();
    }

    /** Returns whether a log has a range, which may also be one complete version. */
    static boolean isContainedIn(OriginLog log, SequenceRange range) {
        return log.complete >= range.first() || length(range) > 0 && length(range) == log.gapDigest();
    }

    /**
     * Takes the digest from a later range. The version does not rise, or a newcomer would never catch up with a busy writer. But
     * it falls if the peer has set its state aside, since what it no longer has may never come.
     */
    static SequenceRange renew(SequenceRange awaited, SequenceRange latest) {
        if (latest.first() < awaited.first()) return latest;
        return length(awaited) == 0 || length(latest) == 0
                ? awaited
                : new SequenceRange(awaited.source(), awaited.first(), awaited.first() + length(latest));
    }
}
