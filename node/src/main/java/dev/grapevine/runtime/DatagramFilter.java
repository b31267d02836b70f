package dev.grapevine.runtime;

import dev.grapevine.core.Address;
import java.util.random.RandomGenerator;

/**
 * Drops UDP packets to emulate bad networks in tests and demos. Called on the event loop for every packet, so it must
 * not block.
 */
@FunctionalInterface
public interface DatagramFilter {
    /** Lets everything pass. */
    DatagramFilter NONE = (peer, outgoing) -> true;

    /**
     * Returns whether a packet passes.
     *
     * @param peer its destination or source
     * @param outgoing false for a received packet
     */
    boolean passes(Address peer, boolean outgoing);

    /**
     * Returns a filter that drops each outgoing packet with this probability.
     *
     * @param probability {@code 0..1}
     * @param random used only on the event loop
     */
    static DatagramFilter loss(double probability, RandomGenerator random) {
        if (!(probability >= 0 && probability <= 1)) {
            throw new IllegalArgumentException("loss probability must be in 0..1: " + probability);
        }
        return probability == 0 ? NONE : (peer, outgoing) -> !outgoing || random.nextDouble() >= probability;
    }
}
