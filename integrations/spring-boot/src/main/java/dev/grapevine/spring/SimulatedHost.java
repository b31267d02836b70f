package dev.grapevine.spring;

import dev.grapevine.Arbiter;
import dev.grapevine.Grapevine;

/**
 * The machine on which the application runs in a {@code @SimulatedClusterTest}, which provides this bean. Applications have no use
 * for it. The starter then leaves out all that leads to production: addresses, seeds, keys and files.
 */
public interface SimulatedHost {
    /** Returns the name of the node, which is the same after a restart. */
    String nodeName();

    /** Returns what stands in for the arbiter, if the application has one. */
    Arbiter arbiter();

    /** Starts the node in the simulation. */
    Grapevine start(Grapevine.Builder builder);
}
