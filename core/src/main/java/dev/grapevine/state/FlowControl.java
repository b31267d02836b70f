package dev.grapevine.state;

/**
 * Limits how fast a node may write, so that gossip keeps up (van Renesse et al., "Efficient Reconciliation and Flow
 * Control for Anti-Entropy Protocols", LADIS 2008, §5). Two nodes that exchange state share their combined rate
 * according to demand. Repeated exchanges that overflow their budget lower the rate by a quarter; others raise it by a
 * step. Unlike in the paper, nodes that agree exchange nothing. So calm periods raise the rate too.
 */
final class FlowControl {
    private static final int IN_A_ROW = 3;
    private static final int CONGESTED = 20;
    private static final int PAUSE = 10; // periods; peers that are behind may be silent for a few
    private static final double DECREASE = 0.75;
    private static final double STEP = 0.2 / 100; // the paper's 0.2 at its largest rate of 100

    private final double most;
    private final long periodNanos;
    private double allowed;
    private double demand;
    private double tokens;
    private long refilledNanos;
    private long writesSinceNanos;
    private long calmFromNanos; // when the next calm period begins
    private int writes;
    private int overflows;
    private int fits;
    private boolean isOverflowing; // no exchange has fitted and no period was calm since the last decrease
    private int congested; // exchanges that fit or calm periods, before the rate may exceed the demand

    /**
     * @param most updates a second, {@code > 0}; also the rate at the start
     * @param periodNanos between exchanges, {@code > 0}
     */
    FlowControl(double most, long periodNanos) {
        this.most = most;
        this.periodNanos = periodNanos;
        allowed = most;
        tokens = burst();
    }

    private double burst() {
        return Math.max(1, allowed / 10);
    }

    double allowed() {
        return allowed;
    }

    double demand() {
        return demand;
    }

    /** The application asks for one write. */
    void onWrite(long nowNanos) {
        writes++;
        long tookNanos = nowNanos - writesSinceNanos;
        if (tookNanos < 1_000_000_000L) {
            demand = Math.max(demand, writes);
            return;
        }
        demand = writes * 1e9 / tookNanos;
        writes = 0;
        writesSinceNanos = nowNanos;
    }

    /** Whether a write may be made now. If so, it counts against the rate. */
    boolean take(long nowNanos) {
        tokens = Math.min(burst(), tokens + (nowNanos - refilledNanos) * allowed / 1e9);
        refilledNanos = nowNanos;
        if (tokens < 1) return false;
        tokens--;
        return true;
    }

    /** When to try again after {@link #take} returned false. The rate may rise, so that is within a period. */
    long nextNanos() {
        return refilledNanos + Math.min(periodNanos, (long) Math.ceil((1 - tokens) * 1e9 / allowed) + 1);
    }

    /** Shares the combined rate with a peer and returns the peer's new rate. */
    double agree(double peerAllowed, double peerWanted) {
        double sum = allowed + peerAllowed;
        double mine;
        double mean = sum / 2;
        if (demand >= mean && peerWanted >= mean) mine = mean;
        else if (demand + peerWanted <= sum) mine = demand + (sum - demand - peerWanted) / 2;
        else mine = demand < mean ? demand : sum - peerWanted;
        agreed(mine);
        return sum - allowed;
    }

    /** A peer has computed this node's new rate. */
    void agreed(double rate) {
        // While exchanges overflow, a rate above the demand would hide that the demand must fall.
        double limit = congested > 0 ? Math.max(demand, Math.min(1, most)) : most;
        // Calm peers have rate to give away, but this node could not send the updates.
        if (isOverflowing) limit = Math.min(limit, allowed);
        allowed = Math.clamp(rate, Math.min(0.1, most), Math.min(most, limit));
    }

    /**
     * Time has passed. Periods are calm once bytes have been to spare and nothing has overflowed for a while. Each one
     * undoes a decrease and adds a step.
     */
    void passed(long nowNanos, boolean hasSpareBytes) {
        if (!hasSpareBytes) calmFromNanos = nowNanos + PAUSE * periodNanos;
        long periods = (nowNanos - calmFromNanos) / periodNanos;
        if (periods <= 0) return;
        calmFromNanos += periods * periodNanos;
        isOverflowing = false;
        congested = (int) Math.max(0, congested - periods);
        agreed((allowed + most * STEP) / StrictMath.pow(DECREASE, (double) periods));
    }

    /** An exchange ended; {@code overflow} if the budget cut it short. */
    void exchanged(long nowNanos, boolean overflow) {
        if (overflow) calmFromNanos = nowNanos + PAUSE * periodNanos;
        else isOverflowing = false;
        overflows = overflow ? overflows + 1 : 0;
        fits = overflow ? 0 : fits + 1;
        if (congested > 0 && !overflow) congested--;
        if (overflows >= IN_A_ROW) {
            congested = CONGESTED;
            isOverflowing = true;
            agreed(Math.min(allowed, Math.max(demand, 0.1)) * DECREASE);
            overflows = 0;
        }
        if (fits >= IN_A_ROW) {
            agreed(allowed + most * STEP);
            fits = 0;
        }
    }
}
