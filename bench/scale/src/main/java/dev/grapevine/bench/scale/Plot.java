package dev.grapevine.bench.scale;

import static dev.grapevine.bench.scale.Measurement.bySize;
import static dev.grapevine.bench.scale.Measurement.steadyBySize;

import dev.grapevine.bench.results.Chart;
import dev.grapevine.bench.scale.Measurement.Load;
import dev.grapevine.bench.scale.Measurement.Recovery;
import dev.grapevine.bench.scale.Measurement.Spread;
import dev.grapevine.bench.scale.Measurement.Steady;
import dev.grapevine.cli.output.Page.Line;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.DoubleUnaryOperator;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Figures against the cluster size, beside the theory. The theory gives a shape, which starts at the first figure. */
record Plot(String file, String title, String unit, double[] members, List<Line> lines) {
    static final String FEATURES = "features.png";

    /** Returns the plots that have a figure to show. */
    static List<Plot> all(List<Measurement> sizes) {
        List<Integer> members = sizes.stream().map(Measurement::members).toList();
        List<Measurement> fullViews = Measurement.fullViews(sizes);
        List<Measurement> partialViews =
                sizes.stream().filter(Measurement::partialView).toList();
        Plot load = empty("load.png", "Load per node", "bytes sent per second", members)
                .with("mean", steadyBySize(fullViews, Steady::load), Load::mean)
                .with("busiest node", steadyBySize(fullViews, Steady::load), Load::busiest)
                .with("mean, partial view", steadyBySize(partialViews, Steady::load), Load::mean)
                .with("busiest, partial view", steadyBySize(partialViews, Steady::load), Load::busiest)
                .withTheory("theory: constant", n -> 1);
        Plot spread = empty("spread.png", "Time until the last node knows", "seconds", members)
                .with("health change, median", steadyBySize(fullViews, Steady::health), Spread::medianSeconds)
                .with("health change, slowest", steadyBySize(fullViews, Steady::health), Spread::maxSeconds)
                .with("topic message, median", steadyBySize(sizes, Steady::topic), Spread::medianSeconds)
                .withTheory("theory: log N", Math::log);
        Plot convergence = empty("convergence.png", "Time to converge", "seconds", members)
                .with("a tenth restarts", bySize(sizes, Measurement::restart), Recovery::seconds)
                .with("a third returns", bySize(sizes, Measurement::partition), Recovery::seconds)
                .with("all start", bySize(sizes, Measurement::start), Recovery::seconds)
                .withTheory("theory: log N", Math::log);
        return List.of(load, spread, convergence).stream()
                .filter(plot -> !plot.lines.isEmpty())
                .toList();
    }

    /** Returns a plot for each feature. They share a file: see {@link Chart#writeGrid}. */
    static List<Plot> ofFeatures(List<FeatureLoad> results) {
        List<Plot> plots = new ArrayList<>();
        FeatureLoad.index(results).forEach((feature, sizes) -> {
            Plot plot = empty(FEATURES, feature.toString(), "bytes sent per second", sizes.keySet());
            plots.add(plot.with("mean", sizes, size -> size.load().mean())
                    .with("busiest node", sizes, size -> size.load().busiest()));
        });
        return plots;
    }

    private static Plot empty(String file, String title, String unit, Collection<Integer> sizes) {
        double[] members = sizes.stream().mapToDouble(size -> size).toArray();
        return new Plot(file, title, unit, members, new ArrayList<>());
    }

    private <T> Plot with(String name, Map<Integer, T> bySize, Function<T, @Nullable Double> figure) {
        double[] values = new double[members.length];
        for (int i = 0; i < values.length; i++) {
            T result = bySize.get((int) members[i]);
            Double value = result == null ? null : figure.apply(result);
            values[i] = value == null ? Double.NaN : value;
        }
        if (!Arrays.stream(values).allMatch(Double::isNaN)) lines.add(new Line(name, values, false));
        return this;
    }

    private Plot withTheory(String name, DoubleUnaryOperator shape) {
        if (lines.isEmpty()) return this;
        double[] measured = lines.getFirst().values();
        int first = 0;
        while (Double.isNaN(measured[first])) first++;
        double scale = measured[first] / shape.applyAsDouble(members[first]);
        double[] theory =
                Arrays.stream(members).map(n -> scale * shape.applyAsDouble(n)).toArray();
        lines.add(new Line(name, theory, true));
        return this;
    }

    Chart chart() {
        Chart chart = new Chart(title, "nodes", unit).withLinearY();
        for (int i = 0; i < lines.size(); i++) {
            Line line = lines.get(i);
            if (line.dashed()) chart.addTheory(line.name(), members, line.values());
            else chart.add(line.name(), i, false, members, line.values());
        }
        return chart;
    }
}
