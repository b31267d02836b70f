package dev.grapevine.sim.epidemic;

import java.util.Locale;

/** The time model: when nodes contact their peers. Results depend on it, so every report names it. */
public enum Clock {
    /** Synchronous rounds: all nodes call at once, using their state from the start of the round. */
    SYNCHRONOUS,
    /** Each node calls at the ticks of its own Poisson process of rate one per period; contacts take no time. */
    POISSON,
    /** Each node calls once a period, at its own random phase; contacts take no time. */
    PERIODIC;

    /** Returns the name on the command line and in reports. */
    public String label() {
        return name().toLowerCase(Locale.ROOT);
    }

    /**
     * Returns the clock with the given label.
     *
     * @throws IllegalArgumentException if there is none
     */
    public static Clock of(String label) {
        for (Clock clock : values()) {
            if (clock.label().equals(label)) return clock;
        }
        throw new IllegalArgumentException("unknown clock '" + label + "': synchronous, poisson or periodic");
    }
}
