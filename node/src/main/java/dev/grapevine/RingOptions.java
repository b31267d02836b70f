package dev.grapevine;

import dev.grapevine.ring.LeaseTime;
import dev.grapevine.ring.RingSettings;
import dev.grapevine.stack.Arguments;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * How a node takes part in a {@link Ring}. An immutable value.
 * <pre>{@code
 * Ring jobs = node.ring("jobs", RingOptions.exclusive(5).withTag("role", "worker"));
 * }</pre>
 */
public final class RingOptions {
    /** A ring that is not exclusive: it stays available on both sides of a partition, and each has its own owners. */
    public static final RingOptions DEFAULT = new RingOptions(RingSettings.DEFAULT, false);

    private final RingSettings settings;
    private final boolean hasSize;

    private RingOptions(RingSettings settings, boolean hasSize) {
        this.settings = settings;
        this.hasSize = hasSize;
    }

    /**
     * Returns the options of an exclusive ring of any size, for a node with an {@link Grapevine.Builder#arbiter arbiter}.
     * A key has an owner only while the ring renews its lease. For a rollout that adds the arbiter to a running ring, keep
     * {@link #exclusive(int)}.
     */
    public static RingOptions exclusive() {
        return new RingOptions(RingSettings.of(1), false);
    }

    /**
     * Returns the options of an exclusive ring: a key has an owner only while a quorum, a majority of the expected members,
     * renews its lease. The ring may have more members than expected; then {@code expectedMembers} of them vote, and at most
     * 25. Use the same number on every member. If the numbers differ, the highest applies. Once the ring has run with an
     * {@link Grapevine.Builder#arbiter arbiter}, the number does not matter.
     *
     * @param expectedMembers the normal size of the ring, not the majority of it; {@code 1..16383}
     * @throws IllegalArgumentException if it is outside that range
     */
    public static RingOptions exclusive(int expectedMembers) {
        if (expectedMembers < 1)
            throw new IllegalArgumentException("expectedMembers must be at least 1: " + expectedMembers);
        return new RingOptions(RingSettings.of(expectedMembers), true);
    }

    /**
     * Returns a copy with which the node takes part only while it has this tag, in place of any earlier one. Without the tag
     * it can still look up owners.
     *
     * @throws IllegalArgumentException if no member can have this tag
     */
    public RingOptions withTag(String key, String value) {
        Objects.requireNonNull(value, "tag value must not be null");
        Arguments.tags(Map.of(key, value));
        return new RingOptions(settings.withTag(key, value), hasSize);
    }

    /**
     * Returns a copy with another lease time; the default is 4 s. The node keeps its keys through a pause of up to half
     * of it, and after a crash they have no owner for 1.1 times as long. Members may differ in it.
     *
     * @param time from a second to five minutes
     * @throws IllegalArgumentException if it is outside that range, or the ring is not exclusive
     */
    public RingOptions withLeaseTime(Duration time) {
        requireExclusive("a lease time");
        long millis = TimeUnit.MILLISECONDS.convert(time);
        if (millis < LeaseTime.MIN_MILLIS || millis > LeaseTime.MAX_MILLIS)
            throw new IllegalArgumentException("the lease time must be from 1 s to 5 min: " + time);
        return new RingOptions(settings.withLeaseTime(new LeaseTime((int) millis)), hasSize);
    }

    /**
     * Returns a copy with another grace period; the default is 54 s. For that long, two or more connected members keep their
     * keys while the {@link Arbiter} is down. After all members have crashed, new ones wait 1.1 times as long, which allows
     * for clock drift. It is never less than the lease time plus 4 s. Without an arbiter it has no effect.
     *
     * @param period from zero to an hour
     * @throws IllegalArgumentException if it is outside that range, or the ring is not exclusive
     */
    public RingOptions withGracePeriod(Duration period) {
        requireExclusive("a grace period");
        long millis = TimeUnit.MILLISECONDS.convert(period);
        if (period.isNegative() || millis > RingSettings.MAX_GRACE_MILLIS)
            throw new IllegalArgumentException("the grace period must be from 0 to 1 h: " + period);
        return new RingOptions(settings.withGrace((int) millis), hasSize);
    }

    private void requireExclusive(String option) {
        if (!isExclusive())
            throw new IllegalArgumentException(
                    "only an exclusive ring has " + option + ": start from RingOptions.exclusive");
    }

    /** Returns whether a key has at most one owner, even in a partition. */
    public boolean isExclusive() {
        return settings.expected() > 0;
    }

    /** Returns the number given to {@link #exclusive(int)}; empty for any other ring. */
    public OptionalInt expectedMembers() {
        return hasSize ? OptionalInt.of(settings.expected()) : OptionalInt.empty();
    }

    /** Returns the tag that the node takes part with; empty if it always does. */
    public Optional<Map.Entry<String, String>> tag() {
        return settings.tagKey().isEmpty()
                ? Optional.empty()
                : Optional.of(Map.entry(settings.tagKey(), settings.tagValue()));
    }

    /** Returns how long the leases of an exclusive ring last. */
    public Duration leaseTime() {
        return Duration.ofMillis(settings.leaseTime().millis());
    }

    /** Returns for how long an exclusive ring runs without its arbiter; see {@link #withGracePeriod}. */
    public Duration gracePeriod() {
        return Duration.ofMillis(settings.graceMillis());
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof RingOptions options && settings.equals(options.settings) && hasSize == options.hasSize;
    }

    @Override
    public int hashCode() {
        return Objects.hash(settings, hasSize);
    }

    /** Returns the expression that creates these options. */
    @Override
    public String toString() {
        return (isExclusive()
                        ? "RingOptions.exclusive(" + (hasSize ? settings.expected() : "") + ")"
                        : "RingOptions.DEFAULT")
                + (settings.leaseTime().equals(LeaseTime.DEFAULT)
                        ? ""
                        : ".withLeaseTime(Duration.ofMillis("
                                + settings.leaseTime().millis() + "))")
                + (settings.graceMillis() == RingSettings.DEFAULT.graceMillis()
                        ? ""
                        : ".withGracePeriod(Duration.ofMillis(" + settings.graceMillis() + "))")
                + (settings.tagKey().isEmpty()
                        ? ""
                        : ".withTag(\"" + settings.tagKey() + "\", \"" + settings.tagValue() + "\")");
    }
}
