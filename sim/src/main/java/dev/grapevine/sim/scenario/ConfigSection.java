package dev.grapevine.sim.scenario;

import com.typesafe.config.ConfigObject;
import com.typesafe.config.ConfigOrigin;
import com.typesafe.config.ConfigValue;
import com.typesafe.config.ConfigValueType;
import dev.grapevine.internal.GoDuration;
import dev.grapevine.sim.internal.Rng;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.ToDoubleFunction;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Typed access to one object of a scenario file. A number or duration may be a range {@code [min, max]}, which is
 * sampled from the seed. Unknown keys are errors, to catch typos.
 */
final class ConfigSection {

    private final ConfigObject object;
    private final String path;
    private final long seed;
    private final Set<String> knownKeys = new TreeSet<>();

    ConfigSection(ConfigObject object, String path, long seed) {
        this.object = object;
        this.path = path;
        this.seed = seed;
    }

    boolean has(String key) {
        return value(key) != null;
    }

    String text(String key, String defaultValue) {
        ConfigValue value = value(key);
        if (value == null) return defaultValue;
        if (value.valueType() != ConfigValueType.STRING) throw errorAt(value, name(key) + " must be a string");
        return String.valueOf(value.unwrapped());
    }

    /** Returns a string that must be one of {@code choices}. */
    String choice(String key, List<String> choices, String defaultValue) {
        String text = text(key, defaultValue);
        if (!choices.contains(text))
            throw errorAt(
                    object.get(key),
                    name(key) + " must be one of " + String.join(", ", choices) + ": \"" + text + "\"");
        return text;
    }

    boolean flag(String key) {
        ConfigValue value = value(key);
        if (value == null) return false;
        if (String.valueOf(value.unwrapped()).equals("true")) return true;
        if (String.valueOf(value.unwrapped()).equals("false")) return false;
        throw errorAt(value, name(key) + " must be true or false");
    }

    double number(String key, double defaultValue, double min, double max) {
        ConfigValue value = value(key);
        return value == null ? defaultValue : sample(key, value, min, max, ConfigSection::parseNumber, "");
    }

    int integer(String key, int defaultValue, int min, int max) {
        return (int) Math.round(number(key, defaultValue, min, max));
    }

    long nanos(String key, long defaultValue) {
        ConfigValue value = value(key);
        return value == null
                ? defaultValue
                : (long)
                        sample(key, value, 0, 1e18, ConfigSection::nanos, ", expected a duration such as 250ms or 10s");
    }

    /** Returns a host count, given as a number or as a percentage such as {@code "1%"} (at least one host). */
    int hosts(String key, int defaultValue, int nodes) {
        ConfigValue value = value(key);
        if (value == null) return defaultValue;
        double count = sample(
                key,
                value,
                0,
                Math.max(nodes, 100),
                text -> hosts(text, nodes),
                ", expected a count or a percentage such as 1%");
        if (count > nodes)
            throw errorAt(value, name(key) + " must not exceed the " + nodes + " nodes: " + (long) count);
        return (int) Math.round(count);
    }

    /** Returns true with the probability under {@code key}, sampled from the seed. The default probability is 1. */
    boolean sampleChance(String key) {
        double chance = number(key, 1, 0, 1);
        return chance >= 1 || generator(key).nextDouble() < chance;
    }

    /** Returns a square matrix of durations, row by row. */
    long[][] matrix(String key) {
        ConfigValue value = value(key);
        if (value == null || !(value.unwrapped() instanceof List<?> rows) || rows.isEmpty())
            throw errorAt(
                    value == null ? object : value,
                    name(key) + " must be rows of durations, [[0ms, 20ms], [20ms, 0ms]]");
        long[][] matrix = new long[rows.size()][];
        for (int i = 0; i < matrix.length; i++) {
            if (!(rows.get(i) instanceof List<?> row) || row.size() != matrix.length)
                throw errorAt(value, name(key) + " must be square: " + matrix.length + " rows of equal length");
            matrix[i] = new long[matrix.length];
            for (int j = 0; j < matrix.length; j++) {
                double nanos = nanos(String.valueOf(row.get(j)));
                if (!(nanos >= 0 && nanos <= 1e18))
                    throw errorAt(value, name(key) + " has an invalid duration: " + row.get(j));
                matrix[i][j] = (long) nanos;
            }
        }
        return matrix;
    }

