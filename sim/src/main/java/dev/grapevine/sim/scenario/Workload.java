package dev.grapevine.sim.scenario;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes to replicated state in a scenario.
 *
 * @param kind one of {@link #KINDS}
 * @param atNanos when they begin, from the beginning of the run
 * @param forNanos how long hosts write random keys; 0 if every key is written once
 * @param everyNanos mean pause between two writes of one host
 * @param overNanos if every key is written once: the time over which that is spread
 * @param hosts how many hosts write
 * @param keys how many keys there are
 * @param bytes of each value
 * @param removals share of the writes that remove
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
        double removals) {
    static final List<String> KINDS = List.of("node-state", "multi-value", "lww", "counter");

    /** Reads the settings of a writing; null if the seed decides that it does not happen. */
    static @Nullable Workload read(ConfigSection section, int nodes) {
        Workload writing = new Workload(
                section.choice("kind", KINDS, "multi-value"),
                section.nanos("at", 0),
                section.nanos("for", 0),
                section.nanos("every", 1_000_000_000),
                section.nanos("over", 0),
                section.hosts("hosts", nodes, nodes),
                section.whole("keys", 10, 1, 10_000_000),
                section.whole("bytes", 16, 0, 16 << 20),
                section.number("delete-fraction", 0, 0, 1));
        boolean happens = section.happens("chance");
        section.finish();
        if (writing.hosts == 0) throw section.wrong("hosts is 0");
        if (writing.forNanos > 0 && writing.everyNanos == 0) throw section.wrong("every is 0");
        return happens ? writing : null;
    }

    /** When the last write happens. */
    long endsNanos() {
        return atNanos + Math.max(forNanos, overNanos);
    }
}
