/** What a benchmark has measured: the files that record it, medians and ratios, tables and charts. */
@org.jspecify.annotations.NullMarked
package dev.grapevine.bench.results;
