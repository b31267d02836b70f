package dev.grapevine.coordination;

import com.cronutils.model.Cron;
import com.cronutils.model.CronType;
import com.cronutils.model.definition.CronDefinitionBuilder;
import com.cronutils.model.field.expression.Between;
import com.cronutils.model.field.expression.Every;
import com.cronutils.model.field.expression.FieldExpression;
import com.cronutils.model.time.ExecutionTime;
import com.cronutils.parser.CronParser;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.temporal.ChronoField;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The local times that a cron expression matches: five fields as in crontab(5), or six as in Spring. The library cron-utils parses
 * and matches. It gets one item of one field at a time, since it accepts combinations such as {@code 15,L} and then picks other days.
 */
final class CronFields {
    private static final int MAX_YEARS = 40; // until a date falls on the same weekday again
    private static final CronParser PARSER =
            new CronParser(CronDefinitionBuilder.instanceDefinitionFor(CronType.SPRING53));
    private static final LocalDateTime NEW_YEAR = LocalDateTime.of(2001, 1, 1, 0, 0);
    private static final Map<String, String> MACROS = Map.of(
            "@YEARLY", "0 0 1 1 *",
            "@ANNUALLY", "0 0 1 1 *",
            "@MONTHLY", "0 0 1 * *",
            "@WEEKLY", "0 0 * * 0",
            "@DAILY", "0 0 * * *",
            "@MIDNIGHT", "0 0 * * *",
            "@HOURLY", "0 * * * *");

    /** Returns the first match at or after a time; {@link LocalDateTime#MAX} for none. */
    private interface Matches {
        LocalDateTime from(LocalDateTime time);

        default Matches or(Matches other) {
            return time -> Collections.min(List.of(from(time), other.from(time)));
        }
    }

    private final List<Integer> seconds;
    private final List<Integer> minutes;
    private final List<Integer> hours;
    private final List<Integer> months;
    private final Matches days; // may stop short of a match, but then not at the given time

    /** @throws IllegalArgumentException with a message that says what is wrong, but does not repeat the expression */
    CronFields(String expression) {
        String text = expression.strip().toUpperCase(Locale.ROOT);
        text = MACROS.getOrDefault(text, text);
        boolean isCrontab = text.split("\\s+", -1).length == 5;
        String[] fields = (isCrontab ? "0 " + text : text).split("\\s+", -1);
        if (fields.length != 6)
            throw new IllegalArgumentException(
                    "write [second] minute hour day month weekday, such as \"0 30 2 * * MON-FRI\"");
        seconds = values(anyOf(fields[0], item -> item + " * * * * *"), ChronoField.SECOND_OF_MINUTE);
        minutes = values(anyOf(fields[1], item -> "0 " + item + " * * * *"), ChronoField.MINUTE_OF_HOUR);
        hours = values(anyOf(fields[2], item -> "0 0 " + item + " * * *"), ChronoField.HOUR_OF_DAY);
        months = values(anyOf(fields[4], item -> "0 0 0 1 " + item + " *"), ChronoField.MONTH_OF_YEAR);
        String day = fields[3].equals("?") ? "*" : fields[3];
        String weekday = fields[5].equals("?") ? "*" : fields[5];
        // Spring and the library each skip a month, or pick a day of another one, when such an item reaches the edge of
        // a month.
        if (day.matches(".*((2[89]|3\\d)W|L-(2[89]|3\\d)).*"))
            throw new IllegalArgumentException(
                    day + " can fall outside of a month; use a number up to 27, or LW for the last weekday");
        Matches onDay = anyOf(day, item -> "0 0 0 " + item + " * ?");
        Matches onWeekday = anyOf(weekday, item -> "0 0 0 ? * " + weekdayItem(item, isCrontab));
        // In a crontab, either the day or the weekday must match. If one begins with a star, both must, as in Spring.
        days = isCrontab && !day.startsWith("*") && !weekday.startsWith("*")
                ? onDay.or(onWeekday)
                : time -> onWeekday.from(onDay.from(time));
    }

