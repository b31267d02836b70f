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
     * Returns a cron schedule. Six fields give the times of Spring's {@code CronExpression}, with two exceptions for daylight
     * saving time. A time that the clocks skip occurs at the change, unless the expression matches every hour. A time that
     * they repeat occurs once, unless the expression matches every hour or several minutes of an hour.
     *
     * @param expression five fields as in crontab(5), six with the second first as in Spring, or a macro such as {@code @daily}
     * @throws IllegalArgumentException if it is invalid or matches no date, or if the number in a day such as {@code 15W}
     *     or {@code L-3} is above 27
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
