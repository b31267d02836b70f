package dev.grapevine.protocol;

/**
 * Counts outages that follow each other closely as one. In a crash loop each is short, and a new configuration
 * looks sound until its dead members are found out, yet some keys are hardly ever served.
 */
public final class OutageSeries {
    // Longer than any single failover, and within the 30 s of the guarantee failures-are-reported.
    private static final long MIN_LENGTH_NANOS = 20_000_000_000L;
    // Just over the default lease, for which a dead member may go unnoticed.
    private static final long MAX_GAP_NANOS = 5_000_000_000L;

    private long firstNanos;
    private long lastNanos = -MAX_GAP_NANOS;
    private boolean hadOutage;

    /** @param hasOutage whether there is one now */
    public void update(boolean hasOutage, long nowNanos) {
        if (hadOutage) lastNanos = nowNanos;
        hadOutage = hasOutage;
        if (nowNanos - lastNanos >= MAX_GAP_NANOS) firstNanos = nowNanos;
        if (hasOutage) lastNanos = nowNanos;
    }

    /** Returns whether there was an outage at the last update. */
    public boolean isOngoing() {
        return hadOutage;
    }

    /** Returns whether the present series has lasted for 20 s. It ends after 5 s without an outage. */
    public boolean isLong() {
        return lastNanos - firstNanos >= MIN_LENGTH_NANOS;
    }
}
