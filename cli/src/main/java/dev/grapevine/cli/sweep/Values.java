package dev.grapevine.cli.sweep;

import com.typesafe.config.ConfigList;
import com.typesafe.config.ConfigObject;
import com.typesafe.config.ConfigRenderOptions;
import com.typesafe.config.ConfigValue;
import com.typesafe.config.ConfigValueType;
import dev.grapevine.core.GoDuration;
import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.util.List;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The values that a sweep gives to one key: a list, or a range that is not written out before it is needed. */
record Values(String key, int count, IntFunction<String> at) {
    private static final Pattern NUMBER = Pattern.compile("(-?[0-9]+(?:\\.[0-9]+)?)\\s*(%?)");

    /** Whether this object is a range, and not a section with further keys. */
    static boolean isRange(ConfigObject object) {
        return object.containsKey("from") || object.containsKey("to");
    }

    static Values of(String key, ConfigValue value) {
        if (value instanceof ConfigList list) {
            if (list.isEmpty()) throw wrong(value, key + " has no values");
            List<String> texts = list.stream().map(Values::text).toList();
            if (texts.stream().map(Values::plain).distinct().count() < texts.size())
                throw wrong(value, key + " has a value twice");
            return new Values(key, texts.size(), texts::get);
        }
        if (value instanceof ConfigObject range) return range(key, range);
        return new Values(key, 1, index -> text(value));
    }

    private static Values range(String key, ConfigObject range) {
        Set<String> allowed = Set.of("from", "to", "step", "times");
        if (!allowed.containsAll(range.keySet()) || range.containsKey("step") && range.containsKey("times"))
            throw wrong(range, key + ": a range is { from, to, step } or { from, to, times }");
        Number from = number(key, range, "from");
        Number to = number(key, range, "to");
        boolean grows = range.containsKey("times");
        Number by = grows || range.containsKey("step")
                ? number(key, range, grows ? "times" : "step")
                : new Number(BigDecimal.ONE, to.unit);
        if (from.value.signum() != 0 && !from.unit.equals(to.unit)
                || !grows && !by.unit.equals(to.unit)
                || grows && !by.unit.isEmpty())
            throw wrong(range, key + ": the ends and the step of a range need the same kind of unit");
        if (from.value.compareTo(to.value) > 0) throw wrong(range, key + " is an empty range: from is above to");
        if (by.value.compareTo(grows ? BigDecimal.ONE : BigDecimal.ZERO) <= 0 || grows && from.value.signum() <= 0)
            throw wrong(
                    range,
                    key + " is a range without end: "
                            + (grows ? "times must be above 1, and from above 0" : "step must be above 0"));
        double count = grows
                ? Math.log(to.value.doubleValue() / from.value.doubleValue()) / Math.log(by.value.doubleValue())
                : to.value
                        .subtract(from.value)
                        .divide(by.value, MathContext.DECIMAL64)
                        .doubleValue();
        return new Values(key, (int) Math.min(Integer.MAX_VALUE, Math.floor(count + 1e-9) + 1), index -> {
            BigDecimal value = grows
                    ? from.value.multiply(by.value.pow(index, MathContext.DECIMAL64))
                    : from.value.add(by.value.multiply(BigDecimal.valueOf(index)));
            return new Number(value, to.unit).text();
        });
    }

    /** Times are nanoseconds. */
    private record Number(BigDecimal value, String unit) {
        String text() {
            BigDecimal shown = value;
            String suffix = unit;
            if (unit.equals("ns"))
                for (String larger : List.of("us", "ms", "s")) {
                    BigDecimal scaled = value.divide(BigDecimal.valueOf(GoDuration.parse("1" + larger)));
                    if (scaled.stripTrailingZeros().scale() > 0) break;
                    shown = scaled;
                    suffix = larger;
                }
            return shown.setScale(Math.min(9, Math.max(0, shown.scale())), RoundingMode.HALF_UP)
                            .stripTrailingZeros()
                            .toPlainString()
                    + suffix;
        }
    }

    private static Number number(String key, ConfigObject range, String part) {
        ConfigValue value = range.get(part);
        if (value == null) throw wrong(range, key + ": the range lacks " + part);
        Number number = number(String.valueOf(value.unwrapped()));
        if (number == null) throw wrong(value, key + ": " + value.unwrapped() + " is no number or time");
        return number;
    }

    /** The same text for the same value: 1s for 1000ms. */
    private static String plain(String text) {
        Number number = number(text);
        return number == null ? text : number.text();
    }

    private static @Nullable Number number(String text) {
        Matcher parts = NUMBER.matcher(text);
        if (parts.matches()) return new Number(new BigDecimal(parts.group(1)), parts.group(2));
        try {
            return new Number(BigDecimal.valueOf(GoDuration.parse(text)), "ns");
        } catch (IllegalArgumentException notADuration) {
            return null;
        }
    }

    /** A value as it can stand in a scenario; plain if it can. */
    static String text(ConfigValue value) {
        String plain = String.valueOf(value.unwrapped());
        boolean simple = value.valueType() != ConfigValueType.STRING || plain.matches("[\\w.%-]+");
        boolean leaf = !(value instanceof ConfigObject) && !(value instanceof ConfigList);
        return leaf && simple ? plain : value.render(ConfigRenderOptions.concise());
    }

    static SweepException wrong(ConfigValue value, String what) {
        return new SweepException(value.origin().description() + ": " + what);
    }
}
