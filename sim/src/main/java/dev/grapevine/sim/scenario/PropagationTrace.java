package dev.grapevine.sim.scenario;

import dev.grapevine.sim.epidemic.PropagationTree;

/**
 * How one update spread through a cluster.
 *
 * @param title a description of the update
 * @param nodes the number of nodes that could receive it
 * @param tree the deliveries, timed in seconds of virtual time
 */
public record PropagationTrace(String title, int nodes, PropagationTree tree) {}
