package dev.grapevine.serf.types;

/**
 * memberlist's tuning parameters. All durations are positive and in nanoseconds. Source: hashicorp/memberlist,
 * config.go.
 *
 * @param streamTimeoutNanos the timeout of a TCP exchange
 * @param indirectChecks the number of indirect pings after a direct ping times out, {@code >= 0}
 * @param retransmitMult each message is sent {@code retransmitMult * ceil(log10(n + 1))} times, {@code >= 1}
 * @param suspicionMult the minimum suspicion timeout in probe intervals, scaled by log10(n), {@code >= 1}
 * @param suspicionMaxMult the maximum suspicion timeout as a multiple of the minimum, {@code >= 1}
 * @param pushPullNanos the push/pull interval in a cluster of up to 32 nodes
 * @param probeNanos the probe interval
 * @param probeTimeoutNanos the timeout of a direct ping, {@code <= probeNanos}
 * @param awarenessMax the exclusive upper bound of the health score, {@code >= 1}
 * @param gossipNanos the gossip interval
 * @param gossipNodes the gossip fanout, {@code >= 0}
 * @param gossipToTheDeadNanos how long dead nodes stay in the table and still receive gossip
 */
public record Timings(
        long streamTimeoutNanos,
        int indirectChecks,
        int retransmitMult,
        int suspicionMult,
        int suspicionMaxMult,
        long pushPullNanos,
        long probeNanos,
        long probeTimeoutNanos,
        int awarenessMax,
        long gossipNanos,
        int gossipNodes,
        long gossipToTheDeadNanos) {
    private static final long MILLI = 1_000_000L;
    private static final long SECOND = 1_000_000_000L;

    /** For a single data center. */
    public static final Timings LAN =
            new Timings(10 * SECOND, 3, 4, 4, 6, 30 * SECOND, SECOND, 500 * MILLI, 8, 200 * MILLI, 3, 30 * SECOND);

    /** For wide-area links. */
    public static final Timings WAN =
            new Timings(30 * SECOND, 3, 4, 6, 6, 60 * SECOND, 5 * SECOND, 3 * SECOND, 8, 500 * MILLI, 4, 60 * SECOND);

    /** For nodes on one machine. */
    public static final Timings LOCAL =
            new Timings(SECOND, 1, 2, 3, 6, 15 * SECOND, SECOND, 200 * MILLI, 8, 100 * MILLI, 3, 15 * SECOND);

    /** Validates the ranges. */
    public Timings {
        requireAtLeast("streamTimeoutNanos", streamTimeoutNanos, 1);
        requireAtLeast("pushPullNanos", pushPullNanos, 1);
        requireAtLeast("probeTimeoutNanos", probeTimeoutNanos, 1);
        requireAtLeast("probeNanos", probeNanos, probeTimeoutNanos);
        requireAtLeast("gossipNanos", gossipNanos, 1);
        requireAtLeast("gossipToTheDeadNanos", gossipToTheDeadNanos, 1);
        requireAtLeast("indirectChecks", indirectChecks, 0);
        requireAtLeast("gossipNodes", gossipNodes, 0);
        requireAtLeast("retransmitMult", retransmitMult, 1);
        requireAtLeast("suspicionMult", suspicionMult, 1);
        requireAtLeast("suspicionMaxMult", suspicionMaxMult, 1);
        requireAtLeast("awarenessMax", awarenessMax, 1);
    }

    private static void requireAtLeast(String name, long value, long min) {
        if (value < min) throw new IllegalArgumentException(name + " must be at least " + min + ": " + value);
    }
}
