package dev.grapevine.sim.scenario;

import dev.grapevine.sim.Rng;
import dev.grapevine.sim.epidemic.WorkerPool;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The sweep of Lifeguard (Dadgar, Phillips and Currey 2017, §V). For two minutes, C of 128 members can neither send nor
 * receive for a time D, then can for a time I, again and again. Runs all 432 combinations, or some of them drawn from
 * the seed.
 */
public final class LifeguardSweep {
    private static final int[] CONCURRENT = {1, 4, 8, 12, 16, 20, 24, 28, 32};
    private static final int[] DURATION_MS = {128, 512, 2048, 8192, 16384, 32768};
    private static final int[] INTERVAL_MS = {1, 4, 16, 64, 256, 1024, 4096, 16384};

    /** Combinations in all. */
    public static final int CELLS = CONCURRENT.length * DURATION_MS.length * INTERVAL_MS.length;

    /** The paper's ten repeats of each. */
    private static final double PUBLISHED_RUNS = CELLS * 10.0;

    private static final long SECOND = 1_000_000_000L;

    /** The settings of the members. */
    public enum Variant {
        /** As Grapevine ships. */
        OURS("ours", Map.of()),
        /** Without Lifeguard's additions: no local health, and no longer suspicion for lone accusers. */
        PLAIN(
                "ours, without LHA",
                Map.of(
                        "settings.max-local-health",
                        "0",
                        "settings.confirmations",
                        "0",
                        "settings.suspicion-stretch",
                        "1",
                        "settings.storm-share",
                        "1"));

        private final String word;
        private final Map<String, String> settings;

        Variant(String word, Map<String, String> settings) {
            this.word = word;
            this.settings = settings;
        }
    }

    /**
     * A row of the table.
     *
     * @param who             the name of the program or variant
     * @param runs            how many
     * @param falseInAll      false failures of healthy members, per run
     * @param falseByHealthy  those of them reported by healthy members, per run
     * @param medianSeconds   from the beginning of an anomaly to its first detection
     * @param p99Seconds      likewise 99 %
     * @param p999Seconds     likewise 99.9 %
     * @param bytesPerSecond  sent by a member, with headers; NaN where it is not published
     */
    public record Row(
            String who,
            double runs,
            double falseInAll,
            double falseByHealthy,
            double medianSeconds,
            double p99Seconds,
            double p999Seconds,
            double bytesPerSecond) {}

    private LifeguardSweep() {}

    /**
     * The published figures (table IV): SWIM as in memberlist without Lifeguard, with each of its parts, and with all.
     * Totals, divided by the runs.
     */
    public static List<Row> published() {
        return List.of(
                published("SWIM (published)", 339_002, 1_326, 12.44, 16.96, 19.40),
                published("LHA-Probe (published)", 229_574, 436, 12.42, 17.75, 20.10),
                published("LHA-Suspicion (published)", 10_174, 89, 12.42, 17.47, 25.41),
                published("Buddy (published)", 318_935, 591, 12.45, 17.12, 19.16),
                published("Lifeguard (published)", 5_193, 25, 12.45, 17.90, 21.20));
    }

    private static Row published(String who, int all, int byHealthy, double median, double p99, double p999) {
        return new Row(
                who, PUBLISHED_RUNS, all / PUBLISHED_RUNS, byHealthy / PUBLISHED_RUNS, median, p99, p999, Double.NaN);
    }

    /** The results of one run. */
    private record Cell(int inAll, int byHealthy, double bytesPerSecond, Samples silent) {}

    /**
     * Runs {@code cells} different combinations, drawn from the seed, {@code repeats} times each.
     *
     * @param cells   1 to {@link #CELLS}
     * @param threads runs side by side; never changes a result
     * @param done    receives the number of finished runs after each one, from any thread
     * @param stop    true ends early, with the runs done by then
     */
    public static Row run(
            Variant variant, int cells, int repeats, long seed, int threads, IntConsumer done, BooleanSupplier stop) {
        List<Integer> order = new ArrayList<>();
        for (int i = 0; i < CELLS; i++) order.add(i);
        Collections.shuffle(order, Rng.generator(seed));
        int runs = cells * repeats;
        AtomicReferenceArray<@Nullable Cell> found = new AtomicReferenceArray<>(runs);
        AtomicInteger ended = new AtomicInteger();
        try (WorkerPool workers = new WorkerPool(threads)) {
            workers.runAll(runs, (worker, run) -> {
                if (stop.getAsBoolean()) return;
                found.set(run, cell(variant, order.get(run % cells), seed + 31L * run, stop));
                done.accept(ended.incrementAndGet());
            });
        }
        List<Cell> whole = new ArrayList<>();
        for (int i = 0; i < runs; i++) {
            Cell cell = found.get(i);
            if (cell != null) whole.add(cell);
        }
        Samples first = new Samples();
        for (Cell cell : whole) cell.silent.addTo(first);
        return new Row(
                variant.word,
                whole.size(),
                whole.stream().mapToInt(Cell::inAll).average().orElse(Double.NaN),
                whole.stream().mapToInt(Cell::byHealthy).average().orElse(Double.NaN),
                first.quantile(0.5) / 1e9,
                first.quantile(0.99) / 1e9,
                first.quantile(0.999) / 1e9,
                whole.stream().mapToDouble(Cell::bytesPerSecond).average().orElse(Double.NaN));
    }

    /** Null if it was stopped early. */
    private static @Nullable Cell cell(Variant variant, int combination, long seed, BooleanSupplier stop) {
        Map<String, String> settings = new LinkedHashMap<>(variant.settings);
        settings.put("faults", "[" + fault(combination) + "]");
        settings.put("expect", "{}");
        ScenarioRun run = new ScenarioRun(Scenario.read("lifeguard", seed, settings));
        while (run.runUntilNanos(run.nowNanos() + SECOND)) if (stop.getAsBoolean()) return null;
        RunMetrics measures = run.measures();
        return new Cell(
                measures.falseByHealthy + measures.falseByUnhealthy,
                measures.falseByHealthy,
                measures.bytesPerSecond.mean(),
                measures.silent);
    }

    private static String fault(int cell) {
        int concurrent = CONCURRENT[cell % CONCURRENT.length];
        int duration = DURATION_MS[cell / CONCURRENT.length % DURATION_MS.length];
        int interval = INTERVAL_MS[cell / CONCURRENT.length / DURATION_MS.length];
        return "{ kind = block, at = 20s, for = 120s, hosts = %d, on = %dms, off = %dms }"
                .formatted(concurrent, duration, interval);
    }
}
