package dev.grapevine.sim.scenario;

import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The result of a scenario run.
 *
 * @param scenario the scenario's name
 * @param seed the seed
 * @param nodes the initial number of nodes
 * @param simulatedNanos elapsed virtual time
 * @param events the number of events processed
 * @param hash the trace hash, equal for equal seeds
 * @param metrics measurements by name: numbers, maps of numbers, or null if the event never occurred
 * @param violations the violated invariants and expectations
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
    /** Returns whether there were no violations. */
    public boolean passed() {
        return violations.isEmpty();
    }
}
