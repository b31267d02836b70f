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

/** Renders the result of {@code sim epidemic} as text and HTML. */
final class EpidemicPage {
    private static final int MAX_DRAWN_NODES = 400; // more dots would overlap
    private static final int BINS = 30;
    private static final int BAR_WIDTH = 40;

    private EpidemicPage() {}

    static Page of(EpidemicResult result) {
        Summary summary = result.summary();
        Page page = new Page(result.title());
        if (!result.finished()) page.outcome(false, "Interrupted: the statistics cover only the finished runs.");
        if (summary.runs() == 0) return page.text("No run finished.");
        addOutcome(page, result);
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put(result.unit() + ": min / median / p99 / max", quantiles(summary, Double.MIN_VALUE, 0.5, 0.99, 1));
        fields.put("million contacts per second", result.contactsPerSecond() / 1e6);
        fields.put("seconds of computing", summary.wallSeconds());
        fields.put("hash of the runs", String.format(Locale.ROOT, "%016x", summary.hash()));
        page.summary(fields);
        boolean hasTheory = !Theory.referencesFor(
                        result.epidemic(), result.experiment().dissemination())
                .isEmpty();
        page.table(
                hasTheory ? "Simulation and theory" : "Simulation",
                List.of("", "mean", "sd of one run", "theory", "section"),
                rows(result));
        page.text(
                        hasTheory
                                ? "Sections refer to docs/explanation/theory.md."
                                : "No reference values are tabulated for these settings; try --nodes 1000 --exchange push.")
                .plain("");
        addInfectionCurve(page, result);
        page.histogram(
                "Runs",
                "How many " + result.unit() + " each run took until the last node was reached.",
                result.unit(),
                summary.roundsPerRun(),
                BINS,
                Double.MAX_VALUE);
        addPropagationTree(page, result);
        return page.reproduceWith(result.options().commandLine(result.seed()));
    }

    private static void addOutcome(Page page, EpidemicResult result) {
        Summary summary = result.summary();
        double residue = summary.residue().mean();
        String reach = residue == 0
                ? "Every run reached all live nodes"
                : "The update missed " + Numbers.format(100 * residue) + " % of the live nodes and reached the others";
        page.outcome(
                residue == 0,
                reach + ", on average in " + Numbers.format(summary.rounds().mean()) + " " + result.unit()
                        + " and with "
                        + Numbers.format(summary.payloadsPerNode().mean()) + " payloads per node.");
    }

    private static String quantiles(Summary summary, double... fractions) {
        return String.join(
                " / ",
                Arrays.stream(fractions)
                        .mapToObj(fraction -> Numbers.format(summary.quantile(fraction)))
                        .toList());
    }

    private static List<List<String>> rows(EpidemicResult result) {
        List<Metric> metrics = new ArrayList<>(List.of(Metric.ROUNDS, Metric.T_AVE, Metric.PAYLOADS_PER_NODE));
        if (result.experiment().dissemination() instanceof Dissemination.AntiEntropy)
            metrics.add(Metric.PAYLOADS_PER_DELIVERY);
        else metrics.addAll(List.of(Metric.RESIDUE, Metric.REACHED, Metric.COMPLETE));
        return metrics.stream().map(metric -> row(result, metric)).toList();
    }

    private static List<String> row(EpidemicResult result, Metric metric) {
        Summary.Statistic statistic = metric.of(result.summary());
        String value = "";
        String section = "";
        for (Theory.Reference reference :
                Theory.referencesFor(result.epidemic(), result.experiment().dissemination())) {
            if (reference.metric() != metric) continue;
            value = Numbers.format(reference.value());
            section = "§" + reference.section() + (reference.runs() == 0 ? ", exact" : "");
        }
        return List.of(
                label(metric, result.unit()),
                Numbers.format(statistic.mean()),
                Numbers.format(statistic.sd()),
                value,
                section);
    }

    private static String label(Metric metric, String unit) {
        return switch (metric) {
            case ROUNDS -> unit + " until the last node is reached";
            case ROUNDS_TO_QUIET -> unit + " until the last message";
            case T_AVE -> "mean " + unit + " until a node is reached";
            case PAYLOADS_PER_NODE -> "payloads per node";
            case PAYLOADS_PER_DELIVERY -> "payloads per delivery, digests first";
            case RESIDUE -> "residue (fraction never reached)";
            case REACHED -> "fraction reached";
            case COMPLETE -> "fraction of runs that reached all nodes";
        };
    }

    private static void addInfectionCurve(Page page, EpidemicResult result) {
        Summary summary = result.summary();
        double[] simulated = percent(summary.curve());
        double[] theory =
                percent(Theory.curve(result.epidemic(), result.experiment().dissemination(), simulated.length));
        double[] x = new double[simulated.length];
        page.plain(String.format(
                "%7s  %-" + BAR_WIDTH + "s  %8s  %s",
                result.unit(),
                "fraction informed",
                "% sim",
                theory.length == 0 ? "" : "% mean field"));
        for (int i = 0; i < x.length; i++) {
            x[i] = i;
            page.plain(String.format(
                    "%7d  %-" + BAR_WIDTH + "s  %8s  %s",
                    i,
                    "█".repeat((int) Math.round(simulated[i] / 100 * BAR_WIDTH)),
                    Numbers.format(simulated[i]),
                    theory.length == 0 ? "" : Numbers.format(theory[i])));
        }
        List<Page.Line> lines = new ArrayList<>();
        lines.add(new Page.Line(
                "simulated, mean and range of the runs",
                simulated,
                false,
                percent(summary.minCurve()),
                percent(summary.maxCurve())));
        if (theory.length > 0) lines.add(new Page.Line("theory (mean field)", theory, true));
        page.lines(
                "Infection curve",
                "Fraction of live nodes that are informed"
                        + (theory.length > 0 ? ", compared with the deterministic mean-field model." : "."),
                result.unit(),
                x,
                "%",
                lines);
    }

    private static double[] percent(double[] fractions) {
        return Arrays.stream(fractions).map(fraction -> 100 * fraction).toArray();
    }

    private static void addPropagationTree(Page page, EpidemicResult result) {
        if (!(result.experiment().dissemination() instanceof Dissemination.AntiEntropy)) return;
        PropagationTree tree = PropagationTree.of(result.epidemic(), MAX_DRAWN_NODES, result.seed());
        int nodes = tree.node().length; // anti-entropy reaches every node
        String caption = "One epidemic with the same parameters"
                + (nodes < result.epidemic().nodes() ? " among " + nodes + " nodes" : "")
                + ". Each ring is one hop further from the source; newly informed nodes are orange.";
        String unit = result.epidemic().clock() == Clock.SYNCHRONOUS ? "rounds" : "periods";
        page.propagationChart("Spread", caption, unit, nodes, tree.node(), tree.parent(), tree.at());
    }
}
