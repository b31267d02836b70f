package dev.grapevine.figures;

import static dev.grapevine.figures.BenchmarkTables.format;
import static dev.grapevine.figures.BenchmarkTables.line;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/** Shows the recorded results of {@code bench/app} and {@code bench/sweep}. */
final class WorkloadTables {
    private static final List<String> LIBRARIES = List.of("grapevine", "jgroups", "infinispan", "hazelcast");
    private static final String HEADER = """
            | operations/s, 3 members | Grapevine | JGroups | Infinispan | Hazelcast | ratio to the fastest | range | ratio, encrypted |
            |---|---:|---:|---:|---:|---:|---:|---:|
            """;

    private WorkloadTables() {}

    /** Returns the rows with the highest and the lowest ratio. */
    static String bestAndWorst(JsonNode app) {
        List<JsonNode> rows = app.required("rows")
                .valueStream()
                .sorted(Comparator.comparingDouble(WorkloadTables::ratio))
                .toList();
        return "Our best and our worst of %d [application workloads](docs/reference/performance.md#application-workloads):\n\n"
                        .formatted(rows.size())
                + HEADER
                + row("best: ", rows.getLast())
                + row("worst: ", rows.getFirst())
                + mean(app);
    }

    static String app(JsonNode app) {
        StringBuilder text = new StringBuilder(HEADER);
        for (JsonNode row : app.required("rows")) text.append(row("", row));
        long failures = app.required("measurements")
                .valueStream()
                .filter(measurement -> measurement.hasNonNull("failure"))
                .count();
        text.append(mean(app))
                .append("\nFailed measurements: " + failures + ".\n\n")
                .append(setup(app));
        JsonNode versions = app.required("setup").required("versions");
        for (String peer : List.of("JGroups", "Infinispan", "Hazelcast"))
            text.append("; " + peer + " "
                    + versions.required(peer.toLowerCase(Locale.ROOT)).asString());
        return text + ".\n";
    }

    static String sweep(JsonNode sweep) {
        JsonNode problems = sweep.required("problems");
        StringBuilder text = new StringBuilder(
                "Failed cases, and doublings that cut operations per second by more than %s times: %d.\n"
                        .formatted(sweep.required("maxDrop").asDouble(), problems.size()));
        for (JsonNode problem : problems) text.append("* " + problem.asString() + "\n");
        text.append("\n" + setup(sweep) + ".\n\n");
        for (String parameter : new LinkedHashSet<>(sweep.findValuesAsString("parameter")))
            text.append("![Throughput by %1$s](performance/sweep-%1$s.png)\n".formatted(parameter));
        return text.toString();
    }

    private static double ratio(JsonNode row) {
        if (!row.required("ratio").isNumber())
            throw new IllegalStateException("a peer failed in every run of " + row.required("workload"));
        return row.required("ratio").asDouble();
    }

    private static String row(String prefix, JsonNode row) {
        List<String> cells =
                new ArrayList<>(List.of(prefix + "`" + row.required("workload").asString() + "`"));
        for (String library : LIBRARIES) cells.add(cell(row.required("perSecond"), library));
        cells.add("**" + format(ratio(row)) + "**");
        cells.add(cell(row, "lowestRatio") + " to " + cell(row, "highestRatio"));
        cells.add(cell(row, "encryptedRatio"));
        return line(cells);
    }

    private static String mean(JsonNode app) {
        return "| geometric mean of all | | | | | **%s** | | %s |\n"
                .formatted(cell(app, "geometricMean"), cell(app, "encryptedGeometricMean"));
    }

    private static String cell(JsonNode figures, String name) {
        return format(figures.path(name).asDouble(Double.NaN));
    }

    private static String setup(JsonNode results) {
        return "`%s` on %s, commit `%s`; %s; JDK %s"
                .formatted(Stream.of("command", "date", "commit", "machine", "java")
                        .map(name -> results.required("setup").required(name).asString())
                        .toArray());
    }
}
