package dev.grapevine.bench.sweep;

import java.awt.Color;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import org.knowm.xchart.ChartEncoder;
import org.knowm.xchart.XYChart;
import org.knowm.xchart.XYChartBuilder;
import org.knowm.xchart.XYSeries;
import org.knowm.xchart.style.AxesChartStyler;
import org.knowm.xchart.style.XYStyler;
import org.knowm.xchart.style.lines.SeriesLines;
import org.knowm.xchart.style.markers.SeriesMarkers;

/** Plots the curves of one parameter on logarithmic axes. A failed point leaves a gap. */
final class Plot {
    /** By {@link Operation}. From Okabe and Ito, for readers who are color-blind. */
    private static final int[] COLORS = {0x0072B2, 0xD55E00, 0x009E73, 0xCC79A7, 0x000000};

    private Plot() {}

    static void write(Parameter parameter, List<Curve> curves, Path file) throws IOException {
        XYChart chart = new XYChartBuilder()
                .width(960)
                .height(420)
                .title("Throughput by " + parameter)
                .xAxisTitle(parameter.label)
                .yAxisTitle("operations/s")
                .build();
        curves.forEach(curve -> add(chart, curve));
        double[] rates = curves.stream()
                .flatMap(curve -> curve.points().stream())
                .mapToDouble(Curve.Point::perSecond)
                .filter(Double::isFinite)
                .toArray();
        int[] steps = parameter.steps();
        XYStyler style = chart.getStyler();
        // XChart's logarithmic axes have the base 10, so x is the number of doublings.
        style.setXAxisMin(0.0).setXAxisMax(steps.length - 1.0);
        style.setXAxisTickLabelsFormattingFunction(
                x -> x == Math.rint(x) ? label(Math.scalb((double) steps[0], x.intValue())) : " ");
        style.setXAxisTickMarkSpacingHint(Math.max(70, 600 / steps.length));
        style.setYAxisLogarithmic(true).setYAxisLogarithmicDecadeOnly(true).setYAxisDecimalPattern("#,###.#");
        style.setYAxisMin(
                Math.pow(10, Math.floor(Math.log10(DoubleStream.of(rates).min().orElse(1)))));
        style.setYAxisMax(
                Math.pow(10, Math.ceil(Math.log10(DoubleStream.of(rates).max().orElse(10)))));
        style.setYAxisLabelAlignment(AxesChartStyler.TextAlignment.Right);
        style.setLocale(Locale.ROOT);
        style.setChartBackgroundColor(Color.WHITE).setLegendBorderColor(Color.WHITE);
        Files.write(file, ChartEncoder.getBytes(chart, "png"));
    }

    private static String label(double value) {
        return String.format(Locale.ROOT, "%,.0f", value);
    }

    private static void add(XYChart chart, Curve curve) {
        double[] rates =
                curve.points().stream().mapToDouble(Curve.Point::perSecond).toArray();
        double[] doublings = IntStream.range(0, rates.length).asDoubleStream().toArray();
        XYSeries line = chart.addSeries(curve.series().label(), doublings, rates);
        Color color = new Color(COLORS[curve.series().operation().ordinal()]);
        boolean isDashed = curve.series().hasDataDirectory();
        line.setMarker(isDashed ? SeriesMarkers.TRIANGLE_UP : SeriesMarkers.CIRCLE)
                .setMarkerColor(color);
        line.setLineStyle(isDashed ? SeriesLines.DASH_DASH : SeriesLines.SOLID).setLineColor(color);
    }
}
