package dev.grapevine.bench.sweep;

import dev.grapevine.bench.results.Numbers;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The results of a series, in ascending order of its parameter. */
record Curve(Series series, List<Point> points) {
    /** The factor by which a doubling may cut operations per second. */
    static final double MAX_DROP = 2.5;

    /** A drop is judged by the medians of this many samples on each side, since one pause can halve a short sample. */
    private static final int SAMPLES_AT_A_DROP = 3;

    /** Measures operations per second for a value of the parameter. */
    interface Sampler {
        double sample(int value) throws IOException;
    }

    /** The samples are operations per second. A point that has failed is not measured again. */
    record Point(int value, List<Double> samples, @Nullable String failure) {
        /** Returns the median, or NaN after a failure. */
        double perSecond() {
            return failure != null
                    ? Double.NaN
                    : Numbers.median(
                            samples.stream().mapToDouble(Double::doubleValue).toArray());
        }

        private Point sampled(int count, Sampler sampler) {
            List<Double> more = new ArrayList<>(samples);
            try {
                while (failure == null && more.size() < count) more.add(sampler.sample(value));
                return new Point(value, more, failure);
            } catch (IOException e) {
                return new Point(value, more, String.valueOf(e.getMessage()));
            }
        }
    }

    static Curve measure(Series series, Sampler sampler) {
        Curve curve = new Curve(series, new ArrayList<>());
        for (int value : series.parameter().steps()) {
            curve.points.add(new Point(value, List.of(), null).sampled(1, sampler));
            // More samples change a point, and so the doubling before it too.
            for (int i = curve.points.size() - 1; i > 0 && curve.dropAt(i) > MAX_DROP; i--)
                for (int side = i - 1; side <= i; side++)
                    curve.points.set(side, curve.points.get(side).sampled(SAMPLES_AT_A_DROP, sampler));
        }
        return curve;
    }

    private double dropAt(int index) {
        return points.get(index - 1).perSecond() / points.get(index).perSecond();
    }

    /** Describes each failed point, and each doubling that costs more than {@link #MAX_DROP}. */
    List<String> problems() {
        List<String> problems = new ArrayList<>();
        for (int i = 0; i < points.size(); i++) {
            Point point = points.get(i);
            if (point.failure != null) problems.add("%s %d: failed: %s".formatted(series, point.value, point.failure));
            if (i > 0 && dropAt(i) > MAX_DROP) {
                Point before = points.get(i - 1);
                problems.add("%s %d to %d: %s times slower, from %s to %s a second"
                        .formatted(
                                series,
                                before.value,
                                point.value,
                                Numbers.format(dropAt(i)),
                                Numbers.format(before.perSecond()),
                                Numbers.format(point.perSecond())));
            }
        }
        return problems;
    }
}
