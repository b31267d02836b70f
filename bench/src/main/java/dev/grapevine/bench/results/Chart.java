package dev.grapevine.bench.results;

import java.awt.Color;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.function.ToDoubleFunction;
import java.util.stream.DoubleStream;
import org.knowm.xchart.ChartEncoder;
import org.knowm.xchart.XYChart;
import org.knowm.xchart.XYChartBuilder;
import org.knowm.xchart.XYSeries;
import org.knowm.xchart.style.AxesChartStyler;
import org.knowm.xchart.style.XYStyler;
import org.knowm.xchart.style.lines.SeriesLines;
import org.knowm.xchart.style.markers.SeriesMarkers;

/** Lines on logarithmic axes that span whole decades, so that every point lies between two labels. */
public final class Chart {
    /** From Okabe and Ito, for readers who are color-blind. */
    private static final int[] COLORS = {0x0072B2, 0x56B4E9, 0x009E73, 0xD55E00, 0xE69F00, 0xCC79A7, 0x000000, 0x999999
    };

    private final XYChart chart;
    private final XYStyler style;

    public Chart(String title, String x, String y) {
        chart = new XYChartBuilder()
                .width(960)
                .height(420)
                .title(title)
                .xAxisTitle(x)
                .yAxisTitle(y)
                .build();
        style = chart.getStyler();
        style.setXAxisLogarithmic(true).setXAxisLogarithmicDecadeOnly(true).setXAxisDecimalPattern("#,###");
        style.setYAxisLogarithmic(true).setYAxisLogarithmicDecadeOnly(true).setYAxisDecimalPattern("#,###.#");
        style.setYAxisLabelAlignment(AxesChartStyler.TextAlignment.Right);
        style.setLocale(Locale.ROOT);
        style.setChartBackgroundColor(Color.WHITE).setLegendBorderColor(Color.WHITE);
    }

    /** Makes x the number of doublings of {@code first}. XChart's logarithmic axes always have the base 10. */
    public Chart withDoublings(int first, int count) {
        style.setXAxisLogarithmic(false).setXAxisMin(0.0).setXAxisMax(count - 1.0);
        style.setXAxisTickLabelsFormattingFunction(x -> x == Math.rint(x)
                ? String.format(Locale.ROOT, "%,.0f", Math.scalb((double) first, x.intValue()))
                : " ");
        style.setXAxisTickMarkSpacingHint(Math.max(70, 600 / count));
        return this;
    }

    /** Adds a line, with a gap for each y that is not positive or not known. */
    public void add(String name, int colorIndex, boolean isDashed, double[] xs, double[] ys) {
        double[] shown = DoubleStream.of(ys).map(y -> y > 0 ? y : Double.NaN).toArray();
        if (DoubleStream.of(shown).noneMatch(Double::isFinite)) return;
        XYSeries line = chart.addSeries(name, xs, shown);
        Color color = new Color(COLORS[colorIndex % COLORS.length]);
        line.setMarker(isDashed ? SeriesMarkers.TRIANGLE_UP : SeriesMarkers.CIRCLE)
                .setMarkerColor(color);
        line.setLineStyle(isDashed ? SeriesLines.DASH_DASH : SeriesLines.SOLID).setLineColor(color);
    }

    /** Writes a PNG file, unless there is nothing to show. */
    public void write(Path file) throws IOException {
        if (chart.getSeriesCollection().isEmpty()) return;
        if (style.isXAxisLogarithmic())
            style.setXAxisMin(decadeBelow(XYSeries::getXMin)).setXAxisMax(decadeAbove(XYSeries::getXMax));
        style.setYAxisMin(decadeBelow(XYSeries::getYMin)).setYAxisMax(decadeAbove(XYSeries::getYMax));
        Files.write(file, ChartEncoder.getBytes(chart, "png"));
    }

    private double decadeBelow(ToDoubleFunction<XYSeries> value) {
        double min =
                chart.getSeriesCollection().stream().mapToDouble(value).min().orElseThrow();
        return Math.pow(10, Math.floor(Math.log10(min)));
    }

    private double decadeAbove(ToDoubleFunction<XYSeries> value) {
        double max =
                chart.getSeriesCollection().stream().mapToDouble(value).max().orElseThrow();
        return Math.pow(10, Math.ceil(Math.log10(max)));
    }
}
