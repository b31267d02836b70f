package dev.grapevine.coordination;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.OffsetDateTime;
import java.time.ZoneId;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ScheduleTest {
    private static final ZoneId BERLIN = ZoneId.of("Europe/Berlin");

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            30 2 * * *        | 2027-03-27T12:00+01:00 | 2027-03-28T03:00+02:00 | 2027-03-29T02:30+02:00
            30 2 * * *        | 2027-10-30T12:00+02:00 | 2027-10-31T02:30+02:00 | 2027-11-01T02:30+01:00
            30 * * * *        | 2027-10-31T02:00+02:00 | 2027-10-31T02:30+02:00 | 2027-10-31T02:30+01:00
            30 * * * *        | 2027-03-28T01:00+01:00 | 2027-03-28T01:30+01:00 | 2027-03-28T03:30+02:00
            0 0 29 2 *        | 2027-01-01T00:00+01:00 | 2028-02-29T00:00+01:00 | 2032-02-29T00:00+01:00
            0 0 13 * FRI      | 2027-01-02T00:00+01:00 | 2027-01-08T00:00+01:00 | 2027-01-13T00:00+01:00
            0 0 0 13 * FRI    | 2027-01-02T00:00+01:00 | 2027-08-13T00:00+02:00 | 2028-10-13T00:00+02:00
            0 0 9 * * MON-FRI | 2027-01-01T08:00+01:00 | 2027-01-01T09:00+01:00 | 2027-01-04T09:00+01:00
            0 0 0 L * *       | 2027-01-02T00:00+01:00 | 2027-01-31T00:00+01:00 | 2027-02-28T00:00+01:00
            0 0 0 ? * */2     | 2027-01-01T12:00+01:00 | 2027-01-03T00:00+01:00 | 2027-01-04T00:00+01:00
            0 0 */2 * MON     | 2027-01-01T12:00+01:00 | 2027-01-11T00:00+01:00 | 2027-01-25T00:00+01:00
            0 0 * * */2       | 2027-01-01T12:00+01:00 | 2027-01-02T00:00+01:00 | 2027-01-03T00:00+01:00
            0 0 8 15,L * *    | 2027-01-16T12:00+01:00 | 2027-01-31T08:00+01:00 | 2027-02-15T08:00+01:00
            0 0 0 LW * *      | 2027-01-01T12:00+01:00 | 2027-01-29T00:00+01:00 | 2027-02-26T00:00+01:00
            0 0 0 1W * *      | 2028-01-02T12:00+01:00 | 2028-01-03T00:00+01:00 | 2028-02-01T00:00+01:00
            0 0,30 2 * * *    | 2027-03-27T12:00+01:00 | 2027-03-28T03:00+02:00 | 2027-03-29T02:00+02:00
            */30 1-2 * * *    | 2027-10-31T02:00+02:00 | 2027-10-31T02:30+02:00 | 2027-10-31T02:00+01:00
            0 0 * * 0         | 2027-01-01T12:00+01:00 | 2027-01-03T00:00+01:00 | 2027-01-10T00:00+01:00
            0 0 * * 7         | 2027-01-01T12:00+01:00 | 2027-01-03T00:00+01:00 | 2027-01-10T00:00+01:00
            0 0 * * sat-sun   | 2027-01-02T12:00+01:00 | 2027-01-03T00:00+01:00 | 2027-01-09T00:00+01:00
            0 0 * * SUN-THU/4 | 2027-01-01T12:00+01:00 | 2027-01-03T00:00+01:00 | 2027-01-07T00:00+01:00
            0 0 * * SUN/3     | 2027-01-02T12:00+01:00 | 2027-01-03T00:00+01:00 | 2027-01-06T00:00+01:00
            0 0 1-31 * MON    | 2027-01-01T12:00+01:00 | 2027-01-02T00:00+01:00 | 2027-01-03T00:00+01:00
            0 0 30 FEB MON    | 2027-01-01T12:00+01:00 | 2027-02-01T00:00+01:00 | 2027-02-08T00:00+01:00
            0 0 5 * */7       | 2027-01-01T12:00+01:00 | 2027-09-05T00:00+02:00 | 2027-12-05T00:00+01:00
            @hourly           | 2027-10-31T01:30+02:00 | 2027-10-31T02:00+02:00 | 2027-10-31T02:00+01:00
            """)
    void cronOccurs(String expression, OffsetDateTime after, OffsetDateTime first, OffsetDateTime second) {
        Schedule schedule = Schedule.cron(expression, BERLIN);
        assertThat(schedule.next(after.toInstant())).contains(first.toInstant());
        assertThat(schedule.next(first.toInstant().minusMillis(1))).contains(first.toInstant());
        assertThat(schedule.next(first.toInstant())).contains(second.toInstant());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "daily",
                "61 * * * *",
                "0 0 30 2 *",
                "0 0 0 30W 2 *",
                "* * * *",
                "0 0 0 31W * *",
                "0 0 0 29W 2 *",
                "0 0 0 L-28 * *",
                "0 22-2 * * *",
                "*/0 * * * *",
                "1, * * * *",
                "*-5 * * * *",
                "0 0 0 * * 1#6",
                "@reboot"
            })
    void aBadExpressionIsNamed(String expression) {
        assertThatThrownBy(() -> Schedule.cron(expression, BERLIN))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining('"' + expression + '"');
    }
}
