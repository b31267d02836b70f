package dev.grapevine.membership;

/**
 * One probe of a member and its result.
 *
 * @param prober the node that probed
 * @param type the way it took
 * @param relay the member that relayed it, empty unless {@code path} is {@link ProbeType#INDIRECT}
 * @param result the result
 * @param startedNanos when the probe was sent, nanoseconds on the observer's own clock; {@code -1} if another node made
 *     it
 * @param durationNanos time until the result, nanoseconds, {@code >= 0}
 */
public record Observation(
        String prober, ProbeType type, String relay, ProbeResult result, long startedNanos, long durationNanos) {
    @Override
    public String toString() {
        String via = type == ProbeType.INDIRECT && !relay.isEmpty()
                ? "relay " + relay
                : type.name().toLowerCase(java.util.Locale.ROOT);
        return prober + " by " + via + ": " + result + " after " + durationNanos / 1_000_000 + " ms";
    }
}
