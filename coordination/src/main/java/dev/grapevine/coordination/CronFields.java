package dev.grapevine.coordination;

import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.temporal.ChronoField;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The local times that a cron expression matches: five fields as in crontab(5), or six as in Spring. The library
 * cron-utils is not used, since it accepts many of Spring's expressions and then picks other days.
 */
final class CronFields {
    private static final int MAX_YEARS = 40; // until a date falls on the same weekday again
    private static final Map<String, String> MACROS = Map.of(
            "@YEARLY", "0 0 1 1 *",
            "@ANNUALLY", "0 0 1 1 *",
            "@MONTHLY", "0 0 1 * *",
            "@WEEKLY", "0 0 * * 0",
            "@DAILY", "0 0 * * *",
            "@MIDNIGHT", "0 0 * * *",
            "@HOURLY", "0 * * * *");

    private record Field(String name, int min, int max, List<String> names) {
        int parse(String text) {
            if (names.contains(text)) return names.indexOf(text) + 1;
            int value = text.matches("[0-9]{1,9}") ? Integer.parseInt(text) : -1;
            if (value < min || value > max)
                throw new IllegalArgumentException(
                        "the " + name + " must be from " + min + " to " + max + ", not \"" + text + "\"");
            return value;
        }
    }

    private static final Field SECOND = new Field("second", 0, 59, List.of());
    private static final Field MINUTE = new Field("minute", 0, 59, List.of());
    private static final Field HOUR = new Field("hour", 0, 23, List.of());
    private static final Field DAY = new Field("day", 1, 31, List.of());
    private static final Field MONTH = new Field(
            "month", 1, 12, List.of("JAN", "FEB", "MAR", "APR", "MAY", "JUN", "JUL", "AUG", "SEP", "OCT", "NOV", "DEC"));
    private static final Field WEEKDAY =
            new Field("weekday", 0, 7, List.of("MON", "TUE", "WED", "THU", "FRI", "SAT", "SUN"));
    private static final Field STEP = new Field("step", 1, 9_999, List.of());
    private static final Field WEEK = new Field("number after #", 1, 5, List.of());

    private final boolean isCrontab;
    private final BitSet seconds;
    private final BitSet minutes;
    private final BitSet hours;
    private final BitSet months;
    private final Predicate<LocalDate> days;

    /** @throws IllegalArgumentException with a message that says what is wrong, but does not repeat the expression */
    CronFields(String expression) {
        String text = expression.strip().toUpperCase(Locale.ROOT);
        text = MACROS.getOrDefault(text, text);
        isCrontab = text.split("\\s+", -1).length == 5;
        String[] fields = (isCrontab ? "0 " + text : text).split("\\s+", -1);
        if (fields.length != 6)
            throw new IllegalArgumentException(
                    "write [second] minute hour day month weekday, such as \"0 30 2 * * MON-FRI\"");
        seconds = parseList(SECOND, fields[0]);
        minutes = parseList(MINUTE, fields[1]);
        hours = parseList(HOUR, fields[2]);
        months = parseList(MONTH, fields[4]);
        String day = fields[3].equals("?") ? "*" : fields[3];
        String weekday = fields[5].equals("?") ? "*" : fields[5];
        // In a crontab, either the day or the weekday must match. If one begins with a star, both must, as in Spring.
        days = isCrontab && !day.startsWith("*") && !weekday.startsWith("*")
                ? anyOf(day, CronFields::parseDay).or(anyOf(weekday, this::parseWeekday))
                : anyOf(day, CronFields::parseDay).and(anyOf(weekday, this::parseWeekday));
    }

    boolean matchesEveryHour() {
        return hours.cardinality() == 24;
    }

    boolean matchesSeveralMinutes() {
        return minutes.cardinality() > 1;
    }

    /** Returns the first match at or after a time in whole seconds, or null if there is none. */
    @Nullable LocalDateTime firstFrom(LocalDateTime from) {
        LocalTime earliest = from.toLocalTime();
        for (LocalDate date = from.toLocalDate();
                date.getYear() <= from.getYear() + MAX_YEARS;
                date = date.plusDays(1)) {
            LocalTime time = months.get(date.getMonthValue()) && days.test(date) ? firstFrom(earliest) : null;
            if (time != null) return date.atTime(time);
            earliest = LocalTime.MIDNIGHT;
        }
        return null;
    }

