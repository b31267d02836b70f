package dev.grapevine.bench.scale;

import dev.grapevine.bench.scale.Measurement.Heap;
import dev.grapevine.bench.scale.Measurement.Load;
import dev.grapevine.bench.scale.Measurement.Recovery;
import dev.grapevine.bench.scale.Measurement.Spread;
import dev.grapevine.bench.scale.Measurement.Steady;
import dev.grapevine.cli.output.Numbers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Lays measurements out as tables, with a row per figure and a column per cluster size. */
final class Figures {
    record Section(String heading, List<String> columns, List<List<String>> rows) {}

    private final List<String> columns = new ArrayList<>(List.of("nodes"));
    private final Map<String, Map<String, List<String>>> rowsByHeading = new LinkedHashMap<>();
    private int column;

    private Figures(Stream<String> sizes) {
        sizes.forEach(columns::add);
    }

    static List<Section> tables(List<Measurement> sizes) {
        Figures figures = new Figures(sizes.stream()
                .map(size -> Numbers.format(size.members()) + (size.partialView() ? " (partial view)" : "")));
        for (Measurement size : sizes) {
            figures.column++;
            figures.add(size);
        }
        return figures.toTables();
    }

    static List<Section> featureTables(List<FeatureLoad> results) {
        List<Integer> sizes =
                results.stream().map(FeatureLoad::members).distinct().sorted().toList();
        Figures figures = new Figures(sizes.stream().map(size -> Numbers.format(size)));
        for (FeatureLoad result : results) {
            figures.column = 1 + sizes.indexOf(result.members());
            figures.add(result);
        }
        return figures.toTables();
    }

    private List<Section> toTables() {
        List<Section> tables = new ArrayList<>();
        rowsByHeading.forEach((heading, rows) -> tables.add(new Section(heading, columns, List.copyOf(rows.values()))));
        return tables;
    }

    private void add(FeatureLoad result) {
        String feature = result.feature().toString();
        put("Bytes sent per second: the mean", feature, whole(result.load().mean()));
        put(
                "Bytes sent per second: the busiest node",
                feature,
                whole(result.load().busiest()));
        if (result.operations() > 0)
            put("Operations that succeeded", feature, whole(result.succeeded()) + " of " + whole(result.operations()));
    }

    private void add(Measurement size) {
        Steady steady = size.steady();
        if (steady != null) {
            addLoad(steady.load());
            addSpread("health change", steady.health());
            addSpread("topic message", steady.topic());
            put("Until the last node knows", "false failures meanwhile", whole(steady.falseFailures()));
            addHeap(steady.heap());
        }
        addRecovery("All start at once", size.start());
        addRecovery("A tenth restarts at once", size.restart());
        addRecovery("A third returns from a partition", size.partition());
        put("The simulation", "events", Numbers.format(size.events()));
        put("The simulation", "wall-clock time, s", whole(size.wallSeconds()));
    }

    private void addLoad(Load load) {
        String heading = "Bytes sent per second and node";
        put(heading, "mean", whole(load.mean()));
        put(heading, "busiest node", whole(load.busiest()));
        put(heading, "busiest / mean", times(load.busiest() / load.mean()));
        put(heading, "share that crosses zones", whole(100 * load.crossZoneShare()) + " %");
        if (load.payloadCrossings() != null)
            put(
                    heading,
                    "zone crossings per topic payload",
                    String.format(Locale.ROOT, "%,.1f", load.payloadCrossings()));
        load.byProtocol().forEach((name, bytes) -> put(heading, "mean without headers: " + name, whole(bytes)));
    }

    private void addSpread(String update, @Nullable Spread spread) {
        if (spread == null) return;
        String heading = "Until the last node knows";
        put(heading, update + ", median", seconds(spread.medianSeconds(), FleetRun.DRAIN_LIMIT));
        put(heading, update + ", slowest", seconds(spread.maxSeconds(), FleetRun.DRAIN_LIMIT));
        put(heading, update + ", missed deliveries", Numbers.format(spread.missed()));
    }

    private void addHeap(Heap heap) {
        String heading = "Heap per node, nothing shared";
        put(heading, "total, KiB", whole(heap.bytes() / 1024.0));
        if (heap.bytesPerInstance() != null) put(heading, "bytes per service instance", whole(heap.bytesPerInstance()));
    }

    private void addRecovery(String heading, @Nullable Recovery recovery) {
        if (recovery == null) return;
        put(heading, "false failures", whole(recovery.falseFailures()));
        put(heading, "converged", seconds(recovery.seconds(), Convergence.LIMIT));
        recovery.secondsByPart()
                .forEach((part, time) -> put(heading, "converged: " + part, seconds(time, Convergence.LIMIT)));
    }

    private void put(String heading, String figure, String value) {
        List<String> row = rowsByHeading
                .computeIfAbsent(heading, unused -> new LinkedHashMap<>())
                .computeIfAbsent(figure, unused -> new ArrayList<>(Collections.nCopies(columns.size(), "–")));
        row.set(0, figure);
        row.set(column, value);
    }

    /** Formats a time that is null or infinite if the wait ended at {@code limit}. */
    static String seconds(@Nullable Double seconds, Duration limit) {
        return seconds == null || seconds.isInfinite()
                ? "not within " + limit.toSeconds() + " s"
                : String.format(Locale.ROOT, seconds < 0.1 ? "%.4f s" : "%.2f s", seconds);
    }

    static String times(double factor) {
        return String.format(Locale.ROOT, "%.2f times", factor);
    }

    static String whole(double value) {
        return Numbers.format(Math.round(value));
    }
}
