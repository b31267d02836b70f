package dev.grapevine.cli.epidemic;

import dev.grapevine.cli.output.Numbers;
import dev.grapevine.cli.output.Page;
import dev.grapevine.sim.epidemic.Clock;
import dev.grapevine.sim.epidemic.Dissemination;
import dev.grapevine.sim.epidemic.PropagationTree;
import dev.grapevine.sim.epidemic.Summary;
import dev.grapevine.sim.epidemic.Theory;
import dev.grapevine.sim.epidemic.Theory.Metric;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Prints an epidemic's result for people. */
final class EpidemicPage {
    private static final int SHOWN_NODES = 400; // more dots would merge
    private static final int BINS = 30;
    private static final int BAR = 40;

    private EpidemicPage() {}

    static Page of(EpidemicResult result) {
        Summary summary = result.summary();
        Page page = new Page(result.title());
        if (!result.whole()) page.outcome(false, "Stopped early: the figures are those of the finished runs.");
        if (summary.runs() == 0) return page.text("No run was finished.");
        Map<String, Object> figures = new LinkedHashMap<>();
        figures.put(
                result.unit() + ": least / median / 99 % / most", quantiles(summary, Double.MIN_VALUE, 0.5, 0.99, 1));
        figures.put("million contacts a second", result.contactsPerSecond() / 1e6);
        figures.put("seconds", summary.wallSeconds());
        figures.put("hash of the runs", String.format(Locale.ROOT, "%016x", summary.hash()));
        page.summary(figures);
        page.table("Figures beside theory", List.of("", "mean", "sd of one run", "theory", "section"), rows(result));
        page.text("Sections are those of docs/simulation/theory.md.").plain("");
        curve(page, result);
        page.histogram(
                "Runs",
                "How many " + result.unit() + " each run took until the last node was reached.",
                result.unit(),
                summary.roundsPerRun(),
                BINS,
                Double.MAX_VALUE);
        tree(page, result);
        return page.reproduceWith(result.options().again(result.seed()));
    }

    private static String quantiles(Summary summary, double... shares) {
        return String.join(
                " / ",
                Arrays.stream(shares)
                        .mapToObj(share -> Numbers.format(summary.quantile(share)))
                        .toList());
    }

    private static List<List<String>> rows(EpidemicResult result) {
        List<Metric> measures = new ArrayList<>(List.of(Metric.ROUNDS, Metric.T_AVE, Metric.PAYLOADS_PER_NODE));
        if (result.experiment().dissemination() instanceof Dissemination.AntiEntropy)
            measures.add(Metric.PAYLOADS_PER_DELIVERY);
        else measures.addAll(List.of(Metric.RESIDUE, Metric.REACHED, Metric.COMPLETE));
        return measures.stream().map(measure -> row(result, measure)).toList();
    }

    private static List<String> row(EpidemicResult result, Metric measure) {
        Summary.Statistic figure = measure.of(result.summary());
        String value = "";
        String section = "";
        for (Theory.Reference reference :
                Theory.referencesFor(result.epidemic(), result.experiment().dissemination())) {
            if (reference.metric() != measure) continue;
            value = Numbers.format(reference.value());
            section = "§" + reference.section() + (reference.runs() == 0 ? ", exact" : "");
        }
        return List.of(
                words(measure, result.unit()),
                Numbers.format(figure.mean()),
                Numbers.format(figure.sd()),
                value,
                section);
    }

    private static String words(Metric measure, String unit) {
        return switch (measure) {
            case ROUNDS -> unit + " until the last node is reached";
            case ROUNDS_TO_QUIET -> unit + " until the last message";
            case T_AVE -> "mean " + unit + " until a node is reached";
            case PAYLOADS_PER_NODE -> "payloads per node";
            case PAYLOADS_PER_DELIVERY -> "payloads per delivery, digests first";
            case RESIDUE -> "share never reached";
            case REACHED -> "share reached";
            case COMPLETE -> "share of runs that reached all";
        };
    }

    private static void curve(Page page, EpidemicResult result) {
        Summary summary = result.summary();
        double[] ours = percent(summary.curve());
        double[] theory =
                percent(Theory.curve(result.epidemic(), result.experiment().dissemination(), ours.length));
        double[] x = new double[ours.length];
        page.plain(String.format(
                "%7s  %-" + BAR + "s  %8s  %s",
                result.unit(),
                "share that knows",
                "% ours",
                theory.length == 0 ? "" : "% mean field"));
        for (int i = 0; i < x.length; i++) {
            x[i] = i;
            page.plain(String.format(
                    "%7d  %-" + BAR + "s  %8s  %s",
                    i,
                    "█".repeat((int) Math.round(ours[i] / 100 * BAR)),
                    Numbers.format(ours[i]),
                    theory.length == 0 ? "" : Numbers.format(theory[i])));
        }
        List<Page.Line> lines = new ArrayList<>();
        lines.add(new Page.Line(
                "simulated, mean and range of the runs",
                ours,
                false,
                percent(summary.minCurve()),
                percent(summary.maxCurve())));
        if (theory.length > 0) lines.add(new Page.Line("theory (mean field)", theory, true));
        page.lines(
                "Infection curve",
                "Share of the live nodes that know"
                        + (theory.length > 0 ? ", beside the mean field, which ignores chance." : "."),
                result.unit(),
                x,
                "%",
                lines);
    }

    private static double[] percent(double[] shares) {
        return Arrays.stream(shares).map(share -> 100 * share).toArray();
    }

    private static void tree(Page page, EpidemicResult result) {
        if (!(result.experiment().dissemination() instanceof Dissemination.AntiEntropy)) return;
        PropagationTree tree = PropagationTree.of(result.epidemic(), SHOWN_NODES, result.seed());
        int nodes = tree.node().length; // it reaches all
        String note = "One epidemic by the same rules"
                + (nodes < result.epidemic().nodes() ? " among " + nodes + " nodes" : "")
                + ". Each ring is one hop further from the source; nodes reached in this moment are orange.";
        String unit = result.epidemic().clock() == Clock.SYNCHRONOUS ? "rounds" : "periods";
        page.propagationChart("Spread", note, unit, nodes, tree.node(), tree.parent(), tree.at());
    }
}
