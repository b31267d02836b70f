package dev.grapevine.bench.results;

import java.math.BigDecimal;
import java.math.MathContext;
import java.util.Locale;
import java.util.stream.DoubleStream;

/** Summarizes and formats numbers for people. */
public final class Numbers {
    private Numbers() {}

    /** Returns NaN if there are no values. */
    public static double median(double[] values) {
        double[] sorted = DoubleStream.of(values).sorted().toArray();
        return sorted.length == 0 ? Double.NaN : (sorted[(sorted.length - 1) / 2] + sorted[sorted.length / 2]) / 2;
    }

    /** Returns the value that this share of the others does not exceed, or NaN if there are none. */
    public static double quantile(long[] sorted, double share) {
        return sorted.length == 0 ? Double.NaN : sorted[(int) (share * sorted.length)];
    }

    public static double round(double value, int significantDigits) {
        return BigDecimal.valueOf(value)
                .round(new MathContext(significantDigits))
                .doubleValue();
    }

    /** Returns at most three significant digits, or a dash for NaN. */
    public static String format(double value) {
        if (!Double.isFinite(value)) return "–";
        if (value == 0) return "0";
        double rounded = round(value, 3);
        return String.format(
                Locale.ROOT,
                rounded >= 100 ? "%,.0f" : rounded >= 10 ? "%.1f" : rounded >= 0.1 ? "%.2f" : "%.3f",
                rounded);
    }

    /** Like {@link #format}, without decimals from 10 on. */
    public static String brief(double value) {
        return value >= 10 && value < 100 ? String.format(Locale.ROOT, "%.0f", round(value, 3)) : format(value);
    }

    public static String size(long bytes) {
        return bytes % 1024 == 0 ? bytes / 1024 + " KiB" : bytes + " B";
    }
}
