package dev.grapevine.cli.sim;

import dev.grapevine.cli.output.Numbers;
import dev.grapevine.cli.output.Page;
import dev.grapevine.cli.sweep.Run;
import dev.grapevine.sim.scenario.Ownership;
import dev.grapevine.sim.scenario.PropagationTrace;
import dev.grapevine.sim.scenario.Scenario;
import dev.grapevine.sim.scenario.ScenarioRun;
import dev.grapevine.sim.scenario.Timeline;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Renders the result of {@code sim run} as text and HTML. */
final class ScenarioPage {
    private static final int BINS = 40;
    private static final double NANOS_PER_SECOND = 1e9;

    /** Labels for the metrics whose names are not self-explanatory. */
    private static final Map<String, String> LABELS = Map.ofEntries(
            Map.entry("detectionFirstSeconds", "crash detected by the first member"),
            Map.entry("detectionPairsSeconds", "crash detected, per observer"),
            Map.entry("detectionAllSeconds", "crash detected by all members"),
            Map.entry("undetectedPairs", "crashes not detected, counted per observer"),
            Map.entry("silentFirstSeconds", "unreachable member declared failed"),
            Map.entry("falsePositivesByHealthy", "responsive members declared failed by healthy ones"),
            Map.entry("falsePositivesByUnhealthy", "responsive members declared failed by slow or lossy ones"),
            Map.entry("liveMembersFailed", "false positives: running members declared failed, also paused ones"),
            Map.entry("settledBytesPerNodePerSecond", "bytes/s sent per node, from 5 s after the last start"),
            Map.entry("bytesPerNodePerSecond", "bytes sent"),
            Map.entry("bytesReceivedPerNodePerSecond", "bytes received"),
            Map.entry("packetsPerNodePerSecond", "UDP packets sent"),
            Map.entry("joinedSeconds", "all joined, s after the last start"),
            Map.entry("convergedSeconds", "all views equal, s after the last fault"),
            Map.entry("ownedSeconds", "all keys owned, s after the last fault"),
            Map.entry("seedShare", "seed node's traffic during the joins, × mean"),
            Map.entry("stateDelaySeconds", "write visible on another node"),
            Map.entry("stateStaleSeconds", "age of the oldest missing update"),
            Map.entry("stateMeanStaleSeconds", "mean age of the oldest missing update, s"),
            Map.entry("stateAwaitSeconds", "write confirmed by all nodes"),
            Map.entry("stateBytesPerNodePerSecond", "bytes sent for replicated state"),
            Map.entry("stateConvergedSeconds", "all states equal, s after the last write and fault"));

    private ScenarioPage() {}

    /** Builds the page. Charts are omitted if {@code timeline} is null. */
    static Page of(RunCommand.Result result, ScenarioRun run, @Nullable Timeline timeline) {
        Page page =
                new Page(result.scenario() + ": " + Numbers.format(result.nodes()) + " nodes, seed " + result.seed());
        addOutcome(page, result);
        Ownership ownership = run.ownership();
        if (ownership == null) addMembership(page, result, run, timeline);
        else {
            OwnershipSection.addTo(page, result, run.scenario(), ownership);
            addTables(page, result, name -> name.equals("ownedSeconds") || name.startsWith("state"));
            page.text("--json also has the metrics of membership and traffic.");
        }
        page.text(Numbers.format(result.simulatedSeconds()) + " s simulated in " + Numbers.format(result.wallSeconds())
                + " s: " + Numbers.format(result.simulatedSeconds() / result.wallSeconds()) + " times real time, "
                + Numbers.format(result.eventsPerSecond()) + " events per second");
        return page.reproduceWith(result.replay());
    }

    private static void addOutcome(Page page, RunCommand.Result result) {
        for (String violation : result.violations()) page.outcome(false, "VIOLATED " + violation);
        if (!result.finished()) page.outcome(false, "Interrupted: the metrics cover only part of the run.");
        if (result.violations().isEmpty())
            page.outcome(true, result.finished() ? "All invariants held." : "No violation so far.");
    }

    private static void addMembership(
            Page page, RunCommand.Result result, ScenarioRun run, @Nullable Timeline timeline) {
        addTables(page, result, name -> true);
        if (timeline != null) {
            addPropagationCharts(page, timeline.propagationTrace(), run.scenario());
            page.histogram(
                    "Detection times",
                    "Time from a crash to its detection, over all pairs of crashed member and live observer.",
                    "seconds",
                    run.detectionSeconds(),
                    BINS,
                    0);
            addLoadChart(page, timeline);
            addTimeSeries(page, timeline);
        }
    }

    private static void addTables(Page page, RunCommand.Result result, Predicate<String> isShown) {
        List<List<String>> times = new ArrayList<>();
        List<List<String>> rates = new ArrayList<>();
        List<List<String>> counts = new ArrayList<>();
        List<List<String>> days = new ArrayList<>();
        List<List<String>> zones = new ArrayList<>();
        Map<String, Object> scalars = new LinkedHashMap<>();
        result.metrics().forEach((name, value) -> {
            if (!isShown.test(name)) return;
            if (value instanceof List<?> rows)
                days.addAll(rows.stream().map(ScenarioPage::formatRow).toList());
            else if (!(value instanceof Map<?, ?> map))
                scalars.put(
                        label(name),
                        value != null
                                ? value
                                : Run.wasAwaited(result.metrics(), name) ? Run.NEVER : SweepPage.NOT_MEASURED);
            else if (map.isEmpty() || Integer.valueOf(0).equals(map.get("count"))) return;
            else if (map.containsKey("p999")) times.add(row(name, map));
            else if (map.containsKey("mean")) rates.add(row(name, map));
            else {
                List<List<String>> table = name.equals("bytesByZone") ? zones : counts;
                map.forEach((kind, count) -> {
                    if (!Long.valueOf(0).equals(count)) table.add(List.of(String.valueOf(kind), Numbers.format(count)));
                });
            }
        });
        scalars.put("trace hash", result.hash());
        page.table("Times in seconds", List.of("", "count", "median", "p99", "p99.9", "max"), times);
        page.table("Per node and second", List.of("", "mean", "p99", "max"), rates);
        page.table("Membership events", List.of("", "count"), counts);
        page.table("Sent from zone to zone", List.of("", "bytes"), zones);
        page.table(
                "Per day",
                List.of("day", "starts so far", "bytes/s sent per node", "mean bytes retained", "max bytes retained"),
                days);
        page.summary(scalars);
    }

