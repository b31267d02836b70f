package dev.grapevine.membership;

import java.util.Locale;

/**
 * One probe of a member and its result.
 *
 * @param prober the node that sent the probe
 * @param relay the member that relayed it; empty unless {@code type} is {@link ProbeType#INDIRECT}
 * @param startedNanos when the probe was sent, on this node's clock; {@code -1} if another node sent it
 * @param durationNanos time until the result, {@code >= 0}
 */
public record Observation(
        String prober, ProbeType type, String relay, ProbeResult result, long startedNanos, long durationNanos) {
    @Override
    public String toString() {
        String via = type == ProbeType.INDIRECT && !relay.isEmpty()
                ? "relay " + relay
                : type.name().toLowerCase(Locale.ROOT);
        return prober + " via " + via + ": " + result + " after " + durationNanos / 1_000_000 + " ms";
    }
}
