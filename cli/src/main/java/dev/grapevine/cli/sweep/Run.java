package dev.grapevine.cli.sweep;

import dev.grapevine.sim.scenario.Scenario;
import dev.grapevine.sim.scenario.ScenarioResult;
import dev.grapevine.sim.scenario.ScenarioRun;
import java.io.Serializable;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A self-contained description of one simulation, serializable so that Spark can ship it to a worker.
 *
 * @param source the scenario's name or file, for error messages
 * @param scenarioText the scenario, in HOCON
 * @param settings overrides of scenario values, in HOCON
 * @param seed the random seed
 * @param metrics the metrics to keep, named as in {@code sim run --json}; a dot selects a nested value
 */
public record Run(String source, String scenarioText, Map<String, String> settings, long seed, List<String> metrics)
        implements Serializable {
    /** The time of something that was due, but did not happen before the run ended. */
    public static final String NEVER = "never";

    /** The only metrics that a run does not list from its start, but once there is traffic. */
    private static final String ZONE_PAIR = "bytesByZone\\.z\\d+-z\\d+";

    private static final long SLICE_NANOS = 1_000_000_000L;

    /**
     * The result of a run.
     *
     * @param values one per metric, in order; a number, {@link #NEVER}, or empty if nothing was measured
     * @param failure the first violation or the error message; empty on success
     */
    public record Result(List<String> values, String failure) implements Serializable {}

    /** Runs the simulation. Returns null if it was cancelled. */
    @Nullable
    Result call(BooleanSupplier cancelled) {
        try {
            ScenarioRun run = new ScenarioRun(scenario());
            while (run.runUntilNanos(run.nowNanos() + SLICE_NANOS)) if (cancelled.getAsBoolean()) return null;
            ScenarioResult outcome = run.finish();
            return new Result(
                    metrics.stream().map(name -> value(outcome, name)).toList(),
                    outcome.passed() ? "" : outcome.violations().getFirst().toString());
        } catch (RuntimeException e) {
            String message = e.getMessage() == null ? e.toString() : e.getMessage();
            return new Result(
                    metrics.stream().map(name -> "").toList(), message.strip().replaceAll("\\R+\\s*", "; "));
        } catch (OutOfMemoryError e) {
            throw new IllegalStateException("out of memory: use fewer --threads, or set GRAPEVINE_OPTS=-Xmx...", e);
        }
    }

    Scenario scenario() {
        return Scenario.read(source, scenarioText, seed, settings);
    }

    /**
     * Estimates the run's CPU time in seconds: a term linear in node-seconds, plus a quadratic one because every node
     * learns of every other. Calibrated on one AMD EPYC core; good enough for scheduling and for warnings.
     */
    public double estimatedSeconds() {
        Scenario scenario = scenario();
        double nodes = scenario.nodes();
        return nodes * scenario.durationNanos() / 1e9 * 100e-6 + nodes * nodes * 10e-6;
    }

    /**
     * Checks that the scenario reports every requested metric.
     *
     * @throws IllegalArgumentException if it does not
     */
    void checkMetrics() {
        Map<String, @Nullable Object> available =
                new ScenarioRun(scenario()).finish().metrics();
        for (String metric : metrics) {
            String group = metric.replaceFirst("\\..*", "");
            boolean topLevel = group.equals(metric);
            boolean known = available.containsKey(group)
                    && (available.get(group) instanceof Map<?, ?> parts
                            ? !topLevel
                                    && (metric.matches(ZONE_PAIR)
                                            || parts.containsKey(metric.substring(group.length() + 1)))
                            : topLevel);
            if (known) continue;
            List<String> names = new ArrayList<>();
            available.forEach((name, value) -> {
                if (value instanceof Map<?, ?> parts) parts.keySet().forEach(part -> names.add(name + "." + part));
                else names.add(name);
            });
            throw new IllegalArgumentException(
                    "unknown metric " + metric + ": expected one of " + String.join(", ", names));
        }
    }

    private static String value(ScenarioResult outcome, String name) {
        String[] path = name.split("\\.", 2);
        Object value = outcome.metrics().get(path[0]);
        if (value instanceof Map<?, ?> group) {
            boolean hasNoTimes = Integer.valueOf(0).equals(group.get("count")) && !name.endsWith(".count");
            // The times of what did happen would flatter settings under which the rest never did.
            boolean isPartial = !name.endsWith(".count")
                    && !path[0].equals("detectionFirstSeconds")
                    && wasAwaited(outcome.metrics(), path[0]);
            if (!hasNoTimes && !isPartial) return String.valueOf(Objects.requireNonNullElse(group.get(path[1]), 0));
        } else if (value != null) return String.valueOf(value);
        return wasAwaited(outcome.metrics(), path[0]) ? NEVER : "";
    }

    /** Returns whether a metric without a value is the time of something that was still due when the run ended. */
    public static boolean wasAwaited(Map<String, ? extends @Nullable Object> metrics, String name) {
        return switch (name) {
            case "detectionFirstSeconds", "detectionPairsSeconds", "detectionAllSeconds" ->
                isPositive(metrics.get("undetectedPairs"));
            case "failoverSeconds" -> isPositive(metrics.get("unfinishedFailovers"));
            case "joinedSeconds", "convergedSeconds", "ownedSeconds", "stateConvergedSeconds" ->
                metrics.containsKey(name);
            default -> false;
        };
    }

    private static boolean isPositive(@Nullable Object count) {
        return count instanceof Number number && number.longValue() > 0;
    }
}
