package dev.grapevine.bench.app;

import static dev.grapevine.bench.results.Numbers.brief;

import dev.grapevine.bench.library.Library;
import dev.grapevine.bench.results.Figure;
import dev.grapevine.bench.results.Numbers;
import dev.grapevine.bench.results.Results;
import dev.grapevine.bench.results.Scenario;
import dev.grapevine.bench.results.Table;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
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
        for (Workload workload : workloads) addRow(table, "", workload);
        return addMean(table) + "\nFailed measurements: " + results.failures().size() + ".\n" + results.footnote();
    }

    /** Returns the rows with the highest and the lowest ratio, for the README. */
    public String bestAndWorst() {
        List<Workload> sorted = comparable().stream()
                .sorted(Comparator.comparingDouble(workload -> ratio(Library.GRAPEVINE, workload)))
                .toList();
        if (Double.isNaN(ratio(Library.GRAPEVINE, sorted.getLast())))
            throw new IllegalStateException(
                    "a peer failed in every run of " + sorted.getLast().name());
        Table table = header();
        addRow(table, "best: ", sorted.getLast());
        addRow(table, "worst: ", sorted.getFirst());
        return "Our best and our worst of the %d [application workloads](docs/reference/performance.md#application-workloads) whose writes are not coalesced:\n\n"
                        .formatted(sorted.size())
                + addMean(table);
    }

    private List<Workload> comparable() {
        return workloads.stream().filter(workload -> !workload.isCoalesced()).toList();
    }

    private Table header() {
        List<String> labels =
                new ArrayList<>(columns.stream().map(Library::label).toList());
        labels.addAll(List.of("ratio to the fastest", "range", "ratio, cold", "ratio, encrypted"));
        return new Table("operations/s, " + Workload.MEMBERS + " members", labels);
    }

    private void addRow(Table table, String prefix, Workload workload) {
        List<String> cells = new ArrayList<>();
        for (Library library : columns)
            cells.add(brief(results.median(library, workload.scenario(), Figure.OPERATIONS_PER_SECOND)));
        double[] ratios = ratios(Library.GRAPEVINE, workload, workload.scenario());
        cells.add("**" + brief(Numbers.median(ratios)) + "**");
        cells.add(ratios.length < 2 ? "" : brief(ratios[0]) + " to " + brief(ratios[ratios.length - 1]));
        cells.add(brief(coldRatio(workload)));
        cells.add(brief(ratio(Library.ENCRYPTED, workload)));
        table.row(prefix + "`" + workload.name() + (workload.isCoalesced() ? "`, coalesced" : "`"), cells);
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
        List<Library> peers = columns.stream()
                .filter(peer -> !peer.isGrapevine() && workload.runsOn(peer))
                .toList();
        return results.ratios(library, peers, scenario, Figure.OPERATIONS_PER_SECOND);
    }
}
