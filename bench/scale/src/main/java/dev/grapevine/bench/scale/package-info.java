/** {@code bench/scale/run}: one fleet workload at several cluster sizes, measured against targets. */
@org.jspecify.annotations.NullMarked
package dev.grapevine.bench.scale;
