package dev.grapevine.bench.service;

import static dev.grapevine.bench.results.Numbers.format;

import dev.grapevine.bench.library.Library;
import dev.grapevine.bench.results.Figure;
import dev.grapevine.bench.results.Numbers;
import dev.grapevine.bench.results.Results;
import dev.grapevine.bench.results.Scenario;
import dev.grapevine.bench.results.Table;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** Shows each row cold and warm. Each ratio is to the best other library of the same run, and above 1 is better. */
record ServiceTable(Results results) {
    /** A row in one phase. */
    private record Line(Row row, Phase phase) {
        Scenario scenario() {
            return row.workload().scenario(phase);
        }
    }

    String text() {
        Table table = new Table("row", List.of("JVMs", "Grapevine", "best other", "ratio", "range", "goal"));
        for (Line line : lines()) {
            double[] ratios = ratios(line);
            double goal = line.row.goal(line.phase);
            table.row(
                    "`" + line.row.name() + "`: " + line.row.figure().label(),
                    List.of(
                            line.phase.toString(),
                            format(median(Library.GRAPEVINE, line)),
                            bestPeer(line),
                            "**" + formatRatio(Numbers.median(ratios)) + "**",
                            ratios.length < 2
                                    ? ""
                                    : formatRatio(ratios[0]) + " to " + formatRatio(ratios[ratios.length - 1]),
                            goal == Row.NO_GOAL ? "" : format(goal) + (missesGoal(line) ? ", missed" : "")));
        }
        return table + "\nMissed goals: " + missedGoals() + ".\n" + costs() + results.footnote();
    }

    long missedGoals() {
        return lines().stream().filter(this::missesGoal).count();
    }

    private String costs() {
        boolean isEmpty = true;
        List<Library> libraries = results.libraries();
        Table table = new Table(
                "per operation: CPU time of the JIT compilers, µs; sleeps",
                libraries.stream().map(Library::label).toList());
        for (Scenario scenario : results.scenarios()) {
            List<String> cells = new ArrayList<>();
            for (Library library : libraries) {
                double sleeps = results.median(library, scenario, Figure.SLEEPS);
                double compilers = results.median(library, scenario, Figure.COMPILER_MICROS);
                cells.add(Double.isNaN(sleeps) ? "" : format(compilers) + "; " + format(sleeps));
            }
            if (cells.stream().allMatch(String::isEmpty)) continue;
            table.row(scenario.toString(), cells);
            isEmpty = false;
        }
        return isEmpty ? "" : "\n" + table;
    }

    private List<Line> lines() {
        return Row.ALL.stream()
                .flatMap(row -> row.workload().kind.phases.stream().map(phase -> new Line(row, phase)))
                .filter(line -> results.scenarios().contains(line.scenario()))
                .toList();
    }

    private boolean missesGoal(Line line) {
        return Numbers.median(ratios(line)) < line.row.goal(line.phase);
    }

    private double[] ratios(Line line) {
        return results.advantages(Library.GRAPEVINE, peers(line), line.scenario(), line.row.figure());
    }

    private List<Library> peers(Line line) {
        return line.row.workload().peers.stream()
                .filter(results.libraries()::contains)
                .toList();
    }

    private String bestPeer(Line line) {
        int sign = line.row.figure().isHigherBetter() ? 1 : -1;
        return peers(line).stream()
                .filter(peer -> !Double.isNaN(median(peer, line)))
                .max(Comparator.comparingDouble(peer -> sign * median(peer, line)))
                .map(peer -> peer.label() + " " + format(median(peer, line)))
                .orElse("–");
    }

    private double median(Library library, Line line) {
        return results.median(library, line.scenario(), line.row.figure());
    }

    private static String formatRatio(double ratio) {
        return Double.isInfinite(ratio) ? "∞" : format(ratio);
    }
}
