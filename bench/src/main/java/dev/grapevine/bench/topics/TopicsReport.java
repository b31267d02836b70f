package dev.grapevine.bench.topics;

import dev.grapevine.bench.library.Library;
import dev.grapevine.bench.results.Chart;
import dev.grapevine.bench.results.Figure;
import dev.grapevine.bench.results.Numbers;
import dev.grapevine.bench.results.RatioTable;
import dev.grapevine.bench.results.Results;
import dev.grapevine.bench.results.Scenario;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;

/** A table for each cluster size, and charts of the smallest. */
final class TopicsReport {
    private final Results results;
    private final List<Integer> clusterSizes;

    TopicsReport(Results results) {
        this.results = results;
        clusterSizes = results.scenarios().stream()
                .filter(scenario -> scenario.sizeBytes() > 0)
                .map(Scenario::members)
                .distinct()
                .sorted()
                .toList();
    }

    /** Returns the scenarios at a given rate, or those at full speed. The warm-up has no size, and is neither. */
    private List<Scenario> scenarios(int members, boolean arePaced) {
        return results.scenarios().stream()
                .filter(scenario -> scenario.members() == members && scenario.sizeBytes() > 0)
                .filter(scenario -> (scenario.perSecond() > 0) == arePaced)
                .toList();
    }

    String tables() {
        long faults = results.runs().stream()
                .filter(run -> run.library().isGrapevine())
                .flatMap(run -> run.measurements().stream())
                .mapToLong(measurement ->
                        measurement.figures().getOrDefault(Figure.FAULTS, 0.0).longValue())
                .sum();
        return clusterSizes.stream().map(members -> table(members) + "\n").collect(Collectors.joining())
                + "Missing, duplicate or reordered messages of Grapevine in all runs: " + faults + ". "
                + RatioTable.suspicions(results) + results.footnote();
    }

    private RatioTable table(int members) {
        RatioTable table = new RatioTable(results, members + " nodes", Library.JGROUPS);
        List<Scenario> floods = scenarios(members, false);
        for (Scenario flood : floods) {
            String label = "messages/s, " + Numbers.size(flood.sizeBytes());
            table.row(label, Library.GRAPEVINE, flood, Figure.MESSAGES_PER_SECOND);
            table.row(label + ", encrypted", Library.ENCRYPTED, flood, Figure.MESSAGES_PER_SECOND);
            if (flood.equals(floods.getFirst()))
                table.row(label + ", awaiting each `publish`", Library.AWAITED, flood, Figure.MESSAGES_PER_SECOND);
        }
        for (Scenario flood : floods)
            table.row(
                    "CPU time per delivery, " + Numbers.size(flood.sizeBytes()) + ", µs",
                    Library.GRAPEVINE,
                    flood,
                    Figure.CPU_MICROS);
        scenarios(members, true).stream().findFirst().ifPresent(paced -> {
            String label = "latency at " + Numbers.format(paced.perSecond()) + " messages/s, ";
            table.row(label + "median, µs", Library.GRAPEVINE, paced, Figure.MEDIAN_LATENCY_MICROS);
            table.row(label + "p99, µs", Library.GRAPEVINE, paced, Figure.P99_LATENCY_MICROS);
        });
        return table;
    }

    void writeCharts(Path directory) throws IOException {
        if (clusterSizes.isEmpty()) return;
        String cluster = ", " + clusterSizes.getFirst() + " nodes";
        Chart rates = new Chart("Throughput by message size" + cluster, "message size, bytes", "messages/s");
        Chart latencies = new Chart(
                "Latency by rate, " + Numbers.size(TopicMember.PACED_BYTES) + cluster, "messages/s", "latency, µs");
        for (Library library : results.libraries()) {
            add(rates, "", library, Figure.MESSAGES_PER_SECOND);
            if (library == Library.AWAITED) continue; // it differs only at full rate
            add(latencies, ": median", library, Figure.MEDIAN_LATENCY_MICROS);
            add(latencies, ": p99", library, Figure.P99_LATENCY_MICROS);
        }
        rates.write(directory.resolve("rate-by-size.png"));
        latencies.write(directory.resolve("latency-by-rate.png"));
    }

    private void add(Chart chart, String suffix, Library library, Figure figure) {
        boolean isPaced = figure != Figure.MESSAGES_PER_SECOND;
        ToDoubleFunction<Scenario> x = isPaced ? Scenario::perSecond : Scenario::sizeBytes;
        List<Scenario> points = scenarios(clusterSizes.getFirst(), isPaced).stream()
                .sorted(Comparator.comparingDouble(x))
                .toList();
        chart.add(
                library.label() + suffix,
                library.ordinal(),
                figure == Figure.P99_LATENCY_MICROS,
                points.stream().mapToDouble(x).toArray(),
                points.stream()
                        .mapToDouble(point -> results.median(library, point, figure))
                        .toArray());
    }
}
