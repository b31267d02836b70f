package dev.grapevine.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class WallClockTest {
    private static final long START_MILLIS = 1_700_000_000_000L;
    private static final long SECOND = 1_000_000_000L;

    @ParameterizedTest(name = "jumps of {0} s and {1} s are reported as {2} s and {3} s")
    @CsvSource({
        "0, 1, 0, 0",
        "60, 60, 60, 60",
        "60, -60, 60, -60",
        "-60, 60, 0, 0",
        "-60, 90, 0, 90",
        "40000000, 0, 0, 0"
    })
    void aForwardJumpIsASuspendUnlessItIsACorrection(long first, long second, long firstReported, long secondReported) {
        WallClock clock = new WallClock();
        assertThat(clock.update(START_MILLIS, 0)).isZero();
        assertThat(clock.update(START_MILLIS + (1 + first) * 1_000, SECOND)).isEqualTo(firstReported * SECOND);
        assertThat(clock.update(START_MILLIS + (2 + first + second) * 1_000, 2 * SECOND))
                .isEqualTo(secondReported * SECOND);
    }

    @ParameterizedTest
    @CsvSource({"-1, true", "0, false", "10000, false", "10001, true"})
    void aReadingFarFromTheLastOneIsADiscontinuity(long elapsedMillis, boolean expected) {
        WallClock clock = new WallClock();
        clock.update(START_MILLIS, 0);
        assertThat(clock.isDiscontinuity(START_MILLIS + elapsedMillis)).isEqualTo(expected);
    }
}
