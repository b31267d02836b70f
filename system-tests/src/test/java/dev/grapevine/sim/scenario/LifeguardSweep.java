package dev.grapevine.sim.scenario;

import dev.grapevine.sim.epidemic.Verification;
import dev.grapevine.sim.internal.Rng;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * Lifeguard's interval experiment (Dadgar, Phillips and Currey 2017, §V). For two minutes, C of 128 members alternate
 * between being blocked for a duration D and running normally for an interval I. Runs all 432 combinations or a random
 * sample.
 */
public final class LifeguardSweep {
    private static final int[] CONCURRENT = {1, 4, 8, 12, 16, 20, 24, 28, 32};
    private static final int[] DURATION_MS = {128, 512, 2048, 8192, 16384, 32768};
    private static final int[] INTERVAL_MS = {1, 4, 16, 64, 256, 1024, 4096, 16384};

    /** The number of combinations. */
    public static final int CELLS = CONCURRENT.length * DURATION_MS.length * INTERVAL_MS.length;

    /** The paper repeats each combination ten times. */
    private static final double PUBLISHED_RUNS = CELLS * 10.0;

    /** The settings of the members. */
    public enum Variant {
        /** Grapevine's defaults. */
        DEFAULT("Grapevine", Map.of()),
        /**
         * Without Lifeguard's additions: no local health multiplier, and no longer timeout for unconfirmed suspicions.
         */
        PLAIN(
                "Grapevine without LHA",
                Map.of(
                        "settings.max-local-health",
                        "0",
                        "settings.confirmations",
                        "0",
                        "settings.suspicion-max-multiplier",
                        "1",
                        "settings.self-preservation-threshold",
                        "1"));

        private final String label;
        private final Map<String, String> settings;

        Variant(String label, Map<String, String> settings) {
            this.label = label;
            this.settings = settings;
        }
    }

    /**
     * A row of the result table.
     *
     * @param name the implementation or variant
     * @param runs the number of runs
     * @param falsePositives false positives about healthy members, per run
     * @param falseByHealthy those reported by healthy members, per run
     * @param medianSeconds median time from the start of an anomaly to its first detection
     * @param p99Seconds the 99th percentile of that time
     * @param p999Seconds the 99.9th percentile of that time
     * @param bytesPerSecond sent per member, including headers; NaN if not published
     */
    public record Row(
            String name,
            double runs,
            double falsePositives,
            double falseByHealthy,
            double medianSeconds,
            double p99Seconds,
            double p999Seconds,
            double bytesPerSecond) {}

    private LifeguardSweep() {}

    /**
     * Returns the published results (table IV) per run: memberlist's SWIM alone, with each Lifeguard component, and
     * with all of them.
     */
    public static List<Row> published() {
        return List.of(
                published("SWIM (published)", 339_002, 1_326, 12.44, 16.96, 19.40),
                published("LHA-Probe (published)", 229_574, 436, 12.42, 17.75, 20.10),
                published("LHA-Suspicion (published)", 10_174, 89, 12.42, 17.47, 25.41),
                published("Buddy (published)", 318_935, 591, 12.45, 17.12, 19.16),
                published("Lifeguard (published)", 5_193, 25, 12.45, 17.90, 21.20));
    }

    private static Row published(String name, int all, int byHealthy, double median, double p99, double p999) {
        return new Row(
                name, PUBLISHED_RUNS, all / PUBLISHED_RUNS, byHealthy / PUBLISHED_RUNS, median, p99, p999, Double.NaN);
    }

    /** The results of one run. */
    private record Cell(int falsePositives, int byHealthy, double bytesPerSecond, Samples silent) {}

    /**
     * Runs a random sample of the combinations on all processors. The result does not depend on the thread count.
     *
     * @param cells the number of combinations, 1 to {@link #CELLS}
     * @param repeats the runs per combination
     */
    public static Row run(Variant variant, int cells, int repeats, long seed) {
        List<Integer> order = new ArrayList<>();
        for (int i = 0; i < CELLS; i++) order.add(i);
        Collections.shuffle(order, Rng.generator(seed));
        List<Cell> results = IntStream.range(0, cells * repeats)
                .parallel()
                .mapToObj(run -> measure(scenario(variant, order.get(run % cells), seed + 31L * run)))
                .toList();
        Samples detection = new Samples();
        for (Cell cell : results) cell.silent.addTo(detection);
        return new Row(
                variant.label,
                results.size(),
                results.stream().mapToInt(Cell::falsePositives).average().orElseThrow(),
                results.stream().mapToInt(Cell::byHealthy).average().orElseThrow(),
                detection.quantile(0.5) / 1e9,
                detection.quantile(0.99) / 1e9,
                detection.quantile(0.999) / 1e9,
                results.stream().mapToDouble(Cell::bytesPerSecond).average().orElseThrow());
    }

    /** Returns whether healthy members reported false positives no more often than in Lifeguard's table. */
    static boolean matchesLifeguard(Row row) {
        double lifeguard = published().getLast().falseByHealthy();
        // Rare events are Poisson distributed. The measured variance is unsuitable, because it grows with the failures.
        double standardError = Math.sqrt(lifeguard / row.runs());
        return row.falseByHealthy() <= lifeguard + Verification.LIMIT * standardError;
    }

    static Scenario scenario(Variant variant, int combination, long seed) {
        Map<String, String> settings = new LinkedHashMap<>(variant.settings);
        settings.put("faults", "[" + fault(combination) + "]");
        settings.put("expect", "{}");
        return Scenario.read("lifeguard", seed, settings);
    }

    private static Cell measure(Scenario scenario) {
        ScenarioRun run = new ScenarioRun(scenario);
        run.runUntilNanos(scenario.durationNanos());
        RunMetrics metrics = run.runMetrics();
        return new Cell(
                metrics.falseByHealthy + metrics.falseByUnhealthy,
                metrics.falseByHealthy,
                metrics.bytesPerSecond.mean(),
                metrics.silenceDetection);
    }

    private static String fault(int cell) {
        int concurrent = CONCURRENT[cell % CONCURRENT.length];
        int duration = DURATION_MS[cell / CONCURRENT.length % DURATION_MS.length];
        int interval = INTERVAL_MS[cell / CONCURRENT.length / DURATION_MS.length];
        return "{ kind = block, at = 20s, for = 120s, hosts = %d, on = %dms, off = %dms }"
                .formatted(concurrent, duration, interval);
    }
}
