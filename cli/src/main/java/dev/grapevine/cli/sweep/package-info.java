/**
 * Parameter sweeps: runs a scenario over many settings and seeds, on threads or on Spark, and finds the best settings.
 */
@org.jspecify.annotations.NullMarked
package dev.grapevine.cli.sweep;
