/** Joins, idle cost and failure detection, with many members in one process. */
@org.jspecify.annotations.NullMarked
package dev.grapevine.bench.membership;
