package dev.grapevine.cli.sim;

import dev.grapevine.cli.output.Page;
import dev.grapevine.testkit.podlife.Report;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.ToLongFunction;

/** Renders the result of {@code sim pod-life}: the outcome, and then the timeline. */
final class PodLifePage {
    private static final int BINS = 30;

    private PodLifePage() {}

    static Page of(Report run) {
        Page page = new Page("pod-life: " + service(run) + ", seed " + run.seed()).outcome(run.passed(), run.outcome());
        if (run.lastDay() != null)
            page.text("At the end, heap is " + growth(run, Report.Usage::heapBytes) + " and idle traffic "
                    + growth(run, Report.Usage::sentBytesPerSecond) + " times that of the first day.");
        page.script("podLife", "Faults and owners", Map.of("events", run.events(), "owners", run.owners()));
        return page.table(
                "Timeline",
                List.of("day", "event", "took, s", "recovery, s", "owner of one key"),
                run.events().stream()
                        .map(event -> List.of(
                                String.valueOf(event.day()),
                                event.kind() + ": " + event.details(),
                                seconds(event.end() - event.start()),
                                seconds(event.recovery()),
                                run.ownersDuring(event)))
                        .toList());
    }

    static Page of(List<Report> runs) {
        List<Report> failed = runs.stream().filter(run -> !run.passed()).toList();
        Page page = new Page("pod-life: " + runs.size() + " seeds")
                .outcome(failed.isEmpty(), (runs.size() - failed.size()) + " of " + runs.size() + " seeds passed.");
        for (Report run : failed) page.outcome(false, run.outcome());
        page.histogram(
                "Recovery",
                "The longest time in each run from the end of an event until everything worked.",
                "seconds",
                runs.stream().mapToDouble(Report::longestRecovery).toArray(),
                BINS,
                0);
        return page.table(
                "Runs",
                List.of("seed", "service", "events", "starts", "longest recovery, s", "heap, ×", "idle traffic, ×"),
                runs.stream()
                        .map(run -> List.of(
                                String.valueOf(run.seed()),
                                service(run),
                                String.valueOf(run.events().size()),
                                String.valueOf(run.starts()),
                                seconds(run.longestRecovery()),
                                growth(run, Report.Usage::heapBytes),
                                growth(run, Report.Usage::sentBytesPerSecond)))
                        .toList());
    }

    private static String service(Report run) {
        return (run.hasVolumes() ? "StatefulSet of " : "Deployment of ") + run.replicas();
    }

    private static String seconds(double seconds) {
        return String.format(Locale.ROOT, "%.1f", seconds);
    }

    private static String growth(Report run, ToLongFunction<Report.Usage> value) {
        Report.Usage first = run.firstDay();
        Report.Usage last = run.lastDay();
        if (first == null || last == null) return "";
        return String.format(
                Locale.ROOT,
                "%.2f",
                Math.max(1.0, (double) value.applyAsLong(last)) / Math.max(1, value.applyAsLong(first)));
    }
}
