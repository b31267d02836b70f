/** Doubles one parameter of a workload at a time, to find where throughput collapses: {@code bench/run sweep}. */
@org.jspecify.annotations.NullMarked
package dev.grapevine.bench.sweep;
