package dev.grapevine.sim.scenario;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A write workload on replicated state.
 *
 * @param kind one of {@link #KINDS}
 * @param atNanos start time, from the beginning of the run
 * @param forNanos how long hosts write random keys; 0 to write every key once
 * @param everyNanos mean interval between one host's writes
 * @param overNanos the time over which the writes are spread if every key is written once
 * @param hosts the number of writers
 * @param keys the number of keys
 * @param bytes the size of each value
 * @param deleteFraction the fraction of writes that are deletes
 */
record Workload(
        String kind,
        long atNanos,
        long forNanos,
        long everyNanos,
        long overNanos,
        int hosts,
        int keys,
        int bytes,
        double deleteFraction) {
    static final List<String> KINDS = List.of("node-state", "multi-value", "lww", "counter");

    /** Parses a workload. Returns null if its {@code chance} leaves it out for this seed. */
    static @Nullable Workload read(ConfigSection section, int nodes) {
        Workload workload = new Workload(
                section.choice("kind", KINDS, "multi-value"),
                section.nanos("at", 0),
                section.nanos("for", 0),
                section.nanos("every", 1_000_000_000),
                section.nanos("over", 0),
                section.hosts("hosts", nodes, nodes),
                section.integer("keys", 10, 1, 10_000_000),
                section.integer("bytes", 16, 0, 16 << 20),
                section.number("delete-fraction", 0, 0, 1));
        boolean included = section.sampleChance("chance");
        section.rejectUnknownKeys();
        if (workload.hosts == 0) throw section.error("hosts must be positive");
        if (workload.forNanos > 0 && workload.everyNanos == 0) throw section.error("every must be positive");
        return included ? workload : null;
    }

    /** Returns the time of the last write. */
    long endsNanos() {
        return atNanos + Math.max(forNanos, overNanos);
    }
}
