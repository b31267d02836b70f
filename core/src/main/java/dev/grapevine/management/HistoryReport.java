package dev.grapevine.management;

import java.util.List;

/**
 * What one node has measured in the last minutes.
 *
 * @param intervalMillis the usual time between two samples
 * @param samples the oldest first
 */
public record HistoryReport(String node, long intervalMillis, List<Sample> samples) {
    /**
     * The time since the previous sample.
     *
     * @param epochMillis its end, by the node's wall clock
     * @param stalenessMillis the highest that was seen
     * @param probeMicros the mean round-trip time of the probes that were answered directly; -1 if none was
     */
    public record Sample(
            long epochMillis,
            long stalenessMillis,
            long sentBytesPerSecond,
            long receivedBytesPerSecond,
            long probeMicros) {}
}
