package dev.grapevine.sim.epidemic;

/** When nodes call. The figures depend on the clock, so every result names its own. */
public enum Clock {
    /** All nodes call at once, each with what it knew when the round began. */
    SYNCHRONOUS("synchronous"),
    /** Each node calls at the ticks of its own Poisson process of rate one per period; contacts take no time. */
    POISSON("poisson"),
    /** Each node calls once a period, at its own random phase; contacts take no time. */
    PERIODIC("periodic");

    private final String label;

    Clock(String word) {
        this.label = word;
    }

    /** The name on the command line and in reports. */
    public String label() {
        return label;
    }

    /**
     * The clock of that name.
     *
     * @throws IllegalArgumentException if there is none
     */
    public static Clock of(String word) {
        for (Clock clock : values()) {
            if (clock.label.equals(word)) return clock;
        }
        throw new IllegalArgumentException("unknown clock '" + word + "': synchronous, poisson or periodic");
    }
}
