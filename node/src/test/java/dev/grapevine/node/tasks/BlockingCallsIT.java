package dev.grapevine.node.tasks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import dev.grapevine.Grapevine;
import dev.grapevine.runtime.ExtensionHost;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class BlockingCallsIT {
    /** While it is set, a thread that would inherit it fails as at the process's limit. Workers inherit nothing. */
    private static final InheritableThreadLocal<Boolean> AT_LIMIT = new InheritableThreadLocal<>() {
        @Override
        protected Boolean childValue(Boolean parent) {
            throw new OutOfMemoryError("unable to create native thread");
        }
    };

    @Test
    void aCallThatGetsNoThreadOfItsOwnStillRunsAndCanBeInterrupted() throws Exception {
        CountDownLatch started = new CountDownLatch(1);
        CompletableFuture<Throwable> ended = new CompletableFuture<>();
        Runnable hanging = () -> {
            started.countDown();
            try {
                new CountDownLatch(1).await();
            } catch (InterruptedException e) {
                ended.complete(e);
            }
        };
        try (Grapevine node = Grapevine.builder("a").start()) {
            var calls = new BlockingCalls("a", node.unwrap(ExtensionHost.class).driver(), false);
            CompletableFuture<BlockingCalls.Call> call = new CompletableFuture<>();
            AT_LIMIT.set(true);
            try {
                assertThatCode(() -> call.complete(calls.spawn("test", hanging)))
                        .doesNotThrowAnyException();
            } finally {
                AT_LIMIT.remove();
            }
            started.await();
            call.get().interrupt();
            assertThat(ended.get()).isInstanceOf(InterruptedException.class);
        }
    }
}
