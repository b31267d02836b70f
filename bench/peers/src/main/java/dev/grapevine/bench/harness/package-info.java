/** What the benchmarks share: options, child processes, and the description of a run. */
package dev.grapevine.bench.harness;
