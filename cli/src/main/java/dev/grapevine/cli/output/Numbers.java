package dev.grapevine.cli.output;

import dev.grapevine.internal.GoDuration;
import java.math.BigDecimal;
import java.math.MathContext;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Formats numbers for display, and parses numeric options. */
public final class Numbers {
    private static final int DIGITS = 5;
    private static final Pattern NUMBER_WITH_UNIT = Pattern.compile("(\\d{1,9}(?:\\.\\d{1,9})?)([a-z]*)");

    private Numbers() {}

    /** Formats a value: five significant digits below 1,000, rounded to an integer above, a dash if unknown. */
    public static String format(@Nullable Object value) {
        return switch (value) {
            case null -> "–";
            case Double number when !Double.isFinite(number) -> "–";
            case Double number
            when number == Math.rint(number) && Math.abs(number) < 1e15 -> format((long) (double) number);
            case Double number when Math.abs(number) >= 1_000 -> format(Math.round(number));
            case Double number when Math.abs(number) < 1e-4 -> String.format(Locale.ROOT, "%.2e", number);
            case Double number ->
                new BigDecimal(number, new MathContext(DIGITS))
                        .stripTrailingZeros()
                        .toPlainString();
            case Integer integer -> String.format(Locale.ROOT, "%,d", integer);
            case Long integer -> String.format(Locale.ROOT, "%,d", integer);
            case Boolean flag -> flag ? "yes" : "no";
            default -> value.toString();
        };
    }

    /** Formats a count with its noun: {@code 1 run}, {@code 2,000 runs}. */
    public static String count(long count, String noun) {
        return format(count) + " " + noun + (count == 1 ? "" : "s");
    }

    /** Formats a duration given in milliseconds. */
    public static String millis(double millis) {
        return String.format(Locale.ROOT, millis < 10 ? "%.1f ms" : "%,.0f ms", millis);
    }

    /** Rounds to three decimals, which is enough for times and ratios in JSON output. */
    public static double round(double value) {
        return Math.round(value * 1_000) / 1_000.0;
    }

    /** Parses an integer: {@code 1000000}, {@code 1_000_000} or {@code 1e6}. */
    public static final class IntegerConverter implements ITypeConverter<Integer> {
        @Override
        public Integer convert(String text) {
            try {
                BigDecimal number = new BigDecimal(text.replace("_", ""));
                // Checked first, since the conversion would expand every digit of 1e999999999.
                if (number.precision() - number.scale() <= DIGITS * 2) return number.intValueExact();
            } catch (ArithmeticException | NumberFormatException notInteger) {
                // reported below
            }
            throw new TypeConversionException("'" + text + "' is not an integer below 2 billion");
        }
    }

    /** Parses a fraction: {@code 0.2} or {@code 20%}. */
    public static final class FractionConverter implements ITypeConverter<Double> {
        @Override
        public Double convert(String text) {
            try {
                return text.endsWith("%")
                        ? Double.parseDouble(text.substring(0, text.length() - 1)) / 100
                        : Double.parseDouble(text);
            } catch (NumberFormatException e) {
                throw new TypeConversionException("'" + text + "' is not a number such as 0.2 or 20%");
            }
        }
    }

    /** Parses a non-negative duration: {@code 100ms}, {@code 1s} or {@code 1m30s}. */
    public static final class DurationConverter implements ITypeConverter<Duration> {
        @Override
        public Duration convert(String text) {
            try {
                long nanos = GoDuration.parse(text.toLowerCase(Locale.ROOT));
                if (nanos >= 0) return Duration.ofNanos(nanos);
            } catch (IllegalArgumentException malformed) {
                /* reported below */
            }
            throw new TypeConversionException("'" + text + "' is not a duration such as 100ms or 1s");
        }
    }

    /** Parses a size in bytes: {@code 128B}, {@code 10KB} or {@code 1MiB}. */
    public static final class SizeConverter implements ITypeConverter<Long> {
        private static final Map<String, Long> UNITS = Map.of(
                "",
                1L,
                "b",
                1L,
                "kb",
                1_000L,
                "kib",
                1L << 10,
                "mb",
                1_000_000L,
                "mib",
                1L << 20,
                "gb",
                1_000_000_000L,
                "gib",
                1L << 30);

        @Override
        public Long convert(String text) {
            Matcher parts = NUMBER_WITH_UNIT.matcher(text.toLowerCase(Locale.ROOT));
            Long unit = parts.matches() ? UNITS.get(parts.group(2)) : null;
            if (unit == null)
                throw new TypeConversionException("'" + text + "' is not a size such as 128B, 10KB or 1MB");
            return Math.round(Double.parseDouble(parts.group(1)) * unit);
        }
    }

    /** Parses a rate in bytes per second: {@code 2KB/s}. */
    public static final class RateConverter implements ITypeConverter<Integer> {
        @Override
        public Integer convert(String text) {
            long bytes = new SizeConverter().convert(text.replaceFirst("/s$", ""));
            return (int) Math.min(Integer.MAX_VALUE, bytes);
        }
    }

    /**
     * Parses a point in a run, in seconds: {@code 2.5} as printed in the output, or a duration such as {@code 2500ms}.
     */
    public static final class SecondsConverter implements ITypeConverter<Double> {
        @Override
        public Double convert(String text) {
            try {
                return new BigDecimal(text).doubleValue();
            } catch (NumberFormatException hasUnit) {
                return new DurationConverter().convert(text).toNanos() / 1e9;
            }
        }
    }
}
