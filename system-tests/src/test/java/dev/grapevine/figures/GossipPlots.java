package dev.grapevine.figures;

import dev.grapevine.sim.epidemic.Dissemination;
import dev.grapevine.sim.epidemic.Epidemic;
import dev.grapevine.sim.epidemic.Exchange;
import dev.grapevine.sim.epidemic.Experiment;
import dev.grapevine.sim.epidemic.LinkReliability;
import dev.grapevine.sim.epidemic.Summary;
import java.awt.Color;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Locale;
import java.util.function.DoubleUnaryOperator;
import java.util.stream.IntStream;
import org.knowm.xchart.ChartEncoder;
import org.knowm.xchart.XYChart;
import org.knowm.xchart.XYChartBuilder;
import org.knowm.xchart.XYSeries;
import org.knowm.xchart.style.lines.SeriesLines;
import org.knowm.xchart.style.markers.SeriesMarkers;

/** Plots runs of the epidemic engine for {@code docs/explanation/gossip.md}. Each point is a mean over the runs. */
final class GossipPlots {
    private static final int NODES = 10_000;
    private static final int RUNS = 30;
    private static final long SEED = 1;
    /** From Okabe and Ito, for readers who are color-blind. */
    private static final int[] COLORS = {0x0072B2, 0xD55E00, 0x009E73};

    private GossipPlots() {}

    static void write(Path directory) throws IOException {
        save(spread(), directory.resolve("gossip-spread.png"));
        save(size(), directory.resolve("gossip-size.png"));
        save(fanout(), directory.resolve("gossip-fanout.png"));
        save(loss(), directory.resolve("gossip-loss.png"));
        save(residue(), directory.resolve("gossip-residue.png"));
    }

    private static XYChart spread() {
        XYChart chart = chart("One update among 10,000 nodes, fanout 1", "round", "nodes that know, %");
        for (Exchange exchange : Exchange.values()) {
            double[] curve = antiEntropy(Epidemic.of(NODES, exchange, 1)).curve();
            double[] rounds = IntStream.range(0, curve.length).asDoubleStream().toArray();
            add(chart, exchange.label(), exchange.ordinal(), rounds, round -> 100 * curve[(int) round]);
        }
        return chart;
    }

    private static XYChart size() {
        XYChart chart = chart("Rounds by cluster size, fanout 1", "nodes", "rounds until all know");
        chart.getStyler().setXAxisLogarithmic(true).setXAxisLogarithmicDecadeOnly(true);
        double[] sizes = {1e1, 1e2, 1e3, 1e4, 1e5, 1e6};
        for (Exchange exchange : Exchange.values())
            add(chart, exchange.label(), exchange.ordinal(), sizes, n -> rounds(Epidemic.of((int) n, exchange, 1)));
        addTheory(chart, "log2 N + ln N", sizes, n -> Math.log(n) / Math.log(2) + Math.log(n));
        return chart;
    }

    private static XYChart fanout() {
        XYChart chart = chart("Rounds by fanout, 10,000 nodes", "fanout", "rounds until all know");
        double[] fanouts = {1, 2, 3, 4, 5, 6, 7, 8};
        for (Exchange exchange : Exchange.values())
            add(
                    chart,
                    exchange.label(),
                    exchange.ordinal(),
                    fanouts,
                    k -> rounds(Epidemic.of(NODES, exchange, (int) k)));
        return chart;
    }

    private static XYChart loss() {
        XYChart chart = chart("Rounds by loss, 10,000 nodes, fanout 1", "messages lost, %", "rounds until all know");
        double[] losses = {0, 10, 20, 30, 40, 50};
        for (Exchange exchange : Exchange.values()) {
            Epidemic epidemic = Epidemic.of(NODES, exchange, 1);
            add(
                    chart,
                    exchange.label(),
                    exchange.ordinal(),
                    losses,
                    percent -> rounds(epidemic.with(LinkReliability.withLoss(percent / 100))));
        }
        return chart;
    }

    private static XYChart residue() {
        XYChart chart = chart(
                "Forward once to K peers, 10,000 nodes", "K, the copies that each node sends", "nodes never reached");
        chart.getStyler().setYAxisMin(1.0).setYAxisLogarithmic(true).setYAxisLogarithmicDecadeOnly(true);
        double[] fanouts = {2, 3, 4, 5, 6, 7, 8};
        add(
                chart,
                "simulated",
                0,
                fanouts,
                k -> NODES
                        * run(Epidemic.of(NODES, Exchange.PUSH, (int) k), new Dissemination.InfectAndDie())
                                .residue()
                                .mean());
        addTheory(chart, "N exp(-K)", fanouts, k -> NODES * Math.exp(-k));
        return chart;
    }

    private static double rounds(Epidemic epidemic) {
        return antiEntropy(epidemic).rounds().mean();
    }

    private static Summary antiEntropy(Epidemic epidemic) {
        return run(epidemic, new Dissemination.AntiEntropy());
    }

    private static Summary run(Epidemic epidemic, Dissemination dissemination) {
        return new Experiment(epidemic, dissemination, RUNS, SEED, 1).run(Experiment.Progress.NONE);
    }

    private static XYChart chart(String title, String xTitle, String yTitle) {
        XYChart chart = new XYChartBuilder()
                .width(800)
                .height(340)
                .title(title)
                .xAxisTitle(xTitle)
                .yAxisTitle(yTitle)
                .build();
        chart.getStyler().setYAxisMin(0.0).setXAxisDecimalPattern("#,##0.#").setYAxisDecimalPattern("#,##0.#");
        chart.getStyler().setLocale(Locale.ROOT);
        chart.getStyler().setChartBackgroundColor(Color.WHITE).setLegendBorderColor(Color.WHITE);
        return chart;
    }

    private static void add(XYChart chart, String name, int colorIndex, double[] x, DoubleUnaryOperator y) {
        Color color = new Color(COLORS[colorIndex]);
        XYSeries series = chart.addSeries(name, x, Arrays.stream(x).map(y).toArray());
        series.setMarker(SeriesMarkers.CIRCLE).setMarkerColor(color);
        series.setLineStyle(SeriesLines.SOLID).setLineColor(color);
    }

    private static void addTheory(XYChart chart, String name, double[] x, DoubleUnaryOperator y) {
        XYSeries series = chart.addSeries(name, x, Arrays.stream(x).map(y).toArray());
        series.setMarker(SeriesMarkers.NONE);
        series.setLineStyle(SeriesLines.DASH_DASH).setLineColor(Color.GRAY);
    }

    private static void save(XYChart chart, Path file) throws IOException {
        Files.write(file, ChartEncoder.getBytes(chart, "png"));
    }
}
