package dev.grapevine.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.coordination.Schedule;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.zone.ZoneOffsetTransition;
import java.time.zone.ZoneRules;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.scheduling.support.CronExpression;

/** Compares {@link Schedule#cron} with Spring's own parser. {@link Outcome} lists every way in which they may differ. */
class CronAsInSpringTest {
    private static final List<String> MONTHS =
            List.of("JAN", "FEB", "MAR", "APR", "MAY", "JUN", "JUL", "AUG", "SEP", "OCT", "NOV", "DEC");
    private static final List<String> WEEKDAYS = List.of("MON", "TUE", "WED", "THU", "FRI", "SAT", "SUN");
    private static final List<String> ZONES = List.of(
            "Europe/Berlin",
            "America/New_York",
            "Australia/Lord_Howe", // changes by half an hour
            "Pacific/Chatham", // at a quarter to three
            "Antarctica/Troll", // by two hours
            "America/Havana", // skips and repeats midnight
            "America/Santiago", // skips midnight, and repeats the hour before it
            "America/Nuuk"); // skips the last hour of a day

    private enum Outcome {
        SAME,
        /** Spring drops a time that the clocks skip. Here it occurs at the change, unless every hour matches. */
        SKIPPED_TIME_OCCURS,
        /** Spring runs a repeated time twice. Here it occurs once, unless every hour or several minutes match. */
        REPEATED_TIME_OCCURS_ONCE,
        /**
         * Spring passes over a time that it returns when it is asked just before, and without a zone. That happens with
         * {@code 1W}, at changes that are at midnight or not from one full hour to the next, and when it gives up.
         */
        SPRING_MISSES_ITS_OWN_TIME,
        /** Before such a change, Spring can also return a time that is not after the given one. */
        SPRING_GOES_BACK,
        WRONG
    }

    private final Random random = new Random(Long.getLong("grapevine.seed", 1));

    @Test
    @Tag("slow")
    void randomExpressionsGiveSpringsTimesOrAreRefused() {
        compare(400);
    }

    @Test
    @Tag("nightly")
    void soDoThousands() {
        compare(Integer.getInteger("grapevine.cron.expressions", 5_000));
    }

    private void compare(int expressions) {
        Map<Outcome, Integer> counts = new EnumMap<>(Outcome.class);
        List<String> faults = new ArrayList<>();
        for (int i = 0; i < expressions; i++) {
            String text = expression();
            Schedule ours;
            ZoneId zone = ZoneId.of(pick(ZONES));
            try {
                ours = Schedule.cron(text, zone);
            } catch (IllegalArgumentException refusal) {
                String message = String.valueOf(refusal.getMessage());
                if (!mayBeRefused(text) && !hasLongStep(text) || !message.contains(text) || message.contains("\n"))
                    faults.add(message);
                continue;
            }
            if (!CronExpression.isValidExpression(text)) {
                faults.add("only Spring refuses " + text);
                continue;
            }
            Reference spring = Reference.of(text);
            for (ZonedDateTime start :
                    List.of(nearChange(zone), nearChange(zone), anyTime().atZone(zone))) {
                ZonedDateTime after = start;
                for (int step = 0; step < 4; step++) {
                    ZonedDateTime next =
                            ours.next(after.toInstant()).orElseThrow().atZone(zone);
                    Outcome outcome = spring.compare(after, next);
                    counts.merge(outcome, 1, Integer::sum);
                    if (outcome == Outcome.WRONG)
                        faults.add(text + " after " + after + ": " + next + ", but in Spring " + spring.next(after));
                    after = next;
                }
            }
        }
        assertThat(faults).isEmpty();
        assertThat(counts).containsKeys(Outcome.SKIPPED_TIME_OCCURS, Outcome.REPEATED_TIME_OCCURS_ONCE);
        assertThat(counts.get(Outcome.SAME)).isGreaterThan(8 * expressions);
    }

