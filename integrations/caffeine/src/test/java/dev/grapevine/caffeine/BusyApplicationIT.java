package dev.grapevine.caffeine;

import static org.awaitility.Awaitility.await;

import com.github.benmanes.caffeine.cache.Caffeine;
import dev.grapevine.Grapevine;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Test;

/** Real nodes, since a simulation has no executor for listeners. */
class BusyApplicationIT {
    private static ClusterCache<String, String> cacheOn(Grapevine node) {
        return ClusterCache.of(node, "c", Caffeine.newBuilder().build());
    }

    private static void assertEvictionArrives(Grapevine from, Grapevine to) {
        ClusterCache<String, String> cache = cacheOn(to);
        to.initialSync().join();
        cache.get("k", key -> "old");
        cacheOn(from).invalidate("k").join();
        await().until(() -> cache.getIfPresent("k") == null);
    }

    @Test
    void anEvictionArrivesWhileTheListenerExecutorIsBusy() {
        CompletableFuture<Void> busy = new CompletableFuture<>();
        try (ExecutorService onlyThread = Executors.newSingleThreadExecutor();
                Grapevine a = Grapevine.builder("a").start();
                Grapevine b = Grapevine.builder("b")
                        .seeds(a.address().toString())
                        .executor(onlyThread)
                        .start()) {
            onlyThread.execute(busy::join);
            try {
                assertEvictionArrives(a, b);
            } finally {
                busy.complete(null);
            }
        }
    }

    @Test
    void anEvictionArrivesDuringTheSetupCallback() {
        try (Grapevine a = Grapevine.builder("a").start()) {
            Grapevine.builder("b")
                    .seeds(a.address().toString())
                    .start(b -> assertEvictionArrives(a, b))
                    .close();
        }
    }
}
