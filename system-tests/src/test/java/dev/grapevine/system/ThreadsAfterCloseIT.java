package dev.grapevine.system;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.TlsOptions;
import dev.grapevine.tls.PemTlsProvider;
import dev.grapevine.tls.internal.CertificateAuthority;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs in a JVM of its own, since the nodes of a process share threads. */
class ThreadsAfterCloseIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @Test
    void noThreadOutlivesTheLastNodeUnlessItRunsTheApplicationsCode(@TempDir Path directory) throws Exception {
        CertificateAuthority ca = new CertificateAuthority(directory);
        ca.create(Instant.now().plus(Duration.ofDays(2)));
        ca.issue("node", List.of(), Instant.now().plus(Duration.ofDays(1)));
        List<String> command = new ArrayList<>(MemberJvm.command(128));
        command.addAll(List.of(Program.class.getName(), directory.toString()));

        assertThat(ChildProcess.run(0, new ProcessBuilder(command)))
                .containsSubsequence(
                        "after close: []",
                        "after kill: []",
                        "outlives its node: timed out",
                        "with a blocked handler: [grapevine-worker]");
    }

    static final class Program {
        private static final Set<Thread> AT_START = Thread.getAllStackTraces().keySet();

        public static void main(String[] args) {
            Path directory = Path.of(args[0]);
            try (Grapevine a = node("a", directory).start();
                    Grapevine b = node("b", directory)
                            .seeds("localhost:" + a.address().port())
                            .start()) {
                a.rpc().method("echo", Codec.STRING, Codec.STRING).onRequest(request -> request.respond(""));
                b.awaitMembers(2, TIMEOUT);
                b.rpc()
                        .method("echo", Codec.STRING, Codec.STRING)
                        .request("a", "", TIMEOUT)
                        .join();
            }
            printThreads("after close");

            Grapevine killed = node("a", directory).start();
            CompletableFuture<String> far = killed.<String>newFuture().orTimeout(1, TimeUnit.HOURS);
            killed.kill();
            printThreads("after kill");
            far.cancel(false);

            CompletableFuture<String> pending;
            try (Grapevine a = Grapevine.start("a")) {
                pending = a.<String>newFuture().completeOnTimeout("timed out", 1, TimeUnit.SECONDS);
            }
            System.out.println("a timeout that outlives its node: " + pending.join());

            CompletableFuture<Void> handling = new CompletableFuture<>();
            try (Grapevine a = Grapevine.start("a")) {
                var method = a.rpc().method("block", Codec.STRING, Codec.STRING);
                method.onRequest(request -> {
                    handling.complete(null);
                    new CompletableFuture<>().join();
                });
                method.request("a", "");
                handling.join();
            }
            printThreads("with a blocked handler");
        }

        private static Grapevine.Builder node(String name, Path directory) {
            return Grapevine.builder(name)
                    .advertise("localhost")
                    .dataDirectory(directory.resolve(name))
                    .tls(TlsOptions.of(new PemTlsProvider(
                            directory.resolve("ca.pem"),
                            directory.resolve("node.pem"),
                            directory.resolve("node.key"))));
        }

        /** Leaves out the JDK's own threads for the timeouts of futures. */
        private static void printThreads(String when) {
            System.out.println(when + ": "
                    + Thread.getAllStackTraces().keySet().stream()
                            .filter(thread -> !AT_START.contains(thread))
                            .map(thread -> thread.getName().replaceAll("-\\d+$", ""))
                            .filter(name -> !name.matches("ForkJoinPool.*|CompletableFutureDelayScheduler"))
                            .sorted()
                            .toList());
        }
    }
}
