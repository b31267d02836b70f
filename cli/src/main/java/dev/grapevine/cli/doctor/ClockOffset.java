package dev.grapevine.cli.doctor;

import dev.grapevine.inspect.node.Attempt;
import dev.grapevine.management.IdentityReport;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;

/** Estimates how far a member's wall clock is ahead of this host's, from the fastest round trip, as NTP does. */
final class ClockOffset {
    private static final long MAX_OFFSET_MILLIS = 1_000; // beyond a probe interval, nodes probe out of step

    private ClockOffset() {}

    /** @param samples requests that were answered with an identity */
    static Finding judge(List<Attempt<IdentityReport>> samples) {
        Attempt<IdentityReport> best = samples.stream()
                .min(Comparator.comparingLong(Attempt::elapsedMillis))
                .orElse(null);
        IdentityReport identity = best == null ? null : best.report();
        if (best == null || identity == null) return Finding.unknown("clock", "the member has stopped responding");
        long offsetMillis = identity.epochMillis() - best.sentMillis() - best.elapsedMillis() / 2;
        long errorMillis = best.elapsedMillis() / 2 + 2; // both clocks are read in whole milliseconds
        String detail = String.format(Locale.ROOT, "%+d ms from this host's, within %d ms", offsetMillis, errorMillis);
        if (Math.abs(offsetMillis) - errorMillis > MAX_OFFSET_MILLIS)
            return Finding.degraded(
                    "clock",
                    "clock-offset",
                    detail,
                    "Run NTP on both hosts; last-writer-wins favors the clock that is ahead");
        return Math.abs(offsetMillis) + errorMillis > MAX_OFFSET_MILLIS
                ? Finding.unknown("clock", detail)
                : Finding.ok("clock", detail);
    }
}
