package dev.grapevine.bench.results;

import java.util.Locale;

/**
 * What is measured, with its label in a table. For topics an operation is a delivery (one message at one member other
 * than the publisher), and for state it is a write at one member.
 */
public enum Figure {
    OPERATIONS_PER_SECOND("operations/s"),
    MESSAGES_PER_SECOND("messages/s"),
    MEDIAN_LATENCY_MICROS("median latency, µs"),
    P99_LATENCY_MICROS("p99 latency, µs"),
    FAULTS("missing, duplicate or reordered deliveries"),

    READS_PER_SECOND("reads/s, two threads"),
    READ_CPU_MICROS("CPU time per read, µs"),
    READ_MISSES("reads that found no value"),
    /** A write counts when all members have it. */
    WRITES_PER_SECOND("writes/s, three writers"),
    SINGLE_WRITER_PER_SECOND("writes/s, one writer"),
    ENTRIES("entries written"),
    HEAP_BYTES_PER_ENTRY("heap per entry, bytes"),
    SYNC_SECONDS("sync of a new node, s per million entries"),
    SYNCED_SHARE("share of the map that the new node got while it was watched"),
    SYNC_CPU_MICROS("CPU time per synced entry, µs"),
    SETTLE_SECONDS("until the nodes are at rest, s"),
    MISSED_PERCENT("keys that listeners missed, %"),
    LOCK_FREE_SECONDS("until the lock is free, s"),

    CPU_MICROS("CPU time per operation, µs"),
    TOTAL_CPU_MICROS("CPU time with the JIT compilers, µs"),
    COMPILER_MICROS("CPU time of the JIT compilers per operation, µs"),
    COLLECTOR_SHARE("the collector's share of the CPU time"),
    /** Above 0.25 the JVMs were not warm. */
    COMPILER_SHARE("time of the JIT compilers, relative to the other CPU time"),
    ALLOCATED_BYTES("allocated per operation, bytes"),
    /** For state, per write and member other than the writer. */
    WIRE_BYTES("sent per operation, bytes"),
    PACKETS("packets per operation"),
    SLEEPS("voluntary context switches per operation"),

    JOIN_SECONDS("joined one after another, s"),
    JOIN_AT_ONCE_SECONDS("joined at once, s"),
    JOIN_CPU_SECONDS("CPU time of all joins, s"),
    JOIN_DATAGRAMS("datagrams of all joins"),
    JOIN_KIB("sent while joining, KiB per node"),
    PAUSED_SECONDS("paused, s per node"),
    IDLE_BYTES("idle, bytes per second and node"),
    IDLE_CPU_MILLIS("idle, CPU ms per second and node"),
    RESIDENT_KIB("resident memory, growth, KiB per node"),
    PROCESS_KIB("resident memory, whole process, KiB per node"),
    HALF_DETECTION_SECONDS("killed node seen by half, s"),
    DETECTION_SECONDS("killed node seen by all, s"),
    WORST_DETECTION_SECONDS("killed node seen by all, worst, s"),
    SUSPICIONS("suspicions"),
    FALSE_FAILURES("false failure declarations"),

    /** It includes taking the queries, and the lookups. */
    CHANGE_CPU_MILLIS("CPU time for a change, ms"),
    PEAK_MIB("peak memory, MiB"),
    LAST_WAITER_MILLIS("until the last client has a change, ms"),
    DNS_P99_MILLIS("p99 of DNS meanwhile, ms"),
    IDLE_DNS_P99_MILLIS("p99 of DNS when idle, ms");

    private final String label;

    Figure(String label) {
        this.label = label;
    }

    public String label() {
        return label;
    }

    public boolean isHigherBetter() {
        return name().endsWith("_PER_SECOND") || this == ENTRIES;
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
