package dev.grapevine.bench.results;

import java.awt.Color;
import java.awt.Graphics2D;
import java.awt.image.BufferedImage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.ToDoubleFunction;
import java.util.stream.DoubleStream;
import javax.imageio.ImageIO;
import org.knowm.xchart.AnnotationLine;
import org.knowm.xchart.ChartEncoder;
import org.knowm.xchart.HorizontalBarChart;
import org.knowm.xchart.HorizontalBarChartBuilder;
import org.knowm.xchart.XYChart;
import org.knowm.xchart.XYChartBuilder;
import org.knowm.xchart.XYSeries;
import org.knowm.xchart.style.AxesChartStyler;
import org.knowm.xchart.style.HorizontalBarStyler;
import org.knowm.xchart.style.Styler.LegendLayout;
import org.knowm.xchart.style.Styler.LegendPosition;
import org.knowm.xchart.style.XYStyler;
import org.knowm.xchart.style.lines.SeriesLines;
import org.knowm.xchart.style.markers.SeriesMarkers;

/** Lines on axes that are logarithmic by default and then span whole decades, so that every point lies between two labels. */
public final class Chart {
    /** From Okabe and Ito, for readers who are color-blind. */
    private static final int[] COLORS = {0x0072B2, 0x56B4E9, 0x009E73, 0xD55E00, 0xE69F00, 0xCC79A7, 0x000000, 0x999999
    };

    private static final int GRID_COLUMNS = 3;
    private static final int PANEL_WIDTH = 380;
    private static final int PANEL_HEIGHT = 280;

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

    /** Makes y linear, from 0. */
    public Chart withLinearY() {
        style.setYAxisLogarithmic(false).setYAxisMin(0.0).setYAxisDecimalPattern("#,##0.###");
        return this;
    }

    /** Adds a line, with a gap for each y that is not known, or that a logarithmic axis cannot show. */
    public void add(String name, int colorIndex, boolean isDashed, double[] xs, double[] ys) {
        double[] shown = DoubleStream.of(ys)
                .map(y -> y > 0 || !style.isYAxisLogarithmic() ? y : Double.NaN)
                .toArray();
        if (DoubleStream.of(shown).noneMatch(Double::isFinite)) return;
        XYSeries line = chart.addSeries(name, xs, shown);
        Color color = new Color(COLORS[colorIndex % COLORS.length]);
        line.setMarker(isDashed ? SeriesMarkers.TRIANGLE_UP : SeriesMarkers.CIRCLE)
                .setMarkerColor(color);
        line.setLineStyle(isDashed ? SeriesLines.DASH_DASH : SeriesLines.SOLID).setLineColor(color);
    }

    /** Adds a gray line without markers, for values that were not measured. */
    public void addTheory(String name, double[] xs, double[] ys) {
        chart.addSeries(name, xs, ys)
                .setMarker(SeriesMarkers.NONE)
                .setLineStyle(SeriesLines.DASH_DASH)
                .setLineColor(Color.GRAY);
    }

    /** Writes a PNG file, unless there is nothing to show. */
    public void write(Path file) throws IOException {
        if (!chart.getSeriesCollection().isEmpty()) Files.write(file, ChartEncoder.getBytes(fitted(), "png"));
    }

    /** Writes charts side by side into one PNG file. Each must have a line. */
    public static void writeGrid(List<Chart> charts, Path file) throws IOException {
        int columns = Math.min(GRID_COLUMNS, charts.size());
        BufferedImage image = new BufferedImage(
                columns * PANEL_WIDTH,
                Math.ceilDiv(charts.size(), columns) * PANEL_HEIGHT,
                BufferedImage.TYPE_INT_ARGB);
        for (int i = 0; i < charts.size(); i++) {
            XYChart chart = charts.get(i).fitted();
            chart.getStyler().setLegendPosition(LegendPosition.OutsideS).setLegendLayout(LegendLayout.Horizontal);
            Graphics2D panel = image.createGraphics();
            panel.translate(i % columns * PANEL_WIDTH, i / columns * PANEL_HEIGHT);
            chart.paint(panel, PANEL_WIDTH, PANEL_HEIGHT);
            panel.dispose();
        }
        ImageIO.write(image, "png", file.toFile());
    }

    /** Writes a small PNG file of horizontal bars, with a line at 1. Each series has a value for each name, from the top down. */
    public static void writeRatios(String axis, List<String> names, Map<String, List<Double>> series, Path file)
            throws IOException {
        HorizontalBarChart bars = new HorizontalBarChartBuilder()
                .width(680)
                .height(320)
                .xAxisTitle(axis)
                .build();
        HorizontalBarStyler style = bars.getStyler();
        style.setXAxisDecimalPattern("0.0×").setPlotGridHorizontalLinesVisible(false);
        style.setXAxisTickMarkSpacingHint(30); // the names follow this hint too, and a larger one leaves some out
        style.setYAxisLabelAlignment(AxesChartStyler.TextAlignment.Right).setLocale(Locale.ROOT);
        style.setChartBackgroundColor(Color.WHITE)
                .setLegendBorderColor(Color.WHITE)
                .setLegendPosition(LegendPosition.InsideNE);
        style.setSeriesColors(new Color[] {new Color(COLORS[0]), new Color(COLORS[1])});
        series.forEach((name, values) -> bars.addSeries(name, values, names));
        bars.addAnnotation(new AnnotationLine(1, true, false));
        Files.write(file, ChartEncoder.getBytes(bars, "png"));
    }

    private XYChart fitted() {
        if (style.isXAxisLogarithmic()) {
            double first = decadeBelow(XYSeries::getXMin);
            style.setXAxisMin(first).setXAxisMax(Math.max(10 * first, decadeAbove(XYSeries::getXMax)));
        }
        if (style.isYAxisLogarithmic())
            style.setYAxisMin(decadeBelow(XYSeries::getYMin)).setYAxisMax(decadeAbove(XYSeries::getYMax));
        return chart;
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
