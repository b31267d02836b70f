package dev.grapevine.swim;

/** How many of a node's probes were answered directly since its start, and the sum of their round-trip times. */
public record ProbeTotals(long count, long nanos) {
    public static final ProbeTotals NONE = new ProbeTotals(0, 0);

    ProbeTotals plus(long rttNanos) {
        return new ProbeTotals(count + 1, nanos + rttNanos);
    }
}
