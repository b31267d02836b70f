package dev.grapevine.mutation;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/** Writes the scores and the survivors. Arguments: the work directory, the file of reasons, the page. */
final class Report {
    private final List<String> page = new ArrayList<>();
    private final List<String> runs = new ArrayList<>();
    private final Map<String, String> killedHow = new HashMap<>();
    private final Map<String, String> killedBy = new HashMap<>();
    private final Set<String> reached = new HashSet<>();
    private final Set<String> ran = new HashSet<>();
    private final Set<String> unusable = new HashSet<>();

    private Report(Path journal) throws IOException {
        for (String line : Files.readAllLines(journal)) {
            String[] cells = line.split("\t", -1);
            switch (cells[0]) {
                case "run" -> runs.add("* %s, commit `%s`: `%s`".formatted(cells[1], cells[2], cells[3]));
                case "killed" -> {
                    killedHow.put(cells[1], cells[2]);
                    killedBy.put(cells[1], cells[3].replaceAll("^[a-z.]+", ""));
                }
                case "reached" -> reached.add(cells[1]);
                case "ran" -> ran.add(cells[1]);
                case "unusable" -> unusable.add(cells[1]);
                default -> throw new IllegalArgumentException(line);
            }
        }
    }

    public static void main(String[] args) throws IOException {
        Path work = Path.of(args[0]);
        List<Mutant> mutants = Files.readAllLines(work.resolve("mutants.tsv")).stream()
                .map(Mutant::parse)
                .toList();
        Map<String, String> reasons = new HashMap<>();
        for (String line : Files.readAllLines(Path.of(args[1]))) {
            if (!line.isBlank() && !line.startsWith("#")) {
                reasons.put(line.substring(0, line.indexOf(' ')), line.substring(line.indexOf(' ') + 1));
            }
        }
        var report = new Report(work.resolve("journal.tsv"));
        report.writeHead(Files.readAllLines(work.resolve("tests.txt")));
        report.writeScores(mutants);
        report.page.forEach(System.out::println);
        report.writeMutants(mutants, reasons);
        Files.write(Path.of(args[2]), report.page);
    }

    private void writeHead(List<String> tests) {
        line(
                "# Mutation scores\n\nGenerated; [test quality](../../docs/reference/test-quality.md#mutation-testing) explains the method.\n");
        page.addAll(runs);
        long done = tests.stream().filter(ran::contains).count();
        long failing = tests.stream()
                .filter(test -> unusable.contains(test) && !ran.contains(test))
                .count();
        line(
                "\n%d of %d tests ran. Left out: %d that failed without a mutant, and the %d slowest, for lack of time.\n",
                done, tests.size(), failing, tests.size() - done - failing);
    }

    private void writeScores(List<Mutant> mutants) {
        line(
                "| area | mutants | sample | killed | timed out | score (95 %% interval) | killed by added tests | survived | not reached |");
        line("|---|---:|---:|---:|---:|---:|---:|---:|---:|");
        for (String area : mutants.stream().map(Mutant::area).distinct().toList()) {
            List<Mutant> sample = mutants.stream()
                    .filter(mutant -> mutant.area().equals(area))
                    .toList();
            long killed = count(sample, "FAILED");
            line(
                    "| %s | %d | %d | %d | %d | %s | %d | %d | %d |",
                    area,
                    sample.getFirst().population(),
                    sample.size(),
                    killed,
                    count(sample, "TIMED_OUT"),
                    wilson(killed, sample.size()),
                    count(sample, "ADDED"),
                    count(sample, "survived"),
                    count(sample, "not reached"));
        }
    }

    private void writeMutants(List<Mutant> mutants, Map<String, String> reasons) {
        List<Mutant> sorted = mutants.stream()
                .sorted(Comparator.comparing(Mutant::file).thenComparing(Mutant::line))
                .toList();
        line(
                "\n## Survivors\nLine numbers are those of the last commit above.\n\n| id | where | mutation | why it survives |\n|---|---|---|---|");
        for (Mutant mutant : sorted) {
            if (!killedHow.containsKey(mutant.id())) {
                row(
                        mutant,
                        (reached.contains(mutant.id()) ? "" : "not reached; ")
                                + reasons.getOrDefault(mutant.id(), "not reviewed"));
            }
        }
        line("\n## Killed by added tests\n| id | where | mutation | test |\n|---|---|---|---|");
        for (Mutant mutant : sorted) {
            if (status(mutant).equals("ADDED")) {
                row(mutant, "`" + killedBy.get(mutant.id()) + "`");
            }
        }
    }

    private void row(Mutant mutant, String last) {
        line(
                "| %s | `%s:%d` | %s | %s |",
                mutant.id(), mutant.file().replace("dev/grapevine/", ""), mutant.line(), mutant.change(), last);
    }

    private String status(Mutant mutant) {
        return killedHow.getOrDefault(mutant.id(), reached.contains(mutant.id()) ? "survived" : "not reached");
    }

    private long count(List<Mutant> sample, String status) {
        return sample.stream().filter(mutant -> status(mutant).equals(status)).count();
    }

    /** Formats a proportion with its Wilson score interval. */
    private static String wilson(long successes, int n) {
        double z = 1.96;
        double p = (double) successes / n;
        double center = (p + z * z / (2 * n)) / (1 + z * z / n);
        double margin = z * Math.sqrt(p * (1 - p) / n + z * z / (4.0 * n * n)) / (1 + z * z / n);
        return String.format(
                Locale.ROOT, "%.0f %% (%.0f to %.0f)", 100 * p, 100 * (center - margin), 100 * (center + margin));
    }

    @com.google.errorprone.annotations.FormatMethod
    private void line(String format, Object... values) {
        page.add(String.format(Locale.ROOT, format, values));
    }
}
