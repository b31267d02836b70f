package dev.grapevine.swim;

import dev.grapevine.membership.MembershipSettings;
import java.util.Locale;

/**
 * Judges a member's silence by the time that its earlier answers took (Hayashibara et al., "The φ accrual failure
 * detector", 2004). Phi is the negative decimal logarithm of the probability that an answer takes even longer.
 *
 * <p>Answer times count as exponentially distributed, as in Cassandra. Here their mean follows from the mean of their
 * squares, in which a rare long pause weighs more. So after one pause of three seconds, this node waits out the next.
 */
final class PhiAccrual {
    private static final double LN_10 = Math.log(10);
    private static final int MEMORY = 50; // answers after which the weight of one has fallen to a third
    private static final int OUTAGE_PERIODS = 5; // probe periods; a longer silence was no slow answer
    private static final int LEAST = 20; // the mean is at least this part of a probe period

    private final MembershipSettings settings;
    private double meanSquare; // of the answer times, in square nanoseconds
    private long askedNanos = -1; // when this node sent the first probe without an answer; -1 if there is none

    PhiAccrual(MembershipSettings settings) {
        this.settings = settings;
    }

    /** This node sends a probe. */
    void asked(long nowNanos) {
        if (askedNanos < 0) askedNanos = nowNanos;
    }

    /** The member answered a probe or a suspicion. */
    void answered(long nowNanos) {
        double took = nowNanos - askedNanos;
        if (askedNanos >= 0 && took <= OUTAGE_PERIODS * settings.probeIntervalNanos())
            meanSquare += (took * took - meanSquare) / MEMORY;
        askedNanos = -1;
    }

    /** This process lost time, so the silence counts from now on. */
    void paused(long nowNanos) {
        if (askedNanos >= 0) askedNanos = nowNanos;
    }

    /** 0 while the member owes no answer. */
    double phi(long nowNanos) {
        return askedNanos < 0 ? 0 : (nowNanos - askedNanos) / meanNanos() / LN_10;
    }

    /** The silence at which phi reaches the threshold. */
    long patienceNanos() {
        return (long) (settings.phiThreshold() * LN_10 * meanNanos());
    }

    /** A sentence for people. */
    String describe(long nowNanos) {
        return String.format(
                Locale.ROOT,
                "phi is %.1f: no answer for %d ms, and %d ms are usual",
                phi(nowNanos),
                (nowNanos - askedNanos) / 1_000_000,
                (long) meanNanos() / 1_000_000);
    }

    private double meanNanos() {
        return Math.max(settings.probeIntervalNanos() / (double) LEAST, Math.sqrt(meanSquare / 2));
    }
}