    @ParameterizedTest
    @ValueSource(strings = {"@yearly", "@annually", "@monthly", "@weekly", "@daily", "@midnight", "@hourly", "@Daily"})
    void aMacroGivesSpringsTimes(String macro) {
        ZonedDateTime after = anyTime().atZone(ZoneId.of("Europe/Berlin"));
        for (int i = 0; i < 20; i++) {
            ZonedDateTime next = Schedule.cron(macro, after.getZone())
                    .next(after.toInstant())
                    .orElseThrow()
                    .atZone(after.getZone());
            assertThat(CronExpression.parse(macro).next(after)).isEqualTo(next);
            after = next;
        }
    }

    private static boolean mayBeRefused(String text) {
        return !CronExpression.isValidExpression(text)
                || text.matches(".*((2[89]|3[01])W|L-(2[89]|30)).*") // can fall outside of a month
                || CronExpression.parse(text).next(LocalDateTime.of(2027, 1, 1, 0, 0)) == null;
    }

    /** A step that exceeds its field never takes effect. */
    private static boolean hasLongStep(String text) {
        List<Integer> longest = List.of(59, 59, 23, 30, 11, 6);
        String[] fields = text.split(" ", -1);
        return IntStream.range(0, fields.length)
                .anyMatch(field -> Pattern.compile("/(\\d+)")
                        .matcher(fields[field])
                        .results()
                        .anyMatch(step -> Integer.parseInt(step.group(1)) > longest.get(field)));
    }

    private record Reference(String text, CronExpression spring, boolean isHourly, boolean isInterval) {
        static Reference of(String text) {
            String[] fields = text.split(" ", -1);
            boolean isHourly = count("0 0 " + fields[2] + " 1 1 *") == 24;
            boolean isInterval = isHourly || count("0 " + fields[1] + " 0 1 1 *") > 1;
            return new Reference(text, CronExpression.parse(text), isHourly, isInterval);
        }

        @Nullable
        ZonedDateTime next(ZonedDateTime after) {
            return spring.next(after);
        }

        Outcome compare(ZonedDateTime after, ZonedDateTime ours) {
            ZonedDateTime theirs = next(after);
            if (!ours.isAfter(after) || !isInterval && isRepetition(ours)) return Outcome.WRONG;
            if (theirs != null && !theirs.isAfter(after))
                return changes(theirs, after.plusHours(2)).stream().anyMatch(CronAsInSpringTest::isUnusual)
                        ? Outcome.SPRING_GOES_BACK
                        : Outcome.WRONG;
            if (theirs != null && theirs.isBefore(ours))
                return isInterval || !isRepetition(theirs) || compare(theirs, ours) == Outcome.WRONG
                        ? Outcome.WRONG
                        : Outcome.REPEATED_TIME_OCCURS_ONCE;
            for (ZoneOffsetTransition change : changes(after, ours))
                if (!isHourly && skipsMatch(change)) {
                    if (!change.getInstant().equals(ours.toInstant())) return Outcome.WRONG;
                    return ours.equals(theirs) ? Outcome.SAME : Outcome.SKIPPED_TIME_OCCURS;
                }
            if (ours.equals(theirs)) return Outcome.SAME;
            boolean mayMiss = theirs == null
                    || text.matches(".*[ ,]1W.*")
                    || changes(after, theirs).stream().anyMatch(CronAsInSpringTest::isUnusual);
            LocalDateTime local = ours.toLocalDateTime();
            return mayMiss && local.equals(spring.next(local.minusNanos(1)))
                    ? Outcome.SPRING_MISSES_ITS_OWN_TIME
                    : Outcome.WRONG;
        }

        private boolean skipsMatch(ZoneOffsetTransition change) {
            if (!change.isGap()) return false;
            LocalDateTime match = spring.next(change.getDateTimeBefore().minusNanos(1));
            return match != null && match.isBefore(change.getDateTimeAfter());
        }
    }

    private static List<ZoneOffsetTransition> changes(ZonedDateTime after, ZonedDateTime until) {
        ZoneRules rules = after.getZone().getRules();
        return Stream.iterate(
                        rules.nextTransition(after.toInstant()),
                        change -> !change.getInstant().isAfter(until.toInstant()),
                        change -> rules.nextTransition(change.getInstant()))
                .toList();
    }

