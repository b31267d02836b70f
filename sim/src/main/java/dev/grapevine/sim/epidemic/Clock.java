package dev.grapevine.sim.epidemic;

/** The time model: when nodes contact their peers. Results depend on it, so every report names it. */
public enum Clock {
    /** Synchronous rounds: all nodes call at once, using their state from the start of the round. */
    SYNCHRONOUS("synchronous"),
    /** Each node calls at the ticks of its own Poisson process of rate one per period; contacts take no time. */
    POISSON("poisson"),
    /** Each node calls once a period, at its own random phase; contacts take no time. */
    PERIODIC("periodic");

    private final String label;

    Clock(String label) {
        this.label = label;
    }

    /** Returns the name on the command line and in reports. */
    public String label() {
        return label;
    }

    /**
     * Returns the clock with the given label.
     *
     * @throws IllegalArgumentException if there is none
     */
    public static Clock of(String label) {
        for (Clock clock : values()) {
            if (clock.label.equals(label)) return clock;
        }
        throw new IllegalArgumentException("unknown clock '" + label + "': synchronous, poisson or periodic");
    }
}
