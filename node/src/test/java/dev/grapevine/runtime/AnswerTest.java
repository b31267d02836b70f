package dev.grapevine.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

class AnswerTest {
    private static final Executor NEVER = task -> {
        throw new AssertionError("another thread was asked");
    };

    private final Answer<Thread> answer = new Answer<>(result -> Thread.currentThread());

    /** Runs {@code then} once a thread waits for the answer, and returns what that thread got. */
    private CompletableFuture<Thread> whileOneWaits(Runnable then) {
        CompletableFuture<Thread> got = new CompletableFuture<>();
        Thread waiter = Thread.ofPlatform().daemon().start(() -> {
            try {
                got.complete(answer.join());
            } catch (Throwable failed) {
                got.completeExceptionally(failed);
            }
        });
        while (!waiter.getState().name().endsWith("WAITING")) Thread.onSpinWait();
        then.run();
        return got.thenApply(thread -> {
            assertThat(thread).isSameAs(waiter);
            return thread;
        });
    }

    @Test
    void aThreadThatWaitsWithoutALimitHelpsFirst() {
        AtomicReference<Answer<Thread>> asked = new AtomicReference<>();
        asked.set(new Answer<>(
                result -> Thread.currentThread(), hasArrived -> asked.get().arrived("done", NEVER)));
        assertThat(asked.get().join()).isSameAs(Thread.currentThread());
    }

    @Test
    void aWaitingThreadConvertsTheAnswerItself() throws Exception {
        whileOneWaits(() -> answer.arrived("yes", NEVER)).get(10, TimeUnit.SECONDS);
    }

    @Test
    void withoutAWaitingThreadAnotherOneCompletesIt() {
        answer.arrived("yes", Runnable::run);
        assertThat(answer).isCompletedWithValue(Thread.currentThread());
    }

    @Test
    void aWaitingThreadSeesThatTheApplicationEndsTheFuture() {
        var got = whileOneWaits(() -> answer.cancel(false));
        assertThatThrownBy(() -> got.get(10, TimeUnit.SECONDS)).hasRootCauseInstanceOf(CancellationException.class);
    }

    @Test
    void aThreadThatGaveUpWaitingDoesNotHoldTheAnswerBack() {
        assertThatThrownBy(() -> answer.get(1, TimeUnit.MILLISECONDS)).isInstanceOf(TimeoutException.class);
        answer.arrived(new IllegalStateException("no"), Runnable::run);
        assertThatThrownBy(answer::join)
                .isInstanceOf(CompletionException.class)
                .hasCauseInstanceOf(IllegalStateException.class);
    }
}
