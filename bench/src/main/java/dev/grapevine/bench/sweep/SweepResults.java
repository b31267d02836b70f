package dev.grapevine.bench.sweep;

import dev.grapevine.bench.results.Chart;
import dev.grapevine.bench.results.Setup;
import java.io.IOException;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** A sweep, as it is stored in JSON. */
public record SweepResults(Setup setup, double maxDrop, List<String> problems, List<Curve> curves) {
    /** Returns the problems as Markdown, as the docs show them. */
    public String text() {
        return "Failed cases, and doublings that cut operations per second by more than %s times: %d.\n"
                        .formatted(maxDrop, problems.size())
                + problems.stream().map(problem -> "* " + problem + "\n").collect(Collectors.joining())
                + "\n" + setup.describe(1, List.of());
    }

    /** Writes a chart for each parameter. A failed point leaves a gap. */
    void writeCharts(Path directory) throws IOException {
        Map<Parameter, Chart> charts = new EnumMap<>(Parameter.class);
        for (Curve curve : curves)
            charts.computeIfAbsent(curve.series().parameter(), SweepResults::chart)
                    .add(
                            curve.series().label(),
                            curve.series().operation().ordinal(),
                            curve.series().hasDataDirectory(),
                            IntStream.range(0, curve.points().size())
                                    .asDoubleStream()
                                    .toArray(),
                            curve.points().stream()
                                    .mapToDouble(Curve.Point::perSecond)
                                    .toArray());
        for (Map.Entry<Parameter, Chart> chart : charts.entrySet())
            chart.getValue().write(directory.resolve("sweep-" + chart.getKey() + ".png"));
    }

    private static Chart chart(Parameter parameter) {
        int[] steps = parameter.steps();
        return new Chart("Throughput by " + parameter, parameter.label, "operations/s")
                .withDoublings(steps[0], steps.length);
    }
}
