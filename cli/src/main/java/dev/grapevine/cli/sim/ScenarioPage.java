package dev.grapevine.cli.sim;

import dev.grapevine.cli.output.Numbers;
import dev.grapevine.cli.output.Page;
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
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Prints a run of a scenario for people. */
final class ScenarioPage {
    private static final int BINS = 40;
    private static final double SECOND = 1e9;

    /** Plainer names for some metrics. */
    private static final Map<String, String> WORDS = Map.ofEntries(
            Map.entry("detectionFirstSeconds", "the first member fails a crashed one"),
            Map.entry("detectionPairsSeconds", "a member fails a crashed one"),
            Map.entry("detectionAllSeconds", "all members fail a crashed one"),
            Map.entry("undetectedPairs", "crashes not detected, counted per observer"),
            Map.entry("silentFirstSeconds", "an unreachable member is failed"),
            Map.entry("falsePositivesByHealthy", "healthy members failed by healthy ones"),
            Map.entry("falsePositivesByUnhealthy", "healthy members failed by unhealthy ones"),
            Map.entry("liveMembersFailed", "live members that somebody declared failed, pauses included"),
            Map.entry("settledBytesPerNodePerSecond", "bytes sent by a node and second, from 5 s after the last start"),
            Map.entry("bytesPerNodePerSecond", "bytes sent"),
            Map.entry("bytesReceivedPerNodePerSecond", "bytes received"),
            Map.entry("packetsPerNodePerSecond", "datagrams sent"),
            Map.entry("joinedSeconds", "all joined, s after the last start"),
            Map.entry("convergedSeconds", "all views equal, s after the last fault"),
            Map.entry("seedShare", "first node's sending while all joined, × mean"),
            Map.entry("stateValuesLost", "large values lost with all their holders"),
            Map.entry("stateDelaySeconds", "a write shows at another node"),
            Map.entry("stateStaleSeconds", "age of the oldest missing update"),
            Map.entry("stateMeanStaleSeconds", "mean age of the oldest missing update, s"),
            Map.entry("stateAwaitSeconds", "a write is known to be everywhere"),
            Map.entry("stateBytesPerNodePerSecond", "bytes sent for replicated state"),
            Map.entry("stateConvergedSeconds", "all states equal, s after the last write and fault"));

    private ScenarioPage() {}

    /** @param chronicle null without drawings */
    static Page of(RunCommand.Result result, ScenarioRun run, @Nullable Timeline chronicle) {
        Page page =
                new Page(result.scenario() + ": " + Numbers.format(result.nodes()) + " nodes, seed " + result.seed());
        page.text(Numbers.format(result.simulatedSeconds()) + " s simulated in " + Numbers.format(result.wallSeconds())
                + " s: " + Numbers.format(result.simulatedSeconds() / result.wallSeconds()) + " times real time, "
                + Numbers.format(result.eventsPerSecond()) + " events a second");
        tables(page, result);
        if (chronicle != null) {
            story(page, chronicle.propagationTrace(), run.scenario());
            page.histogram(
                    "Detection times",
                    "From a crash until a living member detected it, over all pairs of the two.",
                    "seconds",
                    run.detectionSeconds(),
                    BINS,
                    0);
            load(page, chronicle);
            seconds(page, chronicle);
        }
        if (!result.whole()) page.outcome(false, "Stopped early: the figures end there.");
        if (result.breaches().isEmpty())
            page.outcome(true, result.whole() ? "Everything held." : "No rule was broken.");
        for (String breach : result.breaches()) page.outcome(false, "BROKEN " + breach);
        return page.reproduceWith(result.replay());
    }

    private static void tables(Page page, RunCommand.Result result) {
        List<List<String>> times = new ArrayList<>();
        List<List<String>> rates = new ArrayList<>();
        List<List<String>> counts = new ArrayList<>();
        List<List<String>> days = new ArrayList<>();
        Map<String, Object> others = new LinkedHashMap<>();
        result.metrics().forEach((name, value) -> {
            if (value instanceof List<?> rows)
                days.addAll(rows.stream().map(ScenarioPage::texts).toList());
            else if (!(value instanceof Map<?, ?> map)) others.put(words(name), value == null ? "never" : value);
            else if (map.isEmpty() || Integer.valueOf(0).equals(map.get("count"))) return;
            else if (map.containsKey("p999")) times.add(row(name, map));
            else if (map.containsKey("mean")) rates.add(row(name, map));
            else map.forEach((kind, count) -> counts.add(List.of(String.valueOf(kind), Numbers.format(count))));
        });
        others.put("hash of the trace", result.hash());
        page.table("Seconds until", List.of("", "count", "median", "99 %", "99.9 %", "most"), times);
        page.table("Each node and second", List.of("", "mean", "99 %", "most"), rates);
        page.table("Membership events", List.of("", "times"), counts);
        page.table(
                "Each day",
                List.of(
                        "day",
                        "starts until then",
                        "bytes sent, node and second",
                        "bytes held by a node",
                        "by the largest"),
                days);
        page.summary(others);
    }

