package dev.grapevine.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class WorkerPoolTest {
    private final WorkerPool pool =
            new WorkerPool(1, Thread.ofPlatform().daemon().factory());

    @Test
    void tasksThatComputeOrBlockHoldUpNoOther() throws Exception {
        CompletableFuture<Boolean> last = new CompletableFuture<>();
        pool.execute(() -> {
            while (!last.isDone()) Thread.onSpinWait();
        });
        for (int i = 0; i < 50; i++)
            pool.execute(() -> {
                synchronized (last) {
                    last.join();
                }
            });
        pool.execute(() -> last.complete(true));
        assertThat(last.get()).isTrue();
    }

    @Test
    void everyTaskOfConcurrentProducersRunsWithoutTheInterruptOfAnother() throws Exception {
        CountDownLatch remaining = new CountDownLatch(4 * 5_000);
        Runnable task = () -> {
            if (!Thread.currentThread().isInterrupted()) remaining.countDown();
            Thread.currentThread().interrupt();
        };
        for (int producer = 0; producer < 4; producer++)
            pool.execute(() -> {
                for (int i = 0; i < 5_000; i++) pool.execute(task);
            });
        remaining.await();
    }

    @Test
    void tasksSurviveAThreadThatCannotBeStarted() throws Exception {
        AtomicInteger attempts = new AtomicInteger();
        WorkerPool limited = new WorkerPool(1, work -> {
            if (attempts.incrementAndGet() != 2) throw new OutOfMemoryError("unable to create native thread");
            return Thread.ofPlatform().daemon().unstarted(work);
        });
        CountDownLatch remaining = new CountDownLatch(3);
        for (int i = 0; i < 3; i++) limited.execute(remaining::countDown);
        remaining.await();
    }
}
