package dev.grapevine.history;

import dev.grapevine.history.History.Disturbance;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The result of checking one seed.
 *
 * @param applied the invariants that had something to check
 * @param violations a report for each violated invariant, by its name
 */
record Outcome(long seed, Set<String> applied, Map<String, String> violations) {
    /** Stands in for an invariant if the run itself throws. */
    private static final String NO_EXCEPTION = "no-exception";

    /** Runs a seed and checks its history. */
    static Outcome of(long seed, boolean printHistory) {
        Outcome outcome = new Outcome(seed, new TreeSet<>(), new TreeMap<>());
        Cluster cluster = new Cluster(seed);
        History history = cluster.history;
        try (cluster) {
            new Run(cluster).perform();
        } catch (RuntimeException | AssertionError e) {
            StringWriter trace = new StringWriter();
            e.printStackTrace(new PrintWriter(trace));
            outcome.report(NO_EXCEPTION, trace.toString(), List.of(), history);
            return outcome;
        } finally {
            if (printHistory) history.events().forEach(System.out::println);
        }
        for (Invariant invariant : Invariant.ALL) {
            Checks checks = invariant.judge(history);
            if (checks.applied()) outcome.applied.add(invariant.name());
            if (checks.isViolated()) outcome.report(invariant.name(), checks.message(), checks.slice(history), history);
        }
        return outcome;
    }

    private void report(String invariant, String message, List<String> slice, History history) {
        List<String> lines = new ArrayList<>();
        lines.add("seed " + seed + " violates " + invariant + ": " + message);
        lines.add(history.plan().toString());
        lines.add("faults:");
        history.events(Disturbance.class).forEach(fault -> lines.add(fault.toString()));
        lines.add("history:");
        lines.addAll(slice);
        lines.add("reproduce, with the whole history: scripts/check-histories --seed " + seed);
        violations.put(invariant, String.join("\n", lines));
    }
}