    private @Nullable LocalTime firstFrom(LocalTime from) {
        for (int hour = hours.nextSetBit(from.getHour()); hour >= 0; hour = hours.nextSetBit(hour + 1)) {
            boolean isSameHour = hour == from.getHour();
            for (int minute = minutes.nextSetBit(isSameHour ? from.getMinute() : 0);
                    minute >= 0;
                    minute = minutes.nextSetBit(minute + 1)) {
                int second = seconds.nextSetBit(isSameHour && minute == from.getMinute() ? from.getSecond() : 0);
                if (second >= 0) return LocalTime.of(hour, minute, second);
            }
        }
        return null;
    }

    private static Predicate<LocalDate> anyOf(String list, Function<String, Predicate<LocalDate>> parse) {
        return Arrays.stream(list.split(",", -1)).map(parse).reduce(date -> false, Predicate::or);
    }

    private static Predicate<LocalDate> parseDay(String item) {
        if (item.equals("L")) return date -> date.getDayOfMonth() == date.lengthOfMonth();
        if (item.equals("LW")) return date -> isNearestWeekday(date, date.lengthOfMonth());
        if (item.startsWith("L-")) {
            int offset = parseWithinMonth(item, item.substring(2));
            return date -> date.getDayOfMonth() == date.lengthOfMonth() - offset;
        }
        if (item.endsWith("W")) {
            int day = parseWithinMonth(item, item.substring(0, item.length() - 1));
            return date -> isNearestWeekday(date, day);
        }
        BitSet values = parseRange(DAY, item);
        return date -> values.get(date.getDayOfMonth());
    }

    /** Spring skips a month, or picks a day of another one, when such an item reaches the edge of a month. */
    private static int parseWithinMonth(String item, String number) {
        int value = DAY.parse(number);
        if (value > 27)
            throw new IllegalArgumentException(
                    item + " can fall outside of a month; use a number up to 27, or LW for the last weekday");
        return value;
    }

    private static boolean isNearestWeekday(LocalDate date, int day) {
        int shift = switch (date.withDayOfMonth(day).getDayOfWeek()) {
            case SATURDAY -> day == 1 ? 2 : -1;
            case SUNDAY -> day == date.lengthOfMonth() ? -2 : 1;
            default -> 0;
        };
        return date.getDayOfMonth() == day + shift;
    }

    private Predicate<LocalDate> parseWeekday(String item) {
        int hash = item.indexOf('#');
        if (hash >= 0) {
            int week = WEEK.parse(item.substring(hash + 1));
            return isOn(WEEKDAY.parse(item.substring(0, hash)))
                    .and(date -> date.get(ChronoField.ALIGNED_WEEK_OF_MONTH) == week);
        }
        if (item.endsWith("L"))
            return isOn(WEEKDAY.parse(item.substring(0, item.length() - 1)))
                    .and(date -> date.getDayOfMonth() + 7 > date.lengthOfMonth());
        // Steps begin on Sunday in a crontab, and on Monday in Spring.
        String range = isCrontab ? item.replaceFirst("^SUN/", "0/") : item.replace("*/", "1-7/");
        BitSet values = parseRange(WEEKDAY, range);
        if (values.get(0)) values.set(7);
        return date -> values.get(date.getDayOfWeek().getValue());
    }

    private static Predicate<LocalDate> isOn(int weekday) {
        return date -> date.getDayOfWeek().getValue() % 7 == weekday % 7;
    }

    private static BitSet parseList(Field field, String list) {
        BitSet values = new BitSet();
        for (String item : list.split(",", -1)) values.or(parseRange(field, item));
        return values;
    }

    /** Parses a star, a value or a range, each with an optional step. */
    private static BitSet parseRange(Field field, String item) {
        String[] parts = item.split("/", 2);
        String[] ends = parts[0].split("-", 2);
        boolean isStar = parts[0].equals("*");
        int first = isStar ? field.min() : field.parse(ends[0]);
        int last = ends.length == 2 ? field.parse(ends[1]) : isStar || parts.length == 2 ? field.max() : first;
        if (field.equals(WEEKDAY) && first == 7 && last < 7) first = 0; // Sunday may also begin a range
        if (last < first)
            throw new IllegalArgumentException(
                    "the range " + parts[0] + " of the " + field.name() + " runs backwards; write a list of two ranges");
        int step = parts.length == 2 ? STEP.parse(parts[1]) : 1;
        BitSet values = new BitSet();
        for (int value = first; value <= last; value += step) values.set(value);
        return values;
    }
}
