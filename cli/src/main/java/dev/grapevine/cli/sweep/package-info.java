/** Runs a scenario with many settings and seeds, on threads or on Spark, and finds the settings that do best. */
@org.jspecify.annotations.NullMarked
package dev.grapevine.cli.sweep;
