package dev.grapevine.swim;

import java.util.Locale;

/**
 * A phi accrual failure detector (Hayashibara et al., 2004) over one member's response times. Phi is -log10 of the
 * probability that a response takes even longer than the current wait.
 *
 * <p>Response times are modeled as exponential, as in Cassandra. The mean is estimated from the mean square, which
 * gives a rare long pause more weight: after one pause of three seconds, the detector tolerates the next.
 */
final class PhiAccrual {
    private static final double LN_10 = Math.log(10);
    private static final int EWMA_WINDOW = 50; // EWMA: a sample's weight falls to a third after this many responses
    // A longer silence is an outage, not a slow response.
    private static final int OUTAGE_INTERVALS = SuspicionTracker.BUSY_GRACE_INTERVALS;
    private static final int MIN_MEAN_DIVISOR = 20; // the mean is at least the probe interval divided by this

    private final MembershipSettings settings;
    private double meanSquare; // of the response times, in ns²
    private long probedNanos = -1; // when the oldest unacked probe was sent; -1 if there is none

    PhiAccrual(MembershipSettings settings) {
        this.settings = settings;
    }

    /** Records that a probe was sent. */
    void onProbe(long nowNanos) {
        if (probedNanos < 0) probedNanos = nowNanos;
    }

    /** Records an ack or a refutation. */
    void onResponse(long nowNanos) {
        double elapsed = nowNanos - probedNanos;
        if (probedNanos >= 0 && elapsed <= OUTAGE_INTERVALS * settings.probeIntervalNanos())
            meanSquare += (elapsed * elapsed - meanSquare) / EWMA_WINDOW;
        probedNanos = -1;
    }

    /** Restarts the current wait after a local pause. */
    void onPause(long nowNanos) {
        if (probedNanos >= 0) probedNanos = nowNanos;
    }

    /** Returns phi; 0 if no probe is outstanding. */
    double phi(long nowNanos) {
        return probedNanos < 0 ? 0 : (nowNanos - probedNanos) / meanNanos() / LN_10;
    }

    /** Returns the wait at which phi reaches the threshold. */
    long timeoutNanos() {
        return (long) (settings.phiThreshold() * LN_10 * meanNanos());
    }

    /** Returns a human-readable description. */
    String describe(long nowNanos) {
        return String.format(
                Locale.ROOT,
                "phi is %.1f: no ack for %d ms (mean %d ms)",
                phi(nowNanos),
                (nowNanos - probedNanos) / 1_000_000,
                (long) meanNanos() / 1_000_000);
    }

    private double meanNanos() {
        return Math.max(settings.probeIntervalNanos() / (double) MIN_MEAN_DIVISOR, Math.sqrt(meanSquare / 2));
    }
}
