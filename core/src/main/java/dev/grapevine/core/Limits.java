package dev.grapevine.core;

import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;

/**
 * The value of each {@link Limit} on one node.
 *
 * @param shrunk the values that replace the defaults, each from {@link Limit#smallest} to {@link Limit#defaultValue}
 */
public record Limits(Map<Limit, Integer> shrunk) {
    /** The limits of a real node. */
    public static final Limits DEFAULT = new Limits(Map.of());

    /** @throws IllegalArgumentException if a value is out of its range */
    public Limits {
        shrunk = Collections.unmodifiableSortedMap(new TreeMap<>(shrunk));
        shrunk.forEach((limit, value) -> {
            if (value < limit.smallest() || value > limit.defaultValue())
                throw new IllegalArgumentException(
                        limit + " must be in " + limit.smallest() + ".." + limit.defaultValue() + ": " + value);
        });
    }

    /** Returns the value of a limit. A hot path keeps it in a field. */
    public int get(Limit limit) {
        Integer value = shrunk.isEmpty() ? null : shrunk.get(limit);
        return value == null ? limit.defaultValue() : value;
    }

    /** Returns whether {@code count} is at least the limit, and if so counts a crossing. */
    public boolean isReached(Limit limit, long count) {
        return limit.crossedIf(count >= get(limit));
    }

    /** Returns whether {@code count} is above the limit, and if so counts a crossing. */
    public boolean isExceeded(Limit limit, long count) {
        return limit.crossedIf(count > get(limit));
    }
}
