package dev.grapevine.cli.sweep;

import dev.grapevine.sim.scenario.Scenario;
import dev.grapevine.sim.scenario.ScenarioResult;
import dev.grapevine.sim.scenario.ScenarioRun;
import java.io.Serializable;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * One simulation, with all that another machine needs to run it.
 *
 * @param source the scenario's name or file, for messages
 * @param text the scenario
 * @param settings that replace values of the scenario, in HOCON
 * @param seed of the random generators
 * @param measures the metrics to keep, as in {@code sim run --json}; a dot leads into a group
 */
public record Run(String source, String text, Map<String, String> settings, long seed, List<String> measures)
        implements Serializable {
    private static final long SLICE_NANOS = 1_000_000_000L;

    /**
     * What a run found.
     *
     * @param values of the measures, in their order; empty for what never happened
     * @param broken the first rule that broke, or how the run failed; empty if all went well
     */
    public record Result(List<String> values, String broken) implements Serializable {}

    /** Runs the simulation; null if {@code stop} became true before its end. */
    @Nullable
    Result call(BooleanSupplier stop) {
        try {
            ScenarioRun run = new ScenarioRun(scenario());
            while (run.runUntilNanos(run.nowNanos() + SLICE_NANOS)) if (stop.getAsBoolean()) return null;
            ScenarioResult outcome = run.finish();
            return new Result(
                    measures.stream().map(name -> value(outcome, name)).toList(),
                    outcome.passed() ? "" : outcome.violations().getFirst().toString());
        } catch (RuntimeException failed) {
            String why = failed.getMessage() == null ? failed.toString() : failed.getMessage();
            return new Result(
                    measures.stream().map(name -> "").toList(), why.strip().replaceAll("\\R+\\s*", "; "));
        } catch (OutOfMemoryError full) {
            throw new IllegalStateException(
                    "not enough memory for this many runs at once: use fewer --threads, or set GRAPEVINE_OPTS=-Xmx...",
                    full);
        }
    }

    Scenario scenario() {
        return Scenario.read(source, text, seed, settings);
    }

    /**
     * Processor time that the run may take, in seconds: each second of a node costs the same, and all nodes learn of all
     * others. Measured on one core of an AMD EPYC; good enough to put long runs first and to warn.
     */
    public double seconds() {
        Scenario scenario = scenario();
        double nodes = scenario.nodes();
        return nodes * scenario.durationNanos() / 1e9 * 100e-6 + nodes * nodes * 10e-6;
    }

    /** @throws IllegalArgumentException if runs of the scenario do not have one of the measures */
    void checkMeasures() {
        Map<String, @Nullable Object> metrics =
                new ScenarioRun(scenario()).finish().metrics();
        for (String measure : measures) {
            String group = measure.replaceFirst("\\..*", "");
            boolean single = group.equals(measure);
            boolean known = metrics.containsKey(group)
                    && (metrics.get(group) instanceof Map<?, ?> parts
                            ? !single && (parts.isEmpty() || parts.containsKey(measure.substring(group.length() + 1)))
                            : single);
            if (known) continue;
            List<String> names = new ArrayList<>();
            metrics.forEach((name, value) -> {
                if (value instanceof Map<?, ?> parts) parts.keySet().forEach(part -> names.add(name + "." + part));
                else names.add(name);
            });
            throw new SweepException("unknown measure " + measure + ": known are " + String.join(", ", names));
        }
    }

    private static String value(ScenarioResult outcome, String name) {
        Object value = outcome.metrics();
        for (String part : name.split("\\.")) value = value instanceof Map<?, ?> group ? group.get(part) : null;
        boolean none = value == null
                || outcome.metrics().get(name.replaceFirst("\\..*", "")) instanceof Map<?, ?> group
                        && Integer.valueOf(0).equals(group.get("count"));
        return none ? "" : String.valueOf(value);
    }
}