    private static boolean isUnusual(ZoneOffsetTransition change) {
        return change.getDuration().abs().toHours() != 1
                || Stream.of(change.getDateTimeBefore(), change.getDateTimeAfter())
                        .anyMatch(time -> time.getHour() == 0 || time.getMinute() != 0);
    }

    private static boolean isRepetition(ZonedDateTime time) {
        return !time.equals(time.withEarlierOffsetAtOverlap());
    }

    /** Returns how often an expression matches in a year. */
    private static int count(String text) {
        CronExpression expression = CronExpression.parse(text);
        int count = 0;
        for (LocalDateTime time = expression.next(LocalDateTime.of(2026, 12, 31, 0, 0));
                time != null && time.getYear() == 2027;
                time = expression.next(time)) count++;
        return count;
    }

    private Instant anyTime() {
        return Instant.parse("2026-01-01T00:00:00Z").plusMillis(random.nextLong(8 * 365 * 86_400_000L));
    }

    private ZonedDateTime nearChange(ZoneId zone) {
        int range = pick(List.of(2, 7_200, 7_200, 100_000));
        return zone.getRules()
                .nextTransition(anyTime())
                .getInstant()
                .plusSeconds(random.nextInt(-range, range / 2 + 1))
                .atZone(zone);
    }

    private String expression() {
        Supplier<String> hour =
                () -> random.nextBoolean() ? pick(List.of("0", "1", "2", "3", "23")) : range(0, 23, List.of());
        return String.join(
                " ",
                field(70, "0", () -> range(0, 59, List.of())),
                field(40, pick(List.of("0", "30", "50")), () -> range(0, 59, List.of())),
                field(15, "*", hour),
                field(55, pick(List.of("*", "?")), this::day),
                field(75, "*", () -> range(1, 12, MONTHS)),
                field(55, pick(List.of("*", "?")), this::weekday));
    }

    private String field(int percentPlain, String plain, Supplier<String> item) {
        if (random.nextInt(100) < percentPlain) return plain;
        return Stream.generate(item).limit(pick(List.of(1, 1, 2, 3))).collect(Collectors.joining(","));
    }

    private String day() {
        return switch (random.nextInt(8)) {
            case 0 -> "L";
            case 1 -> "LW";
            case 2 -> "L-" + random.nextInt(1, 31);
            case 3 -> pick(List.of(1, random.nextInt(1, 32), random.nextInt(1, 32))) + "W";
            default -> range(1, 31, List.of());
        };
    }

    private String weekday() {
        return switch (random.nextInt(6)) {
            case 0 -> spell(random.nextInt(8), WEEKDAYS) + "L";
            case 1 -> spell(random.nextInt(8), WEEKDAYS) + "#" + random.nextInt(1, 6);
            default -> range(0, 7, WEEKDAYS);
        };
    }

    /** Now and then, a value is out of range, a range wraps around, or a step is zero. */
    private String range(int min, int max, List<String> names) {
        int first = random.nextInt(100) == 0 ? max + 1 : random.nextInt(min, max + 1);
        int last = random.nextInt(first > max || random.nextInt(8) == 0 ? min : first, max + 1);
        String step = "/" + (random.nextInt(100) == 0 ? 0 : random.nextInt(1, pick(List.of(5, max + 5))));
        return switch (random.nextInt(7)) {
            case 0 -> "*" + step;
            case 1 -> spell(first, names) + step;
            case 2 -> spell(first, names) + "-" + spell(last, names) + step;
            case 3, 4 -> spell(first, names) + "-" + spell(last, names);
            default -> spell(first, names);
        };
    }

    private String spell(int value, List<String> names) {
        if (value < 1 || value > names.size() || random.nextBoolean())
            return (random.nextInt(10) == 0 ? "0" : "") + value;
        return random.nextBoolean()
                ? names.get(value - 1)
                : names.get(value - 1).toLowerCase(Locale.ROOT);
    }

    private <T> T pick(List<T> values) {
        return values.get(random.nextInt(values.size()));
    }
}
