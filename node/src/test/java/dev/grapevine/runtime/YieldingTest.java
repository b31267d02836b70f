package dev.grapevine.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class YieldingTest {
    private long nowNanos;
    private long yieldNanos = 1_000;
    private int yields;
    private int sleeps;
    private final Yielding yielding = new Yielding(() -> nowNanos, () -> {
        yields++;
        assertThat(Yielding.isAnybodyYielding()).isTrue();
        nowNanos += yieldNanos;
    });

    /** Plays a thread whose answers take equally long, and counts from zero. */
    private void ask(int times, long waitNanos) {
        yields = 0;
        sleeps = 0;
        for (int i = 0; i < times; i++) {
            long arrivalNanos = nowNanos + waitNanos;
            yielding.until(() -> nowNanos >= arrivalNanos);
            if (nowNanos < arrivalNanos) sleeps++;
            nowNanos = Math.max(nowNanos, arrivalNanos);
        }
    }

    @Test
    void aThreadDoesNotSleepForQuickAnswers() {
        ask(1_000, 30_000);
        assertThat(sleeps).isZero();
    }

    @Test
    void slowAnswersCostLessThanOneYieldEach() {
        ask(10_000, 500_000);
        assertThat(yields).isLessThan(5_000);
        ask(256, 30_000);
        ask(1_000, 30_000);
        assertThat(sleeps).as("once answers are quick again").isZero();
    }

    @Test
    void besideAThreadThatComputesFewAnswersWaitForItsTimeSlice() {
        yieldNanos = 3_000_000;
        ask(10_000, 100_000);
        assertThat(yields).isLessThan(50);
    }

    @Test
    void onePauseOfTheProcessChangesNothing() {
        ask(10, 30_000);
        yieldNanos = 3_000_000;
        ask(1, 30_000);
        yieldNanos = 1_000;
        ask(100, 30_000);
        assertThat(sleeps).isZero();
    }

    @Test
    void aVirtualThreadSleepsAtOnce() throws InterruptedException {
        Thread.ofVirtual().start(() -> ask(10, 30_000)).join();
        assertThat(sleeps).isEqualTo(10);
    }
}
