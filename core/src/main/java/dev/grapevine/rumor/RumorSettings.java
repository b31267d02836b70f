package dev.grapevine.rumor;

import dev.grapevine.core.GossipMode;

/**
 * Settings of rumor mongering.
 *
 * @param intervalNanos time between gossip rounds, {@code > 0}
 * @param fanout peers per round (K), {@code 1..32}
 * @param mode push, pull or push-pull
 * @param continuous true to gossip in every round; false to stop while no rumor is hot
 */
public record RumorSettings(long intervalNanos, int fanout, GossipMode mode, boolean continuous) {
    public RumorSettings {
        if (intervalNanos <= 0) throw new IllegalArgumentException("intervalNanos must be positive: " + intervalNanos);
        checkFanout(fanout);
    }

    /** Throws {@link IllegalArgumentException} if the fanout is out of range. */
    public static void checkFanout(int fanout) {
        if (fanout < 1 || fanout > 32) throw new IllegalArgumentException("fanout must be in 1..32: " + fanout);
    }
}