    ConfigSection section(String key) {
        ConfigValue value = value(key);
        if (value == null)
            return new ConfigSection(com.typesafe.config.ConfigFactory.empty().root(), name(key), seed);
        if (!(value instanceof ConfigObject child)) throw errorAt(value, name(key) + " must be a section, { ... }");
        return new ConfigSection(child, name(key), seed);
    }

    List<ConfigSection> sections(String key) {
        ConfigValue value = value(key);
        List<ConfigSection> sections = new ArrayList<>();
        if (value == null) return sections;
        if (!(value instanceof com.typesafe.config.ConfigList list))
            throw errorAt(value, name(key) + " must be a list, [ ... ]");
        for (ConfigValue entry : list) {
            String child = name(key) + "[" + sections.size() + "]";
            if (!(entry instanceof ConfigObject element)) throw errorAt(entry, child + " must be a section, { ... }");
            sections.add(new ConfigSection(element, child, seed));
        }
        return sections;
    }

    /** Rejects unknown keys. Call after all keys have been read. */
    void rejectUnknownKeys() {
        for (String key : new TreeSet<>(object.keySet()))
            if (!knownKeys.contains(key))
                throw errorAt(
                        object.get(key), "unknown key " + name(key) + "; known keys: " + String.join(", ", knownKeys));
    }

    ScenarioException error(String message) {
        return errorAt(object, (path.isEmpty() ? "" : path + ": ") + message);
    }

    static ScenarioException errorAt(@Nullable ConfigValue value, String message) {
        if (value == null) return new ScenarioException(message);
        ConfigOrigin origin = value.origin();
        String file = origin.filename() != null
                ? origin.filename()
                : origin.description().replaceFirst(": \\d+$", "");
        return new ScenarioException(
                file + (origin.lineNumber() > 0 ? ":" + origin.lineNumber() : "") + ": " + message);
    }

    /** Reads a number or draws one from a range. The parser returns NaN for malformed text. */
    private double sample(
            String key, ConfigValue value, double min, double max, ToDoubleFunction<String> parser, String hint) {
        List<?> bounds = value.unwrapped() instanceof List<?> list ? list : List.of(value.unwrapped());
        double[] numbers = new double[bounds.size()];
        for (int i = 0; i < numbers.length; i++) {
            numbers[i] = parser.applyAsDouble(String.valueOf(bounds.get(i)));
            if (Double.isNaN(numbers[i]))
                throw errorAt(value, name(key) + " has an invalid value: " + bounds.get(i) + hint);
            if (!(numbers[i] >= min && numbers[i] <= max))
                throw errorAt(
                        value,
                        name(key) + " must be between " + text(min) + " and " + text(max) + ": " + bounds.get(i));
        }
        if (numbers.length == 1) return numbers[0];
        if (numbers.length != 2 || numbers[0] > numbers[1])
            throw errorAt(value, name(key) + " must be a range [min, max]: " + value.unwrapped());
        return numbers[0] + (numbers[1] - numbers[0]) * generator(key).nextDouble();
    }

    /**
     * Returns a generator that depends only on the seed and the key, so that overriding one value does not change the
     * others.
     */
    private RandomGenerator generator(String key) {
        return Rng.generator(seed * 0x9E37_79B9_7F4A_7C15L + SeedSalts.of(name(key)));
    }

    private @Nullable ConfigValue value(String key) {
        knownKeys.add(key);
        ConfigValue value = object.get(key);
        return value == null || value.valueType() == ConfigValueType.NULL ? null : value;
    }

    private String name(String key) {
        return path.isEmpty() ? key : path + "." + key;
    }

    private static String text(double number) {
        return number == (long) number ? Long.toString((long) number) : Double.toString(number);
    }

    private static double parseNumber(String text) {
        try {
            return text.endsWith("%")
                    ? Double.parseDouble(text.substring(0, text.length() - 1)) / 100
                    : Double.parseDouble(text);
        } catch (NumberFormatException notANumber) {
            return Double.NaN;
        }
    }

    private static double hosts(String text, int nodes) {
        double number = parseNumber(text);
        return text.endsWith("%") ? Math.max(1, Math.round(number * nodes)) : number;
    }

    private static double nanos(String text) {
        try {
            return (double) GoDuration.parse(text.replace(" ", ""));
        } catch (IllegalArgumentException notADuration) {
            return Double.NaN;
        }
    }
}
