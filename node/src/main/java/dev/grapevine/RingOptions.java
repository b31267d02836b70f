package dev.grapevine;

import dev.grapevine.ring.ArbiterUse;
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
    public static final RingOptions DEFAULT = new RingOptions(RingSettings.DEFAULT);

    private final RingSettings settings;

    private RingOptions(RingSettings settings) {
        this.settings = settings;
    }

    /**
     * Returns the options of an exclusive ring: a key has an owner only while a quorum, a majority of the expected members,
     * renews its lease. The ring may have more members than expected; then {@code expectedMembers} of them vote, and at most
     * 25. Use the same number on every member. If the numbers differ, the highest applies. With an {@link
     * Grapevine.Builder#arbiter arbiter}, the ring also runs with fewer members.
     *
     * @param expectedMembers the normal size of the ring, not the majority of it; {@code 1..16383}
     * @throws IllegalArgumentException if it is outside that range
     */
    public static RingOptions exclusive(int expectedMembers) {
        if (expectedMembers < 1)
            throw new IllegalArgumentException("expectedMembers must be at least 1: " + expectedMembers);
        return new RingOptions(RingSettings.of(expectedMembers));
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
        return new RingOptions(
                new RingSettings(settings.expected(), key, value, settings.leaseTime(), settings.arbiter()));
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
        return new RingOptions(new RingSettings(
                settings.expected(),
                settings.tagKey(),
                settings.tagValue(),
                new LeaseTime((int) millis),
                settings.arbiter()));
    }

    /**
     * Returns a copy with which the ring stops whenever its voters cannot reach the {@link Arbiter}, even while all
     * members are connected. In return it never has two owners even if all its pods are cut off together and force-deleted,
     * and new pods take over without waiting for the old ones to be deleted. The node must have an arbiter.
     *
     * @throws IllegalArgumentException if the ring is not exclusive
     */
    public RingOptions withArbiterRequired() {
        requireExclusive("an arbiter");
        return new RingOptions(settings.withArbiter(ArbiterUse.ALWAYS));
    }

    private void requireExclusive(String option) {
        if (settings.expected() == 0)
            throw new IllegalArgumentException(
                    "only an exclusive ring has " + option + ": start from RingOptions.exclusive");
    }

    /** Returns the normal size of an exclusive ring; empty if the ring is not exclusive. */
    public OptionalInt expectedMembers() {
        return settings.expected() == 0 ? OptionalInt.empty() : OptionalInt.of(settings.expected());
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

    /** Returns whether the ring stops without its arbiter; see {@link #withArbiterRequired}. */
    public boolean isArbiterRequired() {
        return settings.arbiter() == ArbiterUse.ALWAYS;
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
                + (settings.leaseTime().equals(LeaseTime.DEFAULT)
                        ? ""
                        : ".withLeaseTime(Duration.ofMillis("
                                + settings.leaseTime().millis() + "))")
                + (isArbiterRequired() ? ".withArbiterRequired()" : "")
                + (settings.tagKey().isEmpty()
                        ? ""
                        : ".withTag(\"" + settings.tagKey() + "\", \"" + settings.tagValue() + "\")");
    }
}
