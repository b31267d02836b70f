package dev.grapevine.state;

/**
 * A hybrid logical clock (Kulkarni et al., 2014): 48 bits of wall-clock milliseconds and a 16-bit counter. A write that
 * causally follows another has a greater timestamp, even with clock skew.
 *
 * <p>Timestamps more than a minute ahead are ignored, so that one bad clock does not drag the others along. The version
 * vector of such a write still orders it after the writes that its author had read.
 */
final class HybridClock {
    // A choice: far above the error of NTP, and far below that of a wrong time zone.
    private static final long MAX_DRIFT_MILLIS = 60_000;

    private long wallMillis;
    private long last;

    void wallClock(long epochMillis) {
        wallMillis = Math.max(0, epochMillis) & (1L << 47) - 1;
    }

    /** Returns the wall clock in epoch milliseconds, below 2^47. */
    long wallMillis() {
        return wallMillis;
    }

    /** Returns a timestamp greater than all earlier ones, for a write that was made {@code ageMillis} ago. */
    long next(long ageMillis) {
        last = Math.max(timestampOf(wallMillis - ageMillis), last + 1);
        return last;
    }

    /** Returns the wall clock of a timestamp. */
    static long millisOf(long timestamp) {
        return timestamp >>> 16;
    }

    /** Returns the first timestamp of a millisecond. */
    static long timestampOf(long millis) {
        return millis << 16;
    }

    /** Advances the clock to a received timestamp, unless that is too far ahead. */
    void observe(long timestamp) {
        if (timestamp > last && millisOf(timestamp) <= wallMillis + MAX_DRIFT_MILLIS) last = timestamp;
    }
}
