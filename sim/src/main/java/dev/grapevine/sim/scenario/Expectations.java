package dev.grapevine.sim.scenario;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The limits that a run must keep, by the names of their rules. {@code docs/simulation/scenarios.md} explains them. */
record Expectations(Map<String, Double> limits, boolean exactlyFaulty) {
    private static final List<String> TIMES = List.of(
            "joined-within",
            "converged-within",
            "detect-median",
            "detect-p999",
            "failed-at-most",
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
        for (String rule : TIMES) if (section.has(rule)) limits.put(rule, (double) section.nanos(rule, 0));
        limits.put("max-packet", 1400.0);
        for (String rule : NUMBERS) if (section.has(rule)) limits.put(rule, section.number(rule, 0, 0, 1e12));
        Expectations expect = new Expectations(limits, section.flag("exactly-faulty"));
        section.finish();
        return expect;
    }

    boolean has(String rule) {
        return limits.containsKey(rule);
    }

    /** Infinite if there is no limit. Times are nanoseconds. */
    double limit(String rule) {
        return limits.getOrDefault(rule, Double.POSITIVE_INFINITY);
    }
}
