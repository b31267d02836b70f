package dev.grapevine.rumor;

import dev.grapevine.core.GossipMode;

/**
 * Settings of rumor mongering.
 *
 * @param intervalNanos time between gossip rounds, {@code > 0}
 * @param fanout peers per round (K), {@code 1..32}
 * @param mode push, pull or push-pull
 * @param continuous true for the textbook algorithm, which offers all rumors in every round and in no other way; false to stop while no rumor is hot, and to let probes trigger anti-entropy
 */
public record RumorSettings(long intervalNanos, int fanout, GossipMode mode, boolean continuous) {
    public static final int MAX_FANOUT = 32;

    public RumorSettings {
        if (intervalNanos <= 0) throw new IllegalArgumentException("intervalNanos must be positive: " + intervalNanos);
        if (fanout < 1 || fanout > MAX_FANOUT)
            throw new IllegalArgumentException("fanout must be in 1.." + MAX_FANOUT + ": " + fanout);
    }
}
