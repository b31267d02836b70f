package dev.grapevine.bench.flow;

import java.math.BigDecimal;
import java.math.MathContext;
import java.util.Locale;

/** Formats numbers for people. */
final class Numbers {
    private Numbers() {}

    static double round(double value, int significantDigits) {
        return BigDecimal.valueOf(value)
                .round(new MathContext(significantDigits))
                .doubleValue();
    }

    /** Returns at most three significant digits, or a dash for NaN. */
    static String format(double value) {
        if (!Double.isFinite(value)) return "–";
        if (value == 0) return "0";
        double rounded = round(value, 3);
        return String.format(
                Locale.ROOT,
                rounded >= 100 ? "%,.0f" : rounded >= 10 ? "%.1f" : rounded >= 0.1 ? "%.2f" : "%.3f",
                rounded);
    }

    static String size(long bytes) {
        return bytes % 1024 == 0 ? bytes / 1024 + " KiB" : bytes + " B";
    }
}
