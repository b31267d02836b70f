package dev.grapevine.bench.scale;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.grapevine.bench.results.Chart;
import dev.grapevine.bench.results.ResultFile;
import dev.grapevine.bench.results.Table;
import dev.grapevine.bench.scale.Figures.Section;
import dev.grapevine.cli.output.Numbers;
import dev.grapevine.cli.output.Page;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import tools.jackson.core.JacksonException;

/**
 * The result of {@code bench/run scale}, and its {@code --json} document.
 *
 * @param command repeats the run
 * @param problems why a size is incomplete, by its number of members
 */
record ScaleReport(
        String command,
        long seed,
        Workload workload,
        Map<Integer, String> problems,
        List<Target> targets,
        List<Measurement> sizes,
        List<FeatureLoad> features) {
    private static final String RESULTS = "results";
    private static final String PAGE = "README.md";
    private static final String INTRODUCTION = "This page shows what a simulated cluster costs as it grows."
            + " The first table says which targets are met, and the others have one column for each number of nodes.";
    private static final String WRITTEN_BY = "\n\nWritten by `";

    /** Judges the results. */
    ScaleReport(
            String command,
            long seed,
            Workload workload,
            Map<Integer, String> problems,
            List<Measurement> sizes,
            List<FeatureLoad> features) {
        this(command, seed, workload, problems, Target.all(sizes, features), sizes, features);
    }

    /**
     * Returns this report with the other sizes of one that was written earlier.
     *
     * @throws IllegalArgumentException if that has another workload or seed
     */
    ScaleReport withEarlier(Path directory) {
        ResultFile stored = new ResultFile(directory, RESULTS);
        Path file = stored.path();
        if (!Files.exists(file)) return this;
        ScaleReport earlier;
        try {
            earlier = stored.read(ScaleReport.class);
        } catch (JacksonException e) {
            throw new IllegalArgumentException(
                    file + " is not a result of bench/run scale: choose another directory", e);
        }
        if (earlier.seed != seed || !earlier.workload.equals(workload))
            throw new IllegalArgumentException(file + " has another workload or seed: choose another directory");
        Map<Integer, Measurement> bySize = new TreeMap<>();
        for (ScaleReport report : List.of(earlier, this))
            for (Measurement size : report.sizes) bySize.put(size.members(), size);
        List<Measurement> all = List.copyOf(bySize.values());
        Map<Integer, String> unsolved = new TreeMap<>(earlier.problems);
        for (Measurement size : sizes) unsolved.remove(size.members());
        for (FeatureLoad feature : features) unsolved.remove(feature.members());
        unsolved.putAll(problems);
        List<FeatureLoad> allFeatures = new ArrayList<>();
        FeatureLoad.index(Stream.concat(earlier.features.stream(), features.stream())
                        .toList())
                .values()
                .forEach(results -> allFeatures.addAll(results.values()));
        String commands = earlier.command.contains(command) ? earlier.command : earlier.command + "; " + command;
        return new ScaleReport(commands, seed, workload, unsolved, all, allFeatures);
    }

    /** Returns whether writing there would replace a {@code README.md} that is not ours. */
    static boolean wouldOverwrite(Path directory) throws IOException {
        Path page = directory.resolve(PAGE);
        return Files.exists(page) && !Files.readString(page, ISO_8859_1).contains(WRITTEN_BY + "bench/run scale");
    }

    private long count(boolean met) {
        return targets.stream()
                .filter(target -> Boolean.valueOf(met).equals(target.met()))
                .count();
    }

    boolean succeeded() {
        return problems.isEmpty() && count(false) == 0;
    }

    private String summary() {
        long unmeasured = targets.size() - count(true) - count(false);
        return Numbers.count(count(true), "target") + " met, " + count(false) + " not met"
                + (unmeasured == 0 ? "." : ", " + unmeasured + " not measured.");
    }

    private List<Section> tables() {
        List<Section> tables = new ArrayList<>();
        tables.add(new Section(
                "Targets",
                List.of("target", "measured (worst size)", "status"),
                targets.stream()
                        .map(target -> List.of(target.target(), target.measured(), target.status()))
                        .toList()));
        tables.addAll(Figures.tables(sizes));
        tables.addAll(Figures.featureTables(features));
        return tables;
    }

    private String title() {
        return (sizes.isEmpty() && !features.isEmpty() ? "Each feature" : "One fleet workload")
                + " at several cluster sizes";
    }

    private String setting() {
        boolean hasPartialView = sizes.stream().anyMatch(Measurement::partialView);
        if (sizes.isEmpty() && !features.isEmpty()) return workload.describeFeatures();
        return workload.describe()
                + (hasPartialView ? " With a partial view there are no services, ring, map or partition." : "")
                + (features.isEmpty() ? "" : " " + workload.describeFeatures());
    }

    Page page() {
        Page page = new Page(title()).text(setting());
        for (Section table : tables()) page.table(table.heading(), table.columns(), table.rows());
        for (Plot plot : Stream.concat(Plot.all(sizes).stream(), Plot.ofFeatures(features).stream())
                .toList())
            page.logLines(plot.title(), "In " + plot.unit() + ".", "nodes", plot.members(), plot.unit(), plot.lines());
        for (String problem : problems.values()) page.outcome(false, problem);
        return page.outcome(succeeded(), summary()).reproduceWith(command);
    }

    /** Writes {@code README.md} with the tables and the plots that it shows, and {@code results.json} into {@code results}. */
    void write(Path directory, Path results) throws IOException {
        new ResultFile(results, RESULTS).write(this);
        StringBuilder text =
                new StringBuilder("# " + title() + "\n\n" + INTRODUCTION + WRITTEN_BY + command + "`.\n\n");
        text.append(setting()).append("\n\n");
        for (String problem : problems.values())
            text.append("**").append(problem).append("**\n\n");
        text.append(summary()).append('\n');
        for (Section table : tables()) {
            Table markdown = new Table(
                    table.columns().getFirst(),
                    table.columns().subList(1, table.columns().size()));
            for (List<String> row : table.rows()) markdown.row(row.getFirst(), row.subList(1, row.size()));
            text.append("\n## " + table.heading() + "\n\n" + markdown);
        }
        text.append("\n## Plots\n");
        try {
            for (Plot plot : Plot.all(sizes)) {
                plot.chart().write(directory.resolve(plot.file()));
                text.append("\n![" + plot.title() + "](" + plot.file() + ")\n");
            }
            if (!features.isEmpty()) {
                List<Chart> charts =
                        Plot.ofFeatures(features).stream().map(Plot::chart).toList();
                Chart.writeGrid(charts, directory.resolve(Plot.FEATURES));
                text.append("\n![Load by feature](" + Plot.FEATURES + ")\n");
            }
        } catch (LinkageError | InternalError | RuntimeException noFonts) {
            text.append("\nThis Java cannot draw images (").append(noFonts);
            text.append("). Install fontconfig and a font, or use `--report`.\n");
        }
        Files.writeString(directory.resolve(PAGE), text);
    }
}
