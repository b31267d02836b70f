package dev.grapevine.cli.output;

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

/** Formats and reads numbers as people write them. */
public final class Numbers {
    private static final int DIGITS = 5;
    private static final Pattern SCALED = Pattern.compile("(\\d{1,9}(?:\\.\\d{1,9})?)([a-z]*)");

    private Numbers() {}

    /** Five digits of a fraction below 1,000, all whole digits of other numbers, a dash for an unknown value. */
    public static String text(@Nullable Object value) {
        return switch (value) {
            case null -> "–";
            case Double number when !Double.isFinite(number) -> "–";
            case Double number
            when number == Math.rint(number) && Math.abs(number) < 1e15 -> text((long) (double) number);
            case Double number when Math.abs(number) >= 1_000 -> text(Math.round(number));
            case Double number when Math.abs(number) < 1e-4 -> String.format(Locale.ROOT, "%.2e", number);
            case Double number ->
                new BigDecimal(number, new MathContext(DIGITS))
                        .stripTrailingZeros()
                        .toPlainString();
            case Integer whole -> String.format(Locale.ROOT, "%,d", whole);
            case Long whole -> String.format(Locale.ROOT, "%,d", whole);
            case Boolean yes -> yes ? "yes" : "no";
            default -> value.toString();
        };
    }

    /** {@code 1 run}, {@code 2,000 runs}. */
    public static String count(long count, String of) {
        return text(count) + " " + of + (count == 1 ? "" : "s");
    }

    /** A time, given in milliseconds. */
    public static String millis(double millis) {
        return String.format(Locale.ROOT, millis < 10 ? "%.1f ms" : "%,.0f ms", millis);
    }

    /** Rounds to three decimals, which is enough for times and ratios in a document. */
    public static double round(double value) {
        return Math.round(value * 1_000) / 1_000.0;
    }

    /** Reads a whole number: {@code 1000000}, {@code 1_000_000} or {@code 1e6}. */
    public static final class Whole implements ITypeConverter<Integer> {
        @Override
        public Integer convert(String text) {
            try {
                BigDecimal number = new BigDecimal(text.replace("_", ""));
                // Checked before the conversion, which would write all digits of 1e999999999.
                if (number.precision() - number.scale() <= DIGITS * 2) return number.intValueExact();
            } catch (ArithmeticException | NumberFormatException notWhole) {
                // The exception below reports it.
            }
            throw new TypeConversionException("'" + text + "' is not a whole number below 2 billion");
        }
    }

    /** Reads a share: {@code 0.2} or {@code 20%}. */
    public static final class Share implements ITypeConverter<Double> {
        @Override
        public Double convert(String text) {
            try {
                return text.endsWith("%")
                        ? Double.parseDouble(text.substring(0, text.length() - 1)) / 100
                        : Double.parseDouble(text);
            } catch (NumberFormatException wrong) {
                throw new TypeConversionException("'" + text + "' is not a number such as 0.2 or 20%");
            }
        }
    }

    /** Reads a time: {@code 100ms}, {@code 1s} or {@code 2m}. */
    public static final class Time implements ITypeConverter<Duration> {
        private static final Map<String, Long> UNITS =
                Map.of("ms", 1_000_000L, "s", 1_000_000_000L, "m", 60_000_000_000L);

        @Override
        public Duration convert(String text) {
            return Duration.ofNanos(scaled(text, UNITS, "a time such as 100ms or 1s"));
        }
    }

    /** Reads a number of bytes: {@code 128B}, {@code 10KB} or {@code 1MiB}. */
    public static final class Size implements ITypeConverter<Integer> {
        private static final Map<String, Long> UNITS =
                Map.of("", 1L, "b", 1L, "kb", 1_000L, "kib", 1L << 10, "mb", 1_000_000L, "mib", 1L << 20);

        @Override
        public Integer convert(String text) {
            return (int) Math.min(Integer.MAX_VALUE, scaled(text, UNITS, "a size such as 128B, 10KB or 1MB"));
        }
    }

    /** Reads bytes a second: {@code 2KB/s}. */
    public static final class Rate implements ITypeConverter<Integer> {
        @Override
        public Integer convert(String text) {
            return new Size().convert(text.replaceFirst("/s$", ""));
        }
    }

    /** Reads a moment of a run, in seconds: {@code 2.5} as the output has it, or a time such as {@code 2500ms}. */
    public static final class Seconds implements ITypeConverter<Double> {
        @Override
        public Double convert(String text) {
            try {
                return new BigDecimal(text).doubleValue();
            } catch (NumberFormatException withUnit) {
                return new Time().convert(text).toNanos() / 1e9;
            }
        }
    }

    private static long scaled(String text, Map<String, Long> units, String example) {
        Matcher parts = SCALED.matcher(text.toLowerCase(Locale.ROOT));
        Long unit = parts.matches() ? units.get(parts.group(2)) : null;
        if (unit == null) throw new TypeConversionException("'" + text + "' is not " + example);
        return Math.round(Double.parseDouble(parts.group(1)) * unit);
    }
}
