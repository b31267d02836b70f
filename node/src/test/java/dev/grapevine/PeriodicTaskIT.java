package dev.grapevine;

import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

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
}
