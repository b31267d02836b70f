package dev.grapevine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.grapevine.core.RejectionReason;
import java.lang.ref.WeakReference;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Another thread can always be a moment too late for {@code close()}. */
class ClosedNodeIT {
    @Test
    void aWriteAfterCloseFailsItsFutureAndDoesNotThrow() {
        Grapevine node = Grapevine.start("a");
        LwwMap<String> map = node.state().lwwMap("config", Codec.STRING);
        node.close();

        for (String key : new String[] {"first", "second"})
            assertThat(map.put(key, "value"))
                    .failsWithin(Duration.ofSeconds(30))
                    .withThrowableOfType(ExecutionException.class)
                    .withMessageContaining("a is closed");
    }

    @Test
    void aRequestIsAbortedIfItWasUnderWayAndRejectedIfNot() throws Exception {
        Grapevine node = Grapevine.start("a");
        RpcMethod<String, String> method = node.rpc().method("m", Codec.STRING, Codec.STRING);
        CompletableFuture<Void> handling = new CompletableFuture<>();
        CompletableFuture<Void> released = new CompletableFuture<>();
        method.onRequest(request -> {
            handling.complete(null);
            released.join();
        });
        try {
            CompletableFuture<?> underWay = method.request("a", "", Duration.ofHours(1));
            handling.get(60, TimeUnit.SECONDS);
            node.kill();
            assertThatThrownBy(underWay::join)
                    .cause()
                    .isInstanceOfSatisfying(
                            RpcException.class, e -> assertThat(e.reason()).isEqualTo(RpcException.Reason.ABORTED));
            assertThatThrownBy(method.request("a", "")::join)
                    .cause()
                    .isInstanceOfSatisfying(
                            RejectedException.class, e -> assertThat(e.reason()).isEqualTo(RejectionReason.CLOSED));
        } finally {
            released.complete(null);
        }
    }

    @Test
    void noTimerKeepsAClosedNodeOnTheHeap(@TempDir Path directory) {
        WeakReference<Grapevine> closed = startAndClose(directory);
        await().atMost(Duration.ofSeconds(30)).until(() -> {
            System.gc();
            return closed.refersTo(null);
        });
    }

    private static WeakReference<Grapevine> startAndClose(Path directory) {
        try (Grapevine node = Grapevine.builder("a").dataDirectory(directory).start()) {
            return new WeakReference<>(node);
        }
    }
}
