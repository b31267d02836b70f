/** Doubles one parameter of a workload at a time, to find where throughput collapses: {@code bench/sweep}. */
package dev.grapevine.bench.sweep;
