package dev.grapevine.coordination;

import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.time.zone.ZoneOffsetTransition;
import java.time.zone.ZoneRules;
import java.util.Optional;

/** The occurrences of a cron expression in a time zone, whose changes of the offset skip and repeat local times. */
final class CronTimes {
    private final CronFields fields;
    private final ZoneRules rules;

    CronTimes(String expression, ZoneId zone) {
        try {
            fields = new CronFields(expression);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("invalid cron expression \"" + expression + "\": " + e.getMessage(), e);
        }
        rules = zone.getRules();
        if (fields.firstFrom(LocalDateTime.of(2000, 1, 1, 0, 0)) == null)
            throw new IllegalArgumentException("the cron expression \"" + expression + "\" matches no date");
    }

    Optional<Instant> next(Instant after) {
        Instant from = after.truncatedTo(ChronoUnit.SECONDS).plusSeconds(1);
        ZoneOffset offset = rules.getOffset(after);
        for (ZoneOffsetTransition change = rules.nextTransition(after); ; ) {
            LocalDateTime local = fields.firstFrom(LocalDateTime.ofInstant(from, offset));
            if (local == null) return Optional.empty();
            Instant time = local.toInstant(offset);
            if (change == null || time.isBefore(change.getInstant())) {
                boolean isRepeated = !offset.equals(rules.getValidOffsets(local).getFirst());
                // Such an expression means an interval and not a time of day, so it must not pause for an hour.
                if (!isRepeated || fields.matchesEveryHour() || fields.matchesSeveralMinutes())
                    return Optional.of(time);
                from = time.plusSeconds(1);
            } else if (!fields.matchesEveryHour() && local.isBefore(change.getDateTimeAfter()))
                return Optional.of(change.getInstant()); // it was skipped
            else {
                from = change.getInstant();
                offset = change.getOffsetAfter();
                change = rules.nextTransition(from);
            }
        }
    }
}
