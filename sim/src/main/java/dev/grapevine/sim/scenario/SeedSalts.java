package dev.grapevine.sim.scenario;

import static java.util.Map.entry;

import java.util.Map;

/**
 * Derives the salt of a random stream from the name of a scenario key or fault kind. A renamed key keeps the salt of
 * its former name, so that published results still reproduce.
 */
final class SeedSalts {
    private static final Map<String, String> FORMER_NAMES = Map.ofEntries(
            entry("ramp-up", "start-over"),
            entry("join-by-name", "named"),
            entry("encrypted", "sealed"),
            entry("probe-interval", "probe"),
            entry("reap-failed-after", "forget-failed"),
            entry("interval", "period"),
            entry("min", "least"),
            entry("max", "most"),
            entry("await-fraction", "awaits"),
            entry("delete-fraction", "removals"),
            entry("max-pause", "longest"),
            entry("drop-inbound", "deaf"),
            entry("drop-outbound", "mute"),
            entry("publish", "talk"),
            entry("wrong-seed", "mix-up"),
            entry("block-udp", "no-datagrams"));

    private SeedSalts() {}

    /** Returns the salt for a fault kind or a key path such as {@code faults[2].max-pause}. */
    static int of(String path) {
        int start = path.lastIndexOf('.') + 1;
        String name = path.substring(start);
        return (path.substring(0, start) + FORMER_NAMES.getOrDefault(name, name)).hashCode();
    }
}
