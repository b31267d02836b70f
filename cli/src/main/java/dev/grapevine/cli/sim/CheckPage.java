package dev.grapevine.cli.sim;

import dev.grapevine.cli.output.Numbers;
import dev.grapevine.cli.output.Page;
import dev.grapevine.testkit.check.Failure;
import dev.grapevine.testkit.check.Report;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Renders the result of {@code sim check}: the outcome, each failure with its timeline, and what the search has covered. */
final class CheckPage {
    private static final int RAREST = 8;
    private static final int MAX_UNREACHED = 24;

    private CheckPage() {}

    static Page ofReplay(Report report, boolean isFinished) {
        return withOutcome(
                new Page("One history of " + Numbers.format(Math.round(report.simulatedSeconds()))
                        + " simulated seconds"),
                report,
                isFinished);
    }

    static Page ofSearch(Report report, boolean isFinished) {
        Page page = new Page(String.format(
                Locale.ROOT,
                "%,d %s from seed %d on: %,.1f simulated hours in %,.0f s",
                report.histories(),
                report.histories() == 1 ? "history" : "histories",
                report.firstSeed(),
                report.simulatedSeconds() / 3_600,
                report.seconds()));
        withOutcome(page, report, isFinished);
        if (!report.failures().isEmpty()) return page;
        if (!report.hardlyApplied().isEmpty())
            page.outcome(
                    false, "These invariants were hardly ever applied: " + String.join(", ", report.hardlyApplied()));
        page.table(
                "Known faults that it met; --find NAME shows one",
                List.of("name", "histories", "first after, s"),
                report.knownFaults().stream()
                        .filter(known -> known.histories() > 0)
                        .map(known -> List.of(
                                known.name(),
                                Numbers.format(known.histories()),
                                Numbers.format(Math.round(known.firstAfter()))))
                        .toList());
        page.table(
                "Excuses that it used",
                List.of("excuse", "histories"),
                rows(report.excuses().entrySet().stream().filter(excuse -> excuse.getValue() > 0)));
        page.table(
                "The least applied of " + report.applied().size() + " invariants",
                List.of("invariant", "histories"),
                rows(report.applied().entrySet().stream()
                        .sorted(Map.Entry.comparingByValue())
                        .limit(RAREST)));
        List<String> unreached = report.unreached();
        if (unreached.isEmpty()) return page.text("It has reached every coverage probe, and crossed every limit.");
        return page.text("It has not reached " + unreached.size() + " coverage probes and limits: "
                + unreached.stream().limit(MAX_UNREACHED).collect(Collectors.joining(", "))
                + (unreached.size() > MAX_UNREACHED ? ", and more that --json lists." : "."));
    }

    private static List<List<String>> rows(Stream<Map.Entry<String, Long>> counts) {
        return counts.map(count -> List.of(count.getKey(), Numbers.format(count.getValue())))
                .toList();
    }

    private static Page withOutcome(Page page, Report report, boolean isFinished) {
        if (report.failures().isEmpty())
            page.outcome(
                    isFinished, isFinished ? "No new violation was found." : "Interrupted; no new violation so far.");
        for (Failure failure : report.failures()) {
            String known = failure.knownFault().isEmpty() ? "" : " by the known fault " + failure.knownFault();
            page.outcome(false, failure.invariant() + " is violated" + known + ": " + failure.message());
            page.script("timeline", "Faults and events", Map.of("lines", failure.timeline()));
            page.table(
                    "Timeline",
                    List.of("at, s", "for, s", "process", "what"),
                    failure.timeline().stream().map(CheckPage::row).toList());
            page.reproduceWith("grapevine sim check --replay '" + failure.plan() + "'");
        }
        return page;
    }

    private static List<String> row(Failure.Line line) {
        return List.of(
                seconds(line.at()),
                line.until() > line.at() ? seconds(line.until() - line.at()) : "",
                line.process(),
                (line.kind() == Failure.Kind.VIOLATION ? "VIOLATED: " : "") + line.text());
    }

    private static String seconds(double seconds) {
        return String.format(Locale.ROOT, "%.3f", seconds);
    }
}
