package dev.grapevine.sim.scenario;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The result of a run.
 *
 * @param scenario its name
 * @param seed of the run
 * @param nodes at the start
 * @param simulatedNanos virtual time that passed
 * @param events taken from the agenda
 * @param hash over everything that happened, the same for the same seed
 * @param metrics the measurements, by name; numbers, maps of numbers, and null for what never happened
 * @param violations the broken rules
 */
public record ScenarioResult(
        String scenario,
        long seed,
        int nodes,
        long simulatedNanos,
        long events,
        long hash,
        Map<String, @Nullable Object> metrics,
        List<Violation> violations) {
    /** Whether every rule held. */
    public boolean passed() {
        return violations.isEmpty();
    }
}
