package dev.grapevine.agent.health;

import dev.grapevine.Service.Health;
import dev.grapevine.agent.http.HttpException;
import dev.grapevine.internal.GoDuration;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Reads the optional fields of Consul's definitions, in which an absent value and a zero value mean the same. */
public final class Fields {
    private Fields() {}

    public static boolean isSet(@Nullable String text) {
        return text != null && !text.isEmpty();
    }

    /** Returns the first text that is set; empty if none is. */
    static String firstSet(@Nullable String... texts) {
        for (String text : texts) if (text != null && !text.isEmpty()) return text;
        return "";
    }

    /** Returns whether a JSON value holds nothing but what clients send for fields that the user did not set. */
    static boolean isZero(@Nullable Object value) {
        return switch (value) {
            case null -> true;
            case Map<?, ?> map -> map.values().stream().allMatch(Fields::isZero);
            case List<?> list -> list.isEmpty();
            case Number number -> number.doubleValue() == 0;
            default -> value.equals("") || value.equals(false);
        };
    }

    /**
     * Parses a duration in Go's syntax, or a number of nanoseconds; zero if it is not set.
     *
     * @throws HttpException 400 if it is neither
     */
    public static Duration duration(String field, @Nullable Object value) {
        if (value == null || value.equals("")) return Duration.ZERO;
        if (value instanceof Number nanos) return Duration.ofNanos(nanos.longValue());
        return parseDuration(field, value.toString());
    }

    /** @throws HttpException 400 if the value is not a duration in Go's syntax */
    public static Duration parseDuration(String field, String value) {
        try {
            return Duration.ofNanos(GoDuration.parse(value));
        } catch (IllegalArgumentException e) {
            throw new HttpException(400, field + " must be a duration such as 10s or 1m30s: '" + value + "'");
        }
    }

    /** @throws HttpException 400 if the text is set and names no status */
    public static Health health(@Nullable String text, Health defaultHealth) {
        if (text == null || text.isEmpty()) return defaultHealth;
        try {
            return Health.valueOf(text.toUpperCase(Locale.ROOT));
        } catch (IllegalArgumentException unknown) {
            throw new HttpException(400, "Status must be passing, warning or critical: '" + text + "'");
        }
    }

    /** @throws HttpException 400 if a field of Consul Enterprise has other than its default value */
    static void requireDefault(String field, @Nullable String value) {
        if (isSet(value) && !"default".equals(value))
            throw new HttpException(400, field + " '" + value + "' is not supported: there is only 'default'");
    }

    /** Returns the entries whose value is not null. */
    static <T> Map<String, T> withoutNulls(@Nullable Map<String, T> map) {
        Map<String, T> copy = new HashMap<>(map == null ? Map.of() : map);
        copy.values().removeIf(Objects::isNull);
        return copy;
    }

    /** @throws HttpException 400 if metadata breaks Consul's limits */
    static void validateMeta(String field, @Nullable Map<String, String> meta) {
        Map<String, String> entries = withoutNulls(meta);
        if (entries.size() > 64) throw new HttpException(400, field + " has more than 64 entries");
        entries.forEach((key, value) -> {
            if (!key.matches("[a-zA-Z0-9_-]{1,128}") || key.startsWith("consul-"))
                throw new HttpException(
                        400,
                        field + " key '" + key
                                + "' must be 1 to 128 letters, digits, '-' or '_', and not start with 'consul-'");
            if (value.getBytes(StandardCharsets.UTF_8).length > 512)
                throw new HttpException(400, field + " value of '" + key + "' exceeds 512 bytes");
        });
    }
}
