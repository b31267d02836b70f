/** Microbenchmarks (JMH) and cluster benchmarks. */
@org.jspecify.annotations.NullMarked
package dev.grapevine.bench;
