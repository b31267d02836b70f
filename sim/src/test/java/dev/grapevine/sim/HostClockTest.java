package dev.grapevine.sim;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class HostClockTest {
    private static final long SECOND = 1_000_000_000L;

    @Test
    void theMonotonicClockResumesWhereItStoppedEvenIfItsDriftChanged() {
        HostClock clock = new HostClock();
        clock.drift(0, -40_000_000);
        long stoppedAt = clock.localNanos(10 * SECOND);
        clock.drift(20 * SECOND, 40_000_000);
        clock.resume(30 * SECOND, 20 * SECOND, stoppedAt);
        assertThat(clock.localNanos(30 * SECOND)).isEqualTo(stoppedAt);
    }
}
