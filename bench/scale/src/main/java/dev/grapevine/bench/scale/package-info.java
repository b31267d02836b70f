/** {@code bench/run scale}: one fleet workload at several cluster sizes, measured against targets. */
@org.jspecify.annotations.NullMarked
package dev.grapevine.bench.scale;
