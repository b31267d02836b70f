package dev.grapevine.settings;

import dev.grapevine.Grapevine;
import dev.grapevine.internal.GoDuration;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * One row of the {@link SettingTable}.
 *
 * @param name in lower case with dashes, such as {@code probe-interval}
 * @param defaultValue null if the setting is off by default, or if its meaning says what applies then
 * @param range completes "it must be"; empty if the type or the meaning says it all
 * @param syntax throws {@link IllegalArgumentException} for a malformed value
 * @param meaning whole sentences that fit every front end, with literals in backticks
 */
public record Setting<T>(
        String name,
        Type type,
        @Nullable T defaultValue,
        String range,
        Predicate<T> isInRange,
        Consumer<T> syntax,
        String meaning) {
    /** How a front end reads a value, and the class that it must make of it. */
    public enum Type {
        FLAG, // Boolean
        CHOICE, // a constant of the default value's enum
        INTEGER, // Long
        SIZE, // Long, in bytes; it may be written with a unit
        NUMBER, // Double
        DURATION, // Duration
        TEXT, // String
        PATH, // Path
        LIST, // List<String>
        MAP // Map<String, String>
    }

    /** What the builder of a node is, besides a {@link Grapevine.Builder}. */
    public interface Target {
        /** @throws InvalidSettingException if the value is invalid */
        <T> Grapevine.Builder set(Setting<T> setting, T value);
    }

    static <T> Setting<T> of(String name, Type type, @Nullable T defaultValue, String meaning) {
        return new Setting<>(name, type, defaultValue, "", value -> true, value -> {}, meaning);
    }

    Setting<T> within(String text, Predicate<T> test) {
        return new Setting<>(name, type, defaultValue, text, test, syntax, meaning);
    }

    Setting<T> parsedBy(Consumer<T> parser) {
        return new Setting<>(name, type, defaultValue, range, isInRange, parser, meaning);
    }

    /**
     * Returns the value if it is valid.
     *
     * @throws InvalidSettingException if not
     */
    public T check(T value) {
        Objects.requireNonNull(value, () -> methodName() + " must not be null");
        if (!isInRange.test(value)) throw new InvalidSettingException(this, " must be " + range + ": " + format(value));
        try {
            syntax.accept(value);
            return value;
        } catch (InvalidSettingException named) {
            throw named;
        } catch (IllegalArgumentException e) {
            throw new InvalidSettingException(this, ": " + e.getMessage());
        }
    }

    /**
     * Sets a value that a front end has read.
     *
     * @param value of the class that the {@link Type} names
     * @throws InvalidSettingException if it is invalid
     */
    @SuppressWarnings("unchecked") // the caller has chosen the class by the type
    public void applyTo(Grapevine.Builder builder, Object value) {
        ((Target) builder).set(this, (T) value);
    }

    /** Returns the name in Java, such as {@code probeInterval}. */
    public String methodName() {
        return Pattern.compile("-(.)")
                .matcher(name)
                .replaceAll(dash -> dash.group(1).toUpperCase(Locale.ROOT));
    }

    /** Returns the constants of a {@link Type#CHOICE}; none for other types. */
    public List<Enum<?>> choices() {
        return defaultValue instanceof Enum<?> constant
                ? Arrays.asList(constant.getDeclaringClass().getEnumConstants())
                : List.of();
    }

    /** Returns the default as a configuration file has it, unless it is off or empty. */
    public Optional<String> defaultText() {
        return type == Type.FLAG || type == Type.LIST || type == Type.MAP
                ? Optional.empty()
                : Optional.ofNullable(defaultValue).map(Setting::format);
    }

    /** Returns the meaning, followed by the range and the default. */
    public String description() {
        String choices =
                choices().stream().map(each -> "`" + format(each) + "`").collect(Collectors.joining(", "));
        return meaning
                + (choices.isEmpty() ? "" : " It is one of " + choices + ".")
                + (range.isEmpty() ? "" : " It must be " + range + ".")
                + defaultText().map(text -> " The default is `" + text + "`.").orElse("");
    }

    /** Returns a value as a configuration file has it: {@code push-pull}, {@code 1m30s}. */
    public static String format(Object value) {
        return switch (value) {
            case Enum<?> constant -> constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
            case Duration duration
            when Math.abs(duration.toDays()) < 100_000 -> // its nanoseconds fit a long
                GoDuration.format(duration.toNanos()).replaceFirst("(?<=h)0m0s$|(?<=m)0s$", "");
            default -> value.toString();
        };
    }
}
