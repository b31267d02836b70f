package dev.grapevine.bench.flow;

import java.util.Locale;

/**
 * What is measured. An operation is a delivery (one message at one member other than the publisher), or a write at one
 * member.
 */
enum Figure {
    MESSAGES_PER_SECOND,
    MEDIAN_LATENCY_MICROS,
    P99_LATENCY_MICROS,
    /** Deliveries that were missing, duplicate or out of order. */
    FAULTS,

    /** With all members writing. A write counts when all members have it. */
    WRITES_PER_SECOND,
    SINGLE_WRITER_PER_SECOND,
    /** Per write and member other than the writer. */
    WIRE_BYTES,
    ENTRIES,
    HEAP_BYTES_PER_ENTRY,
    READS_PER_SECOND,
    READ_CPU_MICROS,
    /** Reads that found no value. */
    READ_MISSES,
    /** The time for a new member to get the map, scaled to a million entries. */
    SYNC_SECONDS,
    /** The part of the map that the new member got while it was watched. */
    SYNCED_SHARE,
    /** Per entry. */
    SYNC_CPU_MICROS,

    /** Per operation; see {@link Usage}. */
    CPU_MICROS,
    /** Of the CPU time. */
    COLLECTOR_SHARE,
    /** Relative to the CPU time, which does not include it. Above 0.25 the JVMs were not warm. */
    COMPILER_SHARE,
    /** Per operation, like the next two. */
    ALLOCATED_BYTES,
    PACKETS,
    SLEEPS;

    boolean isHigherBetter() {
        return name().endsWith("_PER_SECOND") || this == ENTRIES;
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
