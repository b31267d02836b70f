package dev.grapevine.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class PollingTest {
    private final Polling polling = new Polling(0);
    private long nowNanos;
    private long awakeNanos;
    private int sleeps;

    /** Plays a loop to which work comes after equal waits, and counts from zero. */
    private void work(int times, long waitNanos) {
        awakeNanos = 0;
        sleeps = 0;
        for (int i = 0; i < times; i++) {
            long next = nowNanos + waitNanos;
            for (; nowNanos < next && polling.staysAwake(nowNanos); nowNanos += 1_000) awakeNanos += 1_000;
            if (nowNanos < next) sleeps++;
            nowNanos = next;
            polling.found();
        }
    }

    @Test
    void aLoopStaysAwakeWhileWorkFollowsClosely() {
        work(200, 50_000);
        work(1_000, 50_000);
        assertThat(sleeps).isZero();
    }

    @Test
    void aLoopThatWouldWaitInVainSleeps() {
        work(200, 50_000);
        work(10_000, 150_000);
        assertThat(awakeNanos / 10_000).isLessThan(2_000);
    }

    @Test
    void shortBurstsKeepNoLoopAwake() {
        long pausesAwakeNanos = 0;
        for (int i = 0; i < 1_000; i++) {
            work(3, 10_000);
            work(1, 1_000_000);
            pausesAwakeNanos += awakeNanos;
        }
        assertThat(pausesAwakeNanos / 4_000).isLessThan(2_000);
    }

    @Test
    void aLoopSleepsBesideAThreadThatComputes() {
        work(200, 50_000);
        polling.yielded(nowNanos - 3_000_000, nowNanos);
        work(580, 50_000);
        assertThat(awakeNanos).isZero();
        work(200, 50_000);
        assertThat(awakeNanos).isPositive();
    }
}