    /** Steps begin on Sunday in a crontab, and on Monday in Spring. Sunday may begin a range, or end it. */
    private static String weekdayItem(String item, boolean isCrontab) {
        String range = isCrontab ? item.replaceFirst("^(\\*|SUN)/", "0-7/") : item.replace("*/", "1-7/");
        return range.replaceFirst("^(SUN|0?7)-(?!SUN|0?7)", "0-")
                .replaceFirst("^([^-]+)/", "$1-7/")
                .replaceFirst("-7/7$", ""); // the library takes a step of 7 for 0
    }

    private static Matches anyOf(String list, UnaryOperator<String> toExpression) {
        return Arrays.stream(list.split(",", -1))
                .map(item -> parse(item, toExpression.apply(item)))
                .reduce(Matches::or)
                .orElseThrow();
    }

    private static Matches parse(String item, String expression) {
        if (item.equals("*")) return time -> time;
        ExecutionTime times;
        try {
            if (item.isEmpty()) throw new IllegalArgumentException("it is empty");
            Cron cron = PARSER.parse(expression);
            if (cron.retrieveFieldsAsMap().values().stream().anyMatch(field -> runsBackwards(field.getExpression())))
                throw new IllegalArgumentException("the range runs backwards; write a list of two ranges");
            times = ExecutionTime.forCron(cron);
        } catch (RuntimeException e) {
            throw new IllegalArgumentException(
                    "\"" + item + "\" is not valid in its field (" + e.getMessage() + ")", e);
        }
        return time -> time.equals(LocalDateTime.MAX)
                ? time
                : times.nextExecution(time.minusSeconds(1).atZone(ZoneOffset.UTC))
                        .map(ZonedDateTime::toLocalDateTime)
                        .orElse(LocalDateTime.MAX);
    }

    private static boolean runsBackwards(FieldExpression expression) {
        if (expression instanceof Every every) return runsBackwards(every.getExpression());
        return expression instanceof Between range
                && range.getFrom().getValue() instanceof Integer from
                && range.getTo().getValue() instanceof Integer to
                && from > to;
    }

    private static List<Integer> values(Matches matches, ChronoField field) {
        LocalDateTime end = NEW_YEAR.plus(1, field.getRangeUnit());
        return Stream.iterate(
                        matches.from(NEW_YEAR), end::isAfter, time -> matches.from(time.plus(1, field.getBaseUnit())))
                .map(time -> time.get(field))
                .toList();
    }

    boolean matchesEveryHour() {
        return hours.size() == 24;
    }

    boolean matchesSeveralMinutes() {
        return minutes.size() > 1;
    }

    /** Returns the first match at or after a time in whole seconds, or null if there is none. */
    @Nullable
    LocalDateTime firstFrom(LocalDateTime from) {
        LocalDateTime day = from.toLocalDate().atStartOfDay();
        while (day.getYear() <= from.getYear() + MAX_YEARS) {
            LocalDateTime next = months.contains(day.getMonthValue())
                    ? days.from(day)
                    : day.withDayOfMonth(1).plusMonths(1);
            LocalTime time =
                    next.equals(day) ? firstFrom(day.isBefore(from) ? from.toLocalTime() : LocalTime.MIDNIGHT) : null;
            if (time != null) return day.with(time);
            day = next.equals(day) ? day.plusDays(1) : next;
        }
        return null;
    }

    private @Nullable LocalTime firstFrom(LocalTime from) {
        for (int hour : hours)
            for (int minute : minutes)
                if (!LocalTime.of(hour, minute, 59).isBefore(from))
                    for (int second : seconds)
                        if (!LocalTime.of(hour, minute, second).isBefore(from))
                            return LocalTime.of(hour, minute, second);
        return null;
    }
}
