package dev.grapevine.sim.scenario;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The bounds in a scenario's {@code expect} block, by name. See {@code docs/reference/scenarios.md}. */
record Expectations(Map<String, Double> limits, boolean exactlyFaulty) {
    private static final List<String> DURATIONS = List.of(
            "joined-within",
            "converged-within",
            "detect-median",
            "detect-p999",
            "failed-at-most",
            "owned-within",
            "state-converged-within",
            "state-stale-at-most");
    private static final List<String> NUMBERS = List.of(
            "false-positives-by-healthy",
            "false-positives",
            "max-packet",
            "seed-share",
            "idle-bytes",
            "memory-ratio",
            "growth");

    static Expectations read(ConfigSection section) {
        Map<String, Double> limits = new HashMap<>(); // looked up, never iterated
        for (String name : DURATIONS) if (section.has(name)) limits.put(name, (double) section.nanos(name, 0));
        limits.put("max-packet", 1400.0);
        for (String name : NUMBERS) if (section.has(name)) limits.put(name, section.number(name, 0, 0, 1e12));
        Expectations expect = new Expectations(limits, section.flag("exactly-faulty"));
        section.rejectUnknownKeys();
        return expect;
    }

    boolean has(String name) {
        return limits.containsKey(name);
    }

    /** Returns the bound, or infinity if there is none. Durations are in nanoseconds. */
    double limit(String name) {
        return limits.getOrDefault(name, Double.POSITIVE_INFINITY);
    }
}