    private static List<String> texts(Object row) {
        return ((List<?>) row).stream().map(Numbers::format).toList();
    }

    private static String words(String name) {
        return WORDS.getOrDefault(name, Page.label(name));
    }

    private static List<String> row(String name, Map<?, ?> map) {
        return Stream.concat(Stream.of(words(name)), map.values().stream().map(Numbers::format))
                .toList();
    }

    /** Draws how one update spread, beside the theory of a push to as many peers in each gossip round. */
    private static void story(Page page, @Nullable PropagationTrace story, Scenario scenario) {
        if (story == null || story.tree().node().length == 0) return;
        double[] at = story.tree().at();
        double period = scenario.gossipNanos() / SECOND;
        double[] theory = push(1.0 / story.nodes(), scenario.gossipFanout());
        double first = at[0];
        double last = at[at.length - 1];
        double span = Math.max((last - first) * 1.05, (theory.length - 1) * period);
        // A tenth of a round apart: enough to see the steps, and few even if the update took minutes.
        int points = (int) Math.clamp(Math.ceil(span / period * 10), 20, 2_000);
        double[] x = new double[points + 1];
        double[] ours = new double[points + 1];
        double[] inTheory = new double[points + 1];
        int informed = 0;
        for (int i = 0; i <= points; i++) {
            x[i] = span * i / points;
            while (informed < at.length && at[informed] <= first + x[i]) informed++;
            ours[i] = 100.0 * informed / story.nodes();
            inTheory[i] = 100 * theory[Math.min((int) (x[i] / period + 1e-9), theory.length - 1)];
        }
        page.lines(
                "Infection curve",
                String.format(
                        Locale.ROOT,
                        "Share of the running nodes that knew %s, beside the mean of a push to %d peers every %.0f ms.",
                        story.title(),
                        scenario.gossipFanout(),
                        period * 1000),
                "seconds since the first knew",
                x,
                "%",
                List.of(
                        new Page.Line("simulated", ours, false),
                        new Page.Line("plain push in theory", inTheory, true)));
        page.propagationChart(
                "Spread",
                "How nodes learned " + story.title()
                        + ". Each ring is one hop further from the source; nodes that found out by themselves are on"
                        + " the first. Nodes that learn it in this moment are orange.",
                "s",
                story.nodes(),
                story.tree().node(),
                story.tree().parent(),
                story.tree().at());
    }

    /** The mean share of informed nodes after each round of a synchronous push, until nearly all are. */
    private static double[] push(double share, int fanout) {
        double[] shares = new double[200];
        int rounds = 0;
        for (shares[0] = share; shares[rounds] < 0.999 && rounds < shares.length - 1; rounds++)
            shares[rounds + 1] = 1 - (1 - shares[rounds]) * Math.exp(-fanout * shares[rounds]);
        return Arrays.copyOf(shares, rounds + 1);
    }

    private static void load(Page page, Timeline chronicle) {
        double[] sent = chronicle.sentPerSecond();
        double[] received = chronicle.receivedPerSecond();
        Arrays.sort(sent);
        Arrays.sort(received);
        double[] x = new double[sent.length];
        for (int i = 0; i < x.length; i++) x[i] = i + 1;
        page.lines(
                "Load per node",
                "Bytes a second with headers, mean over the run, in ascending order. A flat line means an even load."
                        + " In short runs the seed node stands out, since all others join by it.",
                "node",
                x,
                "B/s",
                List.of(new Page.Line("sent", sent, false), new Page.Line("received", received, true)));
    }

    private static void seconds(Page page, Timeline chronicle) {
        double[] x = column(chronicle, Timeline.Second::at);
        if (x.length < 2) return;
        page.lines(
                "Bytes over time",
                "What a node sent in each second, headers included.",
                "seconds",
                x,
                "B/s",
                List.of(
                        new Page.Line("mean of the nodes", column(chronicle, Timeline.Second::meanBytes), false),
                        new Page.Line("the busiest node", column(chronicle, Timeline.Second::maxBytes), true)));
        page.lines(
                "Members seen alive",
                "How many members the running nodes believed alive or suspect, beside how many ran.",
                "seconds",
                x,
                "members",
                List.of(
                        new Page.Line("mean view", column(chronicle, Timeline.Second::meanView), false),
                        new Page.Line("smallest view", column(chronicle, Timeline.Second::smallestView), true),
                        new Page.Line("largest view", column(chronicle, Timeline.Second::largestView), true),
                        new Page.Line("running", column(chronicle, Timeline.Second::running), false)));
    }

    private static double[] column(Timeline chronicle, ToDoubleFunction<Timeline.Second> of) {
        return chronicle.seconds().stream().mapToDouble(of).toArray();
    }
}
