package dev.grapevine.cli.sweep;

import com.typesafe.config.ConfigList;
import com.typesafe.config.ConfigObject;
import com.typesafe.config.ConfigRenderOptions;
import com.typesafe.config.ConfigValue;
import com.typesafe.config.ConfigValueType;
import dev.grapevine.internal.GoDuration;
import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.util.List;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The values that a sweep assigns to one key: a list, or a range that is evaluated lazily. */
record Axis(String key, int count, IntFunction<String> valueAt) {
    private static final Pattern NUMBER = Pattern.compile("(-?[0-9]+(?:\\.[0-9]+)?)\\s*(%?)");

    /** Returns whether the object is a range rather than a nested section. */
    static boolean isRange(ConfigObject object) {
        return object.containsKey("from") || object.containsKey("to");
    }

    static Axis of(String key, ConfigValue value) {
        if (value instanceof ConfigList list) {
            if (list.isEmpty()) throw invalid(value, key + " has no values");
            List<String> values = list.stream().map(Axis::render).toList();
            if (values.stream().map(Axis::normalize).distinct().count() < values.size())
                throw invalid(value, key + " has a duplicate value");
            return new Axis(key, values.size(), values::get);
        }
        if (value instanceof ConfigObject range) return range(key, range);
        return new Axis(key, 1, index -> render(value));
    }

    private static Axis range(String key, ConfigObject range) {
        Set<String> allowed = Set.of("from", "to", "step", "factor");
        if (!allowed.containsAll(range.keySet()) || range.containsKey("step") && range.containsKey("factor"))
            throw invalid(range, key + ": a range is { from, to, step } or { from, to, factor }");
        Quantity from = quantity(key, range, "from");
        Quantity to = quantity(key, range, "to");
        boolean geometric = range.containsKey("factor");
        Quantity increment = geometric || range.containsKey("step")
                ? quantity(key, range, geometric ? "factor" : "step")
                : new Quantity(BigDecimal.ONE, to.unit);
        if (from.value.signum() != 0 && !from.unit.equals(to.unit)
                || !geometric && !increment.unit.equals(to.unit)
                || geometric && !increment.unit.isEmpty())
            throw invalid(range, key + ": the ends and the step of a range need the same kind of unit");
        if (from.value.compareTo(to.value) > 0)
            throw invalid(range, key + " is an empty range: from is greater than to");
        if (increment.value.compareTo(geometric ? BigDecimal.ONE : BigDecimal.ZERO) <= 0
                || geometric && from.value.signum() <= 0)
            throw invalid(
                    range,
                    key + " is an endless range: "
                            + (geometric
                                    ? "factor must be greater than 1, and from positive"
                                    : "step must be positive"));
        double count = geometric
                ? Math.log(to.value.doubleValue() / from.value.doubleValue()) / Math.log(increment.value.doubleValue())
                : to.value
                        .subtract(from.value)
                        .divide(increment.value, MathContext.DECIMAL64)
                        .doubleValue();
        return new Axis(key, (int) Math.min(Integer.MAX_VALUE, Math.floor(count + 1e-9) + 1), index -> {
            BigDecimal value = geometric
                    ? from.value.multiply(increment.value.pow(index, MathContext.DECIMAL64))
                    : from.value.add(increment.value.multiply(BigDecimal.valueOf(index)));
            return new Quantity(value, to.unit).render();
        });
    }

    /** A number with a unit: none, {@code %}, or {@code ns} for all durations. */
    private record Quantity(BigDecimal value, String unit) {
        String render() {
            BigDecimal scaledValue = value;
            String suffix = unit;
            if (unit.equals("ns"))
                for (String larger : List.of("us", "ms", "s")) {
                    BigDecimal scaled = value.divide(BigDecimal.valueOf(GoDuration.parse("1" + larger)));
                    if (scaled.stripTrailingZeros().scale() > 0) break;
                    scaledValue = scaled;
                    suffix = larger;
                }
            return scaledValue
                            .setScale(Math.min(9, Math.max(0, scaledValue.scale())), RoundingMode.HALF_UP)
                            .stripTrailingZeros()
                            .toPlainString()
                    + suffix;
        }
    }

    private static Quantity quantity(String key, ConfigObject range, String field) {
        ConfigValue value = range.get(field);
        if (value == null) throw invalid(range, key + ": the range is missing " + field);
        Quantity quantity = quantity(String.valueOf(value.unwrapped()));
        if (quantity == null) throw invalid(value, key + ": " + value.unwrapped() + " is not a number or duration");
        return quantity;
    }

    /** Normalizes a value so that duplicates can be detected: {@code 1000ms} becomes {@code 1s}. */
    private static String normalize(String text) {
        Quantity quantity = quantity(text);
        return quantity == null ? text : quantity.render();
    }

    private static @Nullable Quantity quantity(String text) {
        Matcher parts = NUMBER.matcher(text);
        if (parts.matches()) return new Quantity(new BigDecimal(parts.group(1)), parts.group(2));
        try {
            return new Quantity(BigDecimal.valueOf(GoDuration.parse(text)), "ns");
        } catch (IllegalArgumentException notADuration) {
            return null;
        }
    }

    /** Renders a value as HOCON, unquoted where possible. */
    static String render(ConfigValue value) {
        String unquoted = String.valueOf(value.unwrapped());
        boolean simple = value.valueType() != ConfigValueType.STRING || unquoted.matches("[\\w.%-]+");
        boolean leaf = !(value instanceof ConfigObject) && !(value instanceof ConfigList);
        return leaf && simple ? unquoted : value.render(ConfigRenderOptions.concise());
    }

    static IllegalArgumentException invalid(ConfigValue value, String message) {
        return new IllegalArgumentException(value.origin().description() + ": " + message);
    }
}
