package dev.grapevine.sim.scenario;

import dev.grapevine.sim.epidemic.PropagationTree;

/**
 * How one update spread through a cluster.
 *
 * @param title the update, in words
 * @param nodes how many could receive it
 * @param tree times are seconds of virtual time
 */
public record PropagationTrace(String title, int nodes, PropagationTree tree) {}