    private static List<String> formatRow(Object row) {
        return ((List<?>) row).stream().map(Numbers::format).toList();
    }

    private static String label(String name) {
        return LABELS.getOrDefault(name, Page.label(name));
    }

    private static List<String> row(String name, Map<?, ?> map) {
        return Stream.concat(Stream.of(label(name)), map.values().stream().map(Numbers::format))
                .toList();
    }

    /** Charts how one update spread, compared with a theoretical push with the same fanout and gossip interval. */
    private static void addPropagationCharts(Page page, @Nullable PropagationTrace trace, Scenario scenario) {
        if (trace == null || trace.tree().node().length == 0) return;
        double[] at = trace.tree().at();
        double period = scenario.gossipNanos() / NANOS_PER_SECOND;
        double[] theory = pushCurve(1.0 / trace.nodes(), scenario.gossipFanout());
        double first = at[0];
        double last = at[at.length - 1];
        double span = Math.max((last - first) * 1.05, (theory.length - 1) * period);
        // Ten points per round show the steps; the cap keeps the page small if the update took minutes.
        int points = (int) Math.clamp(Math.ceil(span / period * 10), 20, 2_000);
        double[] x = new double[points + 1];
        double[] simulated = new double[points + 1];
        double[] predicted = new double[points + 1];
        int informed = 0;
        for (int i = 0; i <= points; i++) {
            x[i] = span * i / points;
            while (informed < at.length && at[informed] <= first + x[i]) informed++;
            simulated[i] = 100.0 * informed / trace.nodes();
            predicted[i] = 100 * theory[Math.min((int) (x[i] / period + 1e-9), theory.length - 1)];
        }
        page.lines(
                "Infection curve",
                String.format(
                        Locale.ROOT,
                        "Fraction of running nodes that had learned %s, compared with a push to %d peers every %.0f ms.",
                        trace.title(),
                        scenario.gossipFanout(),
                        period * 1000),
                "seconds since the first node learned it",
                x,
                "%",
                List.of(
                        new Page.Line("simulated", simulated, false),
                        new Page.Line("plain push in theory", predicted, true)));
        page.propagationChart(
                "Spread",
                "How nodes learned " + trace.title()
                        + ". Each ring is one hop further from the source; nodes that observed it directly are on"
                        + " the first. Newly informed nodes are orange.",
                "s",
                trace.nodes(),
                trace.tree().node(),
                trace.tree().parent(),
                trace.tree().at());
    }

    /** Returns the expected fraction of informed nodes after each round of a synchronous push, up to 99.9 %. */
    private static double[] pushCurve(double initialFraction, int fanout) {
        double[] fractions = new double[200];
        int rounds = 0;
        for (fractions[0] = initialFraction; fractions[rounds] < 0.999 && rounds < fractions.length - 1; rounds++)
            fractions[rounds + 1] = 1 - (1 - fractions[rounds]) * Math.exp(-fanout * fractions[rounds]);
        return Arrays.copyOf(fractions, rounds + 1);
    }

    private static void addLoadChart(Page page, Timeline timeline) {
        double[] sent = timeline.sentPerSecond();
        double[] received = timeline.receivedPerSecond();
        Arrays.sort(sent);
        Arrays.sort(received);
        double[] x = new double[sent.length];
        for (int i = 0; i < x.length; i++) x[i] = i + 1;
        page.lines(
                "Load per node",
                "Mean bytes per second including headers, in ascending order. A flat line means an even load."
                        + " In short runs the seed node stands out, since all others join through it.",
                "node",
                x,
                "B/s",
                List.of(new Page.Line("sent", sent, false), new Page.Line("received", received, true)));
    }

    private static void addTimeSeries(Page page, Timeline timeline) {
        double[] x = column(timeline, Timeline.Second::at);
        if (x.length < 2) return;
        page.lines(
                "Bytes over time",
                "Bytes sent per node in each second, including headers.",
                "seconds",
                x,
                "B/s",
                List.of(
                        new Page.Line("mean of the nodes", column(timeline, Timeline.Second::meanBytes), false),
                        new Page.Line("the busiest node", column(timeline, Timeline.Second::maxBytes), true)));
        page.lines(
                "Members seen alive",
                "Members that running nodes list as alive or suspect, compared with the number actually running.",
                "seconds",
                x,
                "members",
                List.of(
                        new Page.Line("mean view", column(timeline, Timeline.Second::meanView), false),
                        new Page.Line("smallest view", column(timeline, Timeline.Second::smallestView), true),
                        new Page.Line("largest view", column(timeline, Timeline.Second::largestView), true),
                        new Page.Line("running", column(timeline, Timeline.Second::running), false)));
    }

    private static double[] column(Timeline timeline, ToDoubleFunction<Timeline.Second> accessor) {
        return timeline.seconds().stream().mapToDouble(accessor).toArray();
    }
}
