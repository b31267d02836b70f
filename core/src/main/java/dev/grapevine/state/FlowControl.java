package dev.grapevine.state;

/**
 * Limits a node's write rate so that gossip keeps up (van Renesse et al., "Efficient Reconciliation and Flow Control
 * for Anti-Entropy Protocols", LADIS 2008, §5). Two gossiping nodes split their combined rate by demand. The rate
 * adapts by AIMD: repeated exchanges that overflow the budget cut it by a quarter, and others raise it by a step.
 * Unlike in the paper, nodes in sync exchange nothing, so idle intervals raise the rate too.
 */
final class FlowControl {
    private static final int ADJUST_AFTER_EXCHANGES = 3;
    private static final int CONGESTION_HOLD = 20;
    private static final int IDLE_DELAY_INTERVALS = 10; // peers that are behind may be silent for a few intervals
    private static final double DECREASE_FACTOR = 0.75;
    private static final double INCREASE_STEP = 0.2 / 100; // the paper's 0.2 at its largest rate of 100

    private final double maxRate;
    private final long periodNanos;
    private double allowedRate;
    private double demand;
    private double tokens;
    private long refilledNanos;
    private long writesSinceNanos;
    private long idleFromNanos; // when the next idle interval begins
    private int writes;
    private int consecutiveOverflows;
    private int consecutiveFits;
    private boolean isOverflowing; // no exchange has fit and no interval was idle since the last decrease
    // Exchanges within budget, or idle intervals, left before the rate may exceed the demand.
    private int congestionCountdown;

    /**
     * Creates the limiter.
     *
     * @param maxRate updates per second, {@code > 0}; also the initial rate
     * @param periodNanos the gossip interval, {@code > 0}
     */
    FlowControl(double maxRate, long periodNanos) {
        this.maxRate = maxRate;
        this.periodNanos = periodNanos;
        allowedRate = maxRate;
        tokens = burst();
    }

    private double burst() {
        return Math.max(1, allowedRate / 10);
    }

    double allowedRate() {
        return allowedRate;
    }

    double demand() {
        return demand;
    }

    /** Records a write request, to estimate the demand. */
    void onWrite(long nowNanos) {
        writes++;
        long elapsedNanos = nowNanos - writesSinceNanos;
        if (elapsedNanos < 1_000_000_000L) {
            demand = Math.max(demand, writes);
            return;
        }
        demand = writes * 1e9 / elapsedNanos;
        writes = 0;
        writesSinceNanos = nowNanos;
    }

    /** Takes a token for one write if one is available. */
    boolean tryAcquire(long nowNanos) {
        tokens = Math.min(burst(), tokens + (nowNanos - refilledNanos) * allowedRate / 1e9);
        refilledNanos = nowNanos;
        if (tokens < 1) return false;
        tokens--;
        return true;
    }

    /**
     * Returns when to retry after {@link #tryAcquire} failed. That is within one interval, because the rate may rise.
     */
    long nextRetryNanos() {
        return refilledNanos + Math.min(periodNanos, (long) Math.ceil((1 - tokens) * 1e9 / allowedRate) + 1);
    }

    /** Splits the combined rate with a peer and returns the peer's new rate. */
    double shareWith(double peerAllowed, double peerDemand) {
        double sum = allowedRate + peerAllowed;
        double localRate;
        double mean = sum / 2;
        if (demand >= mean && peerDemand >= mean) localRate = mean;
        else if (demand + peerDemand <= sum) localRate = demand + (sum - demand - peerDemand) / 2;
        else localRate = demand < mean ? demand : sum - peerDemand;
        setRate(localRate);
        return sum - allowedRate;
    }

    /** Sets this node's rate, within its limits. */
    void setRate(double rate) {
        // While exchanges overflow, a rate above the demand would hide that the demand must fall.
        double limit = congestionCountdown > 0 ? Math.max(demand, Math.min(1, maxRate)) : maxRate;
        // Idle peers may offer a higher rate, but this node could not send that many updates.
        if (isOverflowing) limit = Math.min(limit, allowedRate);
        allowedRate = Math.clamp(rate, Math.min(0.1, maxRate), Math.min(maxRate, limit));
    }

    /**
     * Accounts for elapsed time. Intervals count as idle once the budget has had room and nothing has overflowed for a
     * while. Each undoes one decrease and adds a step.
     */
    void onTimeElapsed(long nowNanos, boolean hasSpareBytes) {
        if (!hasSpareBytes) idleFromNanos = nowNanos + IDLE_DELAY_INTERVALS * periodNanos;
        long periods = (nowNanos - idleFromNanos) / periodNanos;
        if (periods <= 0) return;
        idleFromNanos += periods * periodNanos;
        isOverflowing = false;
        congestionCountdown = (int) Math.max(0, congestionCountdown - periods);
        setRate((allowedRate + maxRate * INCREASE_STEP) / StrictMath.pow(DECREASE_FACTOR, (double) periods));
    }

    /** Records an exchange; {@code overflow} if the budget truncated it. */
    void onExchange(long nowNanos, boolean overflow) {
        if (overflow) idleFromNanos = nowNanos + IDLE_DELAY_INTERVALS * periodNanos;
        else isOverflowing = false;
        consecutiveOverflows = overflow ? consecutiveOverflows + 1 : 0;
        consecutiveFits = overflow ? 0 : consecutiveFits + 1;
        if (congestionCountdown > 0 && !overflow) congestionCountdown--;
        if (consecutiveOverflows >= ADJUST_AFTER_EXCHANGES) {
            congestionCountdown = CONGESTION_HOLD;
            isOverflowing = true;
            setRate(Math.min(allowedRate, Math.max(demand, 0.1)) * DECREASE_FACTOR);
            consecutiveOverflows = 0;
        }
        if (consecutiveFits >= ADJUST_AFTER_EXCHANGES) {
            setRate(allowedRate + maxRate * INCREASE_STEP);
            consecutiveFits = 0;
        }
    }
}
