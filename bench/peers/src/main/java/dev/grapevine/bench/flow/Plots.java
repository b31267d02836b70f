package dev.grapevine.bench.flow;

import dev.grapevine.bench.harness.Numbers;
import java.awt.Color;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.ToDoubleFunction;
import java.util.function.ToIntFunction;
import org.knowm.xchart.ChartEncoder;
import org.knowm.xchart.XYChart;
import org.knowm.xchart.XYChartBuilder;
import org.knowm.xchart.XYSeries;
import org.knowm.xchart.style.AxesChartStyler;
import org.knowm.xchart.style.XYStyler;
import org.knowm.xchart.style.lines.SeriesLines;
import org.knowm.xchart.style.markers.SeriesMarkers;

/** Plots the median figures of the topics in the smallest cluster, on logarithmic axes. */
final class Plots {
    /** By {@link Library}. From Okabe and Ito, for readers who are color-blind. */
    private static final int[] COLORS = {0x0072B2, 0x56B4E9, 0x009E73, 0xD55E00, 0xE69F00, 0xCC79A7, 0x000000, 0x999999
    };

    private final Results results;
    private final int members;

    Plots(Results results) {
        this.results = results;
        members = results.scenarios().stream().mapToInt(Scenario::members).min().orElse(0);
    }

    void writeRateBySize(Path file) throws IOException {
        XYChart chart = chart("Throughput by message size", "message size, bytes", "messages/s");
        List<Scenario> floods = scenarios(scenario -> scenario.perSecond() == 0);
        for (Library library : results.libraries())
            add(chart, library.label(), library, floods, Scenario::sizeBytes, Figure.MESSAGES_PER_SECOND);
        write(chart, file);
    }

    void writeLatencyByRate(Path file) throws IOException {
        XYChart chart =
                chart("Latency by rate, " + Numbers.size(TopicWorkload.PACED_BYTES), "messages/s", "latency, µs");
        List<Scenario> paced = scenarios(scenario -> scenario.perSecond() > 0);
        for (Library library : results.libraries()) {
            if (library == Library.AWAITED) continue; // it differs only at full rate
            add(chart, library.label() + ": median", library, paced, Scenario::perSecond, Figure.MEDIAN_LATENCY_MICROS);
            add(chart, library.label() + ": p99", library, paced, Scenario::perSecond, Figure.P99_LATENCY_MICROS);
        }
        write(chart, file);
    }

    private List<Scenario> scenarios(Predicate<Scenario> filter) {
        return results.scenarios().stream()
                .filter(scenario -> scenario.members() == members && scenario.sizeBytes() > 0)
                .filter(filter)
                .toList();
    }

    private XYChart chart(String title, String x, String y) {
        XYChart chart = new XYChartBuilder()
                .width(860)
                .height(420)
                .title(title + ", " + members + " members")
                .xAxisTitle(x)
                .yAxisTitle(y)
                .build();
        XYStyler style = chart.getStyler();
        style.setXAxisLogarithmic(true).setYAxisLogarithmic(true);
        style.setXAxisLogarithmicDecadeOnly(true).setYAxisLogarithmicDecadeOnly(true);
        style.setXAxisDecimalPattern("#,###").setYAxisDecimalPattern("#,###");
        style.setYAxisLabelAlignment(AxesChartStyler.TextAlignment.Right);
        style.setLocale(Locale.ROOT);
        style.setChartBackgroundColor(Color.WHITE).setLegendBorderColor(Color.WHITE);
        return chart;
    }

    private void add(
            XYChart chart,
            String name,
            Library library,
            List<Scenario> scenarios,
            ToIntFunction<Scenario> x,
            Figure y) {
        Map<Integer, Double> points = new TreeMap<>();
        for (Scenario scenario : scenarios) {
            double value = results.median(library, scenario, y);
            if (value > 0) points.put(x.applyAsInt(scenario), value);
        }
        if (points.isEmpty()) return;
        XYSeries series = chart.addSeries(name, List.copyOf(points.keySet()), List.copyOf(points.values()));
        Color color = new Color(COLORS[library.ordinal()]);
        boolean isTail = y == Figure.P99_LATENCY_MICROS;
        series.setMarker(isTail ? SeriesMarkers.TRIANGLE_UP : SeriesMarkers.CIRCLE)
                .setMarkerColor(color);
        series.setLineStyle(isTail ? SeriesLines.DASH_DASH : SeriesLines.SOLID).setLineColor(color);
    }

    private static void write(XYChart chart, Path file) throws IOException {
        if (chart.getSeriesCollection().isEmpty()) return;
        // Whole decades, so that every point lies between two labels.
        chart.getStyler()
                .setXAxisMin(decadeBelow(chart, XYSeries::getXMin))
                .setXAxisMax(decadeAbove(chart, XYSeries::getXMax))
                .setYAxisMin(decadeBelow(chart, XYSeries::getYMin))
                .setYAxisMax(decadeAbove(chart, XYSeries::getYMax));
        Files.write(file, ChartEncoder.getBytes(chart, "png"));
    }

    private static double decadeBelow(XYChart chart, ToDoubleFunction<XYSeries> value) {
        double min =
                chart.getSeriesCollection().stream().mapToDouble(value).min().orElseThrow();
        return Math.pow(10, Math.floor(Math.log10(min)));
    }

    private static double decadeAbove(XYChart chart, ToDoubleFunction<XYSeries> value) {
        double max =
                chart.getSeriesCollection().stream().mapToDouble(value).max().orElseThrow();
        return Math.pow(10, Math.ceil(Math.log10(max)));
    }
}
