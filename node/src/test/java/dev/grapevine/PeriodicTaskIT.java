package dev.grapevine;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PeriodicTaskIT {
    @Test
    void anExceptionDoesNotEndTheRepetition() {
        try (Grapevine node = Grapevine.builder("a").bind("127.0.0.1:0").start()) {
            AtomicInteger runs = new AtomicInteger();
            node.every(Duration.ofMillis(5), () -> {
                if (runs.incrementAndGet() == 1) throw new IllegalStateException("thrown by the test");
            });
            await().until(() -> runs.get() >= 3);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aStageThatBlocksAfterATimeoutStopsNoTimerOfTheNode(boolean isFutureOfNode) {
        CompletableFuture<Void> unblocked = new CompletableFuture<>();
        try (Grapevine node = Grapevine.builder("a").bind("127.0.0.1:0").start()) {
            AtomicBoolean isBlocked = new AtomicBoolean();
            CompletableFuture<Void> call = isFutureOfNode ? node.newFuture() : new CompletableFuture<>();
            var unused = call.whenComplete((result, timeout) -> {
                isBlocked.set(true);
                unblocked.join();
            });
            unused = call.orTimeout(1, MILLISECONDS);
            try {
                await().untilTrue(isBlocked);

                AtomicInteger runs = new AtomicInteger();
                node.every(Duration.ofMillis(5), runs::incrementAndGet);
                var stage = node.newFuture().thenApply(String::valueOf).orTimeout(5, MILLISECONDS);

                await().until(() -> runs.get() >= 3);
                await().until(stage::isCompletedExceptionally);
            } finally {
                unblocked.complete(null);
            }
        }
    }
}
