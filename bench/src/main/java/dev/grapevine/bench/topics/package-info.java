/** Throughput and latency of a topic with one publisher: {@code bench/run topics}. */
@org.jspecify.annotations.NullMarked
package dev.grapevine.bench.topics;
