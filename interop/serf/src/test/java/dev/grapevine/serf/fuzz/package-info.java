/**
 * Jazzer fuzz tests. A normal build replays their stored inputs; with {@code JAZZER_FUZZ=1} in the environment, Jazzer
 * fuzzes the selected test.
 */
@org.jspecify.annotations.NullMarked
package dev.grapevine.serf.fuzz;
