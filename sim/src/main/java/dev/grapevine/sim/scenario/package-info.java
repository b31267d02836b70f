/** Scenarios: a cluster, a network, a fault schedule and goals. This package runs and measures them. */
@org.jspecify.annotations.NullMarked
package dev.grapevine.sim.scenario;
