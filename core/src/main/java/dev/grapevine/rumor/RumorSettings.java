package dev.grapevine.rumor;

import dev.grapevine.core.GossipMode;

/**
 * Settings for the spreading of rumors.
 *
 * @param intervalNanos time between exchanges with {@code fanout} random members, nanoseconds, {@code > 0}
 * @param fanout members contacted per period (K), {@code 1..32}
 * @param mode which side sends news in an exchange
 * @param continuous true to exchange in every period forever; false to stop while nothing is new
 */
public record RumorSettings(long intervalNanos, int fanout, GossipMode mode, boolean continuous) {
    public RumorSettings {
        if (intervalNanos <= 0)
            throw new IllegalArgumentException("periodNanos must be positive, not " + intervalNanos);
        if (fanout < 1 || fanout > 32) throw new IllegalArgumentException("fanout " + fanout + " is not in 1..32");
    }
}
