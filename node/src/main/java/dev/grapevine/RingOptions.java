package dev.grapevine;

import dev.grapevine.ring.RingSettings;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/**
 * How a node takes part in a {@link Ring}. An immutable value.
 * <pre>{@code
 * Ring jobs = node.ring("jobs", RingOptions.exclusive(5).withTag("role", "worker"));
 * }</pre>
 */
public final class RingOptions {
    /** A ring that is not exclusive: it stays available on both sides of a partition, and each has its own owners. */
    public static final RingOptions DEFAULT = new RingOptions(RingSettings.DEFAULT);

    private final RingSettings settings;

    private RingOptions(RingSettings settings) {
        this.settings = settings;
    }

    /**
     * Returns the options of an exclusive ring: a key has an owner only while a quorum, a majority of the expected members,
     * renews its lease. The ring may have more members than expected; then {@code expectedMembers} of them vote, and at most
     * 25. Use the same number on every member. If the numbers differ, the highest applies.
     *
     * @param expectedMembers the normal size of the ring, not the majority of it; {@code 1..16383}
     * @throws IllegalArgumentException if it is outside that range
     */
    public static RingOptions exclusive(int expectedMembers) {
        if (expectedMembers < 1)
            throw new IllegalArgumentException("expectedMembers must be at least 1: " + expectedMembers);
        return new RingOptions(new RingSettings(expectedMembers, "", ""));
    }

    /**
     * Returns a copy with which the node takes part only while it has this tag, in place of any earlier one. Without the tag
     * it can still look up owners.
     *
     * @throws IllegalArgumentException if no member can have this tag
     */
    public RingOptions withTag(String key, String value) {
        Objects.requireNonNull(value, "tag value must not be null");
        RingRegistry.validateTags(Map.of(key, value));
        return new RingOptions(new RingSettings(settings.expected(), key, value));
    }

    /** Returns the normal size of an exclusive ring; empty if the ring is not exclusive. */
    public OptionalInt expectedMembers() {
        return settings.expected() == 0 ? OptionalInt.empty() : OptionalInt.of(settings.expected());
    }

    RingSettings settings() {
        return settings;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof RingOptions options && settings.equals(options.settings);
    }

    @Override
    public int hashCode() {
        return settings.hashCode();
    }

    /** Returns the expression that creates these options. */
    @Override
    public String toString() {
        return (settings.expected() == 0 ? "RingOptions.DEFAULT" : "RingOptions.exclusive(" + settings.expected() + ")")
                + (settings.tagKey().isEmpty()
                        ? ""
                        : ".withTag(\"" + settings.tagKey() + "\", \"" + settings.tagValue() + "\")");
    }
}
