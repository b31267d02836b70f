package dev.grapevine.transport.engine;

import dev.grapevine.core.Address;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.wire.MalformedPacketException.Reason;

/** Counts dropped packets, and publishes an event for those that suggest a misconfigured node. */
final class BadPackets {
    private static final long REPORT_INTERVAL_NANOS = 60_000_000_000L;

    private final long[] counts = new long[Reason.values().length];
    private final long[] reportedCounts = new long[counts.length];
    private final long[] reportedNanos = new long[counts.length];

    static boolean isConfigMismatch(Reason reason) {
        return switch (reason) {
            case OTHER_CLUSTER, UNKNOWN_KEY, DECRYPTION_FAILED, ENCRYPTION_MISMATCH -> true;
            case TRUNCATED,
                    TOO_LARGE,
                    BAD_VALUE,
                    BAD_UTF8,
                    UNKNOWN_VERSION,
                    BAD_CHECKSUM,
                    REPLAYED,
                    IMPERSONATION,
                    ADDRESS_CONFLICT -> false;
        };
    }

    void add(Reason reason, Address from, long nowNanos, Effects effects) {
        int index = reason.ordinal();
        counts[index]++;
        // Decryption failures are routine: a member that has not noticed a restart causes them too.
        if (!isConfigMismatch(reason) && reason != Reason.UNKNOWN_VERSION && reason != Reason.IMPERSONATION
                || reason == Reason.DECRYPTION_FAILED) return;
        if (reportedCounts[index] > 0 && nowNanos - reportedNanos[index] < REPORT_INTERVAL_NANOS) return;
        effects.add(new Effect.Publish(new PacketsRejected(from, reason, counts[index] - reportedCounts[index])));
        reportedCounts[index] = counts[index];
        reportedNanos[index] = nowNanos;
    }

    long count(Reason reason) {
        return counts[reason.ordinal()];
    }
}
