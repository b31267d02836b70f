package dev.grapevine.bench.results;

import dev.grapevine.bench.library.Library;
import java.util.List;
import java.util.stream.Collectors;

/** A table in Markdown, with a label and then numbers in each row. */
public final class Table {
    private final StringBuilder text = new StringBuilder();

    public Table(String title, List<String> columns) {
        row(title, columns);
        text.append("|---|").append("---:|".repeat(columns.size())).append('\n');
    }

    /** Returns the medians of a suite that has one scenario: a row for each figure, and a column for each library. */
    public static String ofMedians(Results results) {
        StringBuilder tables = new StringBuilder();
        for (Scenario scenario : results.scenarios()) {
            Table table = new Table(
                    scenario.toString(),
                    results.libraries().stream().map(Library::label).toList());
            for (Figure figure : Figure.values()) {
                List<Double> medians = results.libraries().stream()
                        .map(library -> results.median(library, scenario, figure))
                        .toList();
                if (medians.stream().anyMatch(Double::isFinite))
                    table.row(
                            figure.label(), medians.stream().map(Numbers::brief).toList());
            }
            tables.append(table);
        }
        return tables + results.footnote();
    }

    public Table row(String label, List<String> cells) {
        text.append(line(label, cells));
        return this;
    }

    public static String line(String label, List<String> cells) {
        return cells.stream()
                .map(cell -> cell.isEmpty() ? " |" : " " + cell + " |")
                .collect(Collectors.joining("", "| " + label + " |", "\n"));
    }

    @Override
    public String toString() {
        return text.toString();
    }
}
