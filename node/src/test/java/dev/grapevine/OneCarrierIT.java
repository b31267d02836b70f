package dev.grapevine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.store.ChildProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class OneCarrierIT {
    @Test
    void callbacksAndFuturesNeedNoCarrierOfVirtualThreads(@TempDir Path directory) throws Exception {
        try (ChildProcess child = ChildProcess.start(BusyCarrier.class, directory)) {
            assertThat(child.line()).isEqualTo("done");
        }
    }

    static final class BusyCarrier {
        private BusyCarrier() {}

        /** Arguments: the data directory. */
        public static void main(String[] arguments) throws Exception {
            System.setProperty("jdk.virtualThreadScheduler.maxPoolSize", "1");
            CompletableFuture<String> outcome =
                    new CompletableFuture<String>().completeOnTimeout("stuck", 60, TimeUnit.SECONDS);
            Thread.startVirtualThread(() -> {
                while (!outcome.isDone()) Thread.onSpinWait();
            });

            Grapevine node =
                    Grapevine.builder("a").dataDirectory(Path.of(arguments[0])).start();
            RpcMethod<String, String> echo = node.rpc().method("echo", Codec.STRING, Codec.STRING);
            echo.onRequest(request -> request.respond(request.value()));
            node.onRumor(
                    Codec.STRING,
                    rumor -> node.state()
                            .lwwMap("m", Codec.STRING)
                            .put("k", "v")
                            .thenCompose(written -> node.state().flush())
                            .thenCompose(flushed -> echo.request("a", rumor.value(), Duration.ofMinutes(1)))
                            .thenAccept(response -> outcome.complete(response.value())));
            node.gossip(Codec.STRING, "done");
            ChildProcess.report(outcome.get());
        }
    }
}
