package dev.grapevine.bench.app;

import static dev.grapevine.bench.results.Numbers.brief;

import dev.grapevine.bench.library.Library;
import dev.grapevine.bench.results.Chart;
import dev.grapevine.bench.results.Figure;
import dev.grapevine.bench.results.Numbers;
import dev.grapevine.bench.results.Results;
import dev.grapevine.bench.results.Scenario;
import dev.grapevine.bench.results.Table;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToDoubleFunction;

/** Shows the medians of each workload. Each ratio is to the fastest other library of the same run. Workloads whose
 * writes are coalesced are labeled, and are neither in the mean nor in the README. */
public final class AppTable {
    private final Results results;
    private final List<Workload> workloads;
    private final List<Library> columns;

    public AppTable(Results results) {
        this.results = results;
        workloads = Workload.ALL.stream()
                .filter(workload -> results.scenarios().contains(workload.scenario()))
                .toList();
        columns = results.libraries().stream()
                .filter(library ->
                        library != Library.ENCRYPTED && workloads.stream().anyMatch(each -> each.runsOn(library)))
                .toList();
    }

    String all() {
        Table table = header();
        for (Workload workload : workloads) addRow(table, workload);
        return addMean(table) + "\nFailed measurements: " + results.failures().size() + ".\n" + results.footnote();
    }

    /** Returns the README's sentences about {@link #writeChart}. */
    public String worstAndMean() {
        Workload worst = worstFirst().getFirst();
        return "Our worst row is `%s`: %s times the speed of %s, and %s with encryption. The geometric mean of all %d is %s.\n"
                .formatted(
                        worst.name(),
                        brief(ratio(Library.GRAPEVINE, worst)),
                        fastestPeer(worst).label(),
                        brief(ratio(Library.ENCRYPTED, worst)),
                        comparable().size(),
                        brief(geometricMean(workload -> ratio(Library.GRAPEVINE, workload))));
    }

    /** Draws each workload's ratio as a bar, into a PNG file. */
    public void writeChart(Path file) throws IOException {
        List<Workload> sorted = worstFirst();
        List<String> names = sorted.stream()
                .map(workload ->
                        workload.name() + " vs " + fastestPeer(workload).label())
                .toList();
        Map<String, List<Double>> bars = new LinkedHashMap<>();
        for (Library library : List.of(Library.GRAPEVINE, Library.ENCRYPTED))
            bars.put(
                    library.label(),
                    sorted.stream().map(workload -> ratio(library, workload)).toList());
        Chart.writeRatios("operations per second, relative to the fastest peer", names, bars, file);
    }

    private List<Workload> worstFirst() {
        List<Workload> sorted = comparable().stream()
                .sorted(Comparator.comparingDouble(workload -> ratio(Library.GRAPEVINE, workload)))
                .toList();
        if (Double.isNaN(ratio(Library.GRAPEVINE, sorted.getLast())))
            throw new IllegalStateException(
                    "a peer failed in every run of " + sorted.getLast().name());
        return sorted;
    }

    private Library fastestPeer(Workload workload) {
        return Collections.max(
                peers(workload),
                Comparator.comparingDouble(
                        peer -> results.median(peer, workload.scenario(), Figure.OPERATIONS_PER_SECOND)));
    }

    private List<Library> peers(Workload workload) {
        return columns.stream()
                .filter(peer -> !peer.isGrapevine() && workload.runsOn(peer))
                .toList();
    }

    private List<Workload> comparable() {
        return workloads.stream().filter(workload -> !workload.isCoalesced()).toList();
    }

    private Table header() {
        List<String> labels =
                new ArrayList<>(columns.stream().map(Library::label).toList());
        labels.addAll(List.of("ratio to the fastest", "range", "ratio, cold", "ratio, encrypted"));
        return new Table("operations/s, " + Workload.MEMBERS + " nodes", labels);
    }

    private void addRow(Table table, Workload workload) {
        List<String> cells = new ArrayList<>();
        for (Library library : columns)
            cells.add(brief(results.median(library, workload.scenario(), Figure.OPERATIONS_PER_SECOND)));
        double[] ratios = ratios(Library.GRAPEVINE, workload, workload.scenario());
        cells.add("**" + brief(Numbers.median(ratios)) + "**");
        cells.add(ratios.length < 2 ? "" : brief(ratios[0]) + " to " + brief(ratios[ratios.length - 1]));
        cells.add(brief(coldRatio(workload)));
        cells.add(brief(ratio(Library.ENCRYPTED, workload)));
        table.row("`" + workload.name() + (workload.isCoalesced() ? "`, coalesced" : "`"), cells);
    }

    private Table addMean(Table table) {
        List<String> cells = new ArrayList<>(Collections.nCopies(columns.size(), ""));
        cells.addAll(List.of(
                "**" + brief(geometricMean(workload -> ratio(Library.GRAPEVINE, workload))) + "**",
                "",
                brief(geometricMean(this::coldRatio)),
                brief(geometricMean(workload -> ratio(Library.ENCRYPTED, workload)))));
        return table.row("geometric mean of the " + comparable().size() + " that are not coalesced", cells);
    }

    private double geometricMean(ToDoubleFunction<Workload> ratio) {
        return Math.exp(comparable().stream()
                .mapToDouble(ratio)
                .map(Math::log)
                .average()
                .orElse(Double.NaN));
    }

    private double coldRatio(Workload workload) {
        return Numbers.median(ratios(Library.GRAPEVINE, workload, workload.coldScenario()));
    }

    double ratio(Library library, Workload workload) {
        return Numbers.median(ratios(library, workload, workload.scenario()));
    }

    private double[] ratios(Library library, Workload workload, Scenario scenario) {
        return results.ratios(library, peers(workload), scenario, Figure.OPERATIONS_PER_SECOND);
    }
}
