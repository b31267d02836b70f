package dev.grapevine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Providers that block, which the testkit cannot run. */
class SeedProviderIT {
    private static String notJoined(Grapevine node) {
        return node.health()
                .reason(NodeHealth.Kind.NOT_JOINED)
                .map(NodeHealth.Reason::message)
                .orElse("");
    }

    @Test
    void aHangingProviderBlocksNeitherAnotherOneNorClose() {
        Semaphore hang = new Semaphore(0);
        SeedProvider hanging = self -> {
            hang.acquireUninterruptibly();
            return List.of();
        };
        try (Grapevine a = Grapevine.start("a");
                Grapevine b = Grapevine.builder("b")
                        .seedProvider(hanging)
                        .seedProvider(self -> List.of("localhost:" + a.port()))
                        .start()) {
            b.initialSync().join();
            assertThat(b.liveMembers()).isEqualTo(2);
        } finally {
            hang.release(100);
        }
    }

    @Test
    @Tag("long")
    void aCallThatHangsIsInterruptedReportedAndRepeated() throws InterruptedException {
        CountDownLatch interrupted = new CountDownLatch(1);
        CountDownLatch repaired = new CountDownLatch(1);
        AtomicInteger calls = new AtomicInteger();
        SeedProvider provider = self -> {
            if (calls.incrementAndGet() == 1)
                try {
                    new CountDownLatch(1).await();
                } finally {
                    interrupted.countDown();
                }
            repaired.await();
            return List.of(self.address().toString());
        };
        try (Grapevine node = Grapevine.builder("a").seedProvider(provider).start()) {
            await().until(() -> notJoined(node).contains("has not answered yet"));
            await().atMost(Duration.ofSeconds(30)).until(() -> notJoined(node).contains("did not answer within 10 s"));
            interrupted.await();

            repaired.countDown();

            node.initialSync().join();
        }
    }
}
