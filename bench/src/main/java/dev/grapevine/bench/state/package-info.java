/** Writes, reads, memory and the sync of a large replicated map: {@code bench/run state}. */
@org.jspecify.annotations.NullMarked
package dev.grapevine.bench.state;
