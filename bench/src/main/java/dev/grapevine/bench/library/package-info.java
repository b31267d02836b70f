/** The interface against which the workloads are written, and Grapevine's adapter to it. The adapters of other libraries are in {@code bench/peers}. */
@org.jspecify.annotations.NullMarked
package dev.grapevine.bench.library;
