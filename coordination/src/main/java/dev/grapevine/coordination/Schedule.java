package dev.grapevine.coordination;

import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.Optional;
import java.util.function.Function;

/** When a job is due. All members compute the same occurrences, whenever they have started. Immutable. */
public final class Schedule {
    private final String description;
    private final Function<Instant, Optional<Instant>> next;

    private Schedule(String description, Function<Instant, Optional<Instant>> next) {
        this.description = description;
        this.next = next;
    }

    /**
     * Returns a cron schedule. A time that a change to daylight saving time skips occurs at that change, and one that is repeated
     * occurs once. An expression that matches every hour simply goes on.
     *
     * @param expression five fields as in crontab(5), six with the second first as in Spring, or a macro such as {@code @daily}
     * @throws IllegalArgumentException if it is invalid, or matches no date
     */
    public static Schedule cron(String expression, ZoneId zone) {
        return new Schedule(expression.strip() + " " + zone, new CronTimes(expression, zone)::next);
    }

    /**
     * Returns a schedule whose occurrences are the multiples of a period since 1970-01-01T00:00Z.
     *
     * @param period whole milliseconds, up to ten years
     * @throws IllegalArgumentException if it is out of range
     */
    public static Schedule fixedRate(Duration period) {
        long millis = GroupArguments.millis("period", period, 1);
        if (!period.equals(Duration.ofMillis(millis)))
            throw new IllegalArgumentException("period must be whole milliseconds: " + period);
        return new Schedule(
                "every " + GroupArguments.format(period),
                after -> Optional.of(Instant.ofEpochMilli((Math.floorDiv(after.toEpochMilli(), millis) + 1) * millis)));
    }

    /** Returns the first occurrence after a time; empty if there is none. */
    public Optional<Instant> next(Instant after) {
        return next.apply(after);
    }

    @Override
    public String toString() {
        return description;
    }
}
