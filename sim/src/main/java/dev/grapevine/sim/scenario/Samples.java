package dev.grapevine.sim.scenario;

import dev.grapevine.sim.internal.Quantile;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;

/** A list of measured values with exact quantiles. */
final class Samples {
    private long[] values = new long[64];
    private int size;
    private boolean sorted = true;

    void add(long value) {
        if (size == values.length) values = Arrays.copyOf(values, size * 2);
        values[size++] = value;
        sorted = false;
    }

    void addTo(Samples other) {
        for (int i = 0; i < size; i++) other.add(values[i]);
    }

    int size() {
        return size;
    }

    /** Returns the nearest-rank {@code q}-quantile, or 0 if there are no values. */
    long quantile(double q) {
        if (size == 0) return 0;
        if (!sorted) Arrays.sort(values, 0, size);
        sorted = true;
        return values[Quantile.index(size, q)];
    }

    /** Returns the values converted from nanoseconds to seconds, ascending. */
    double[] seconds() {
        double[] seconds = new double[size];
        for (int i = 0; i < size; i++) seconds[i] = values[i] / 1e9;
        Arrays.sort(seconds);
        return seconds;
    }

    double mean() {
        double sum = 0;
        for (int i = 0; i < size; i++) sum += values[i];
        return size == 0 ? 0 : sum / size;
    }

    /** Returns the count, and the median, p99, p99.9 and maximum converted from nanoseconds to seconds. */
    Map<String, Object> inSeconds() {
        Map<String, Object> map = new LinkedHashMap<>();
        map.put("count", size);
        map.put("median", quantile(0.5) / 1e9);
        map.put("p99", quantile(0.99) / 1e9);
        map.put("p999", quantile(0.999) / 1e9);
        map.put("max", quantile(1) / 1e9);
        return map;
    }

    /** Returns the mean, p99 and maximum. */
    Map<String, Object> asRate() {
        Map<String, Object> map = new LinkedHashMap<>();
        map.put("mean", Math.round(mean() * 10) / 10.0);
        map.put("p99", quantile(0.99));
        map.put("max", quantile(1));
        return map;
    }
}
