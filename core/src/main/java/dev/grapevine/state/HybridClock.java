package dev.grapevine.state;

/**
 * A hybrid logical clock (Kulkarni et al., 2014): wall-clock milliseconds in 48 bits and a counter in 16. A write that
 * saw another has a larger stamp, even if the clocks disagree.
 *
 * <p>The clock ignores stamps that are more than a minute ahead, so that one bad clock does not carry the
 * others away. The context of such a write still orders it after the writes that its author saw.
 */
final class HybridClock {
    private static final long MAX_DRIFT_MILLIS = 60_000;

    private long wallMillis;
    private long last;

    void wallClock(long epochMillis) {
        wallMillis = Math.max(0, epochMillis) & (1L << 47) - 1;
    }

    /** A stamp larger than all earlier ones. */
    long next() {
        last = Math.max(wallMillis << 16, last + 1);
        return last;
    }

    /** This node saw a stamp. Its own next stamps will be larger, unless the stamp is too far ahead. */
    void saw(long stamp) {
        if (stamp > last && stamp >>> 16 <= wallMillis + MAX_DRIFT_MILLIS) last = stamp;
    }
}
