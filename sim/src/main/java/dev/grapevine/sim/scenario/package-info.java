/**
 * Scenarios: a cluster, a network, a fault schedule and invariants. This package runs and measures them, searches for
 * failing seeds and shrinks failing runs.
 */
@org.jspecify.annotations.NullMarked
package dev.grapevine.sim.scenario;
