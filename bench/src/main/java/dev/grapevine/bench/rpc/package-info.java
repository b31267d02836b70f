/** Throughput and latency of requests between all members: {@code bench/run rpc}. */
@org.jspecify.annotations.NullMarked
package dev.grapevine.bench.rpc;
