/** {@code bench/run}: the command, the pages that show its results, and the microbenchmarks (JMH). */
@org.jspecify.annotations.NullMarked
package dev.grapevine.bench;
