package dev.grapevine.rumor;

import dev.grapevine.core.Exchange;

/**
 * Settings for the spreading of rumors.
 *
 * @param periodNanos time between exchanges with {@code fanout} random members, nanoseconds, {@code > 0}
 * @param fanout members contacted per period (K), {@code 1..32}
 * @param direction which side sends news in an exchange
 * @param always true to exchange in every period forever; false to stop while nothing is new
 */
public record RumorSettings(long periodNanos, int fanout, Exchange direction, boolean always) {
    public RumorSettings {
        if (periodNanos <= 0) throw new IllegalArgumentException("periodNanos must be positive, not " + periodNanos);
        if (fanout < 1 || fanout > 32) throw new IllegalArgumentException("fanout " + fanout + " is not in 1..32");
    }
}
