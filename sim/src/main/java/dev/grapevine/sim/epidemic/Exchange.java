package dev.grapevine.sim.epidemic;

import java.util.Locale;

/** The direction in which a contact carries updates (Demers et al., PODC 1987, §1.3). */
public enum Exchange {
    /** The caller sends. */
    PUSH,
    /** The caller requests. */
    PULL,
    /** Both. */
    PUSH_PULL;

    boolean pushes() {
        return this != PULL;
    }

    boolean pulls() {
        return this != PUSH;
    }

    /** Returns the name on the command line and in reports. */
    public String label() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /**
     * Returns the exchange with the given label.
     *
     * @throws IllegalArgumentException if there is none
     */
    public static Exchange of(String label) {
        for (Exchange exchange : values()) {
            if (exchange.label().equals(label)) return exchange;
        }
        throw new IllegalArgumentException("unknown exchange '" + label + "': push, pull or push-pull");
    }
}
