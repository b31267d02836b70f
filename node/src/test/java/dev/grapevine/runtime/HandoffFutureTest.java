package dev.grapevine.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
class HandoffFutureTest {
    private final HandoffFuture<String> future = new HandoffFuture<>(TracedFuture.Contexts.NONE, false);
    private final Runnable completion =
            () -> future.complete(Thread.currentThread().getName());

    private static Future<String> blockedIn(Callable<String> wait) {
        FutureTask<String> result = new FutureTask<>(wait);
        Thread waiter = Thread.ofPlatform().name("waiter").daemon().start(result);
        while (LockSupport.getBlocker(waiter) == null) LockSupport.parkNanos(100_000);
        return result;
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void theOnlyWaiterCompletesIt(int way) throws Exception {
        assertThat(future.tryHandOff(completion)).isFalse();
        List<Callable<String>> waits = List.of(future::join, future::get, () -> future.get(1, TimeUnit.HOURS));
        Future<String> result = blockedIn(waits.get(way));
        assertThat(future.tryHandOff(completion)).isTrue();
        assertThat(result.get()).isEqualTo("waiter");
    }

    @Test
    void aWaiterIsNotGivenTheDependentStagesOfOthers() throws Exception {
        Future<String> result = blockedIn(future::join);
        future.thenRun(() -> {});
        assertThat(future.tryHandOff(completion)).isFalse();
        future.complete("worker");
        assertThat(result.get()).isEqualTo("worker");
    }

    @Test
    void aWaiterThatHasTimedOutIsGivenNothing() {
        assertThatThrownBy(() -> future.get(1, TimeUnit.NANOSECONDS)).isInstanceOf(TimeoutException.class);
        assertThat(future.tryHandOff(completion)).isFalse();
    }

    @Test
    void aWaiterThatWasInterruptedIsGivenNothing() {
        Thread.currentThread().interrupt();
        assertThatThrownBy(future::get).isInstanceOf(InterruptedException.class);
        assertThat(future.tryHandOff(completion)).isFalse();
    }

    @Test
    void aWaitThatEndsEarlyCancelsOnlyAResource() {
        for (boolean isResource : List.of(false, true)) {
            HandoffFuture<String> timedOut = new HandoffFuture<>(TracedFuture.Contexts.NONE, isResource);
            assertThatThrownBy(() -> timedOut.get(1, TimeUnit.NANOSECONDS)).isInstanceOf(TimeoutException.class);
            HandoffFuture<String> interrupted = new HandoffFuture<>(TracedFuture.Contexts.NONE, isResource);
            Thread.currentThread().interrupt();
            assertThatThrownBy(interrupted::get).isInstanceOf(InterruptedException.class);
            assertThat(List.of(timedOut.isCancelled(), interrupted.isCancelled()))
                    .containsOnly(isResource);
        }
    }
}
