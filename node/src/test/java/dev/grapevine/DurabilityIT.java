package dev.grapevine;

import static dev.grapevine.Clusters.TIMEOUT;
import static dev.grapevine.Clusters.eventually;
import static dev.grapevine.Clusters.local;
import static dev.grapevine.Clusters.rumors;
import static dev.grapevine.Clusters.seed;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.grapevine.core.RejectionReason;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DurabilityIT {
    @Test
    void aRestartedNodeReturnsInANewerGenerationWithItsOwnEntries(@TempDir Path directory) throws Exception {
        long generation;
        try (Grapevine first =
                local("a").dataDirectory(directory).fsyncInterval(Duration.ZERO).start()) {
            first.state().nodeState(Codec.STRING).put("role", "old").get(10, TimeUnit.SECONDS);
            first.state().nodeState(Codec.STRING).put("role", "primary").get(10, TimeUnit.SECONDS);
            first.gossip(Codec.STRING, "not persisted").get(10, TimeUnit.SECONDS);
            generation = first.members().get(0).generation();
        }
        try (Grapevine b = local("b").start()) {
            BlockingQueue<String> received = rumors(b);
            try (Grapevine restarted =
                    local("a").dataDirectory(directory).seeds(seed(b)).start()) {
                restarted.awaitMembers(2, TIMEOUT);
                eventually(
                        "b knows what a owns",
                        () -> b.state().nodeState(Codec.STRING).get("a", "role").equals(Optional.of("primary")));
                assertThat(restarted.members().get(0).generation()).isGreaterThan(generation);
            }
            assertThat(received).isEmpty();
        }
    }

    @Test
    void aFailingDiskRejectsFlushAndClose(@TempDir Path directory) throws Exception {
        Grapevine node = local("a").dataDirectory(directory).start();
        LwwMap<String> map = node.state().lwwMap("m", Codec.STRING);
        // The node cannot create the directory again, because a file has its name.
        Files.move(directory.resolve("entries"), directory.resolve("moved"));
        Files.createFile(directory.resolve("entries"));
        AtomicReference<Throwable> failure = new AtomicReference<>();
        eventually("the node notices", () -> {
            map.put("k", "v").join();
            failure.set(catchThrowable(node.state().flush()::join));
            return failure.get() != null;
        });
        assertThat(failure.get()).cause().satisfies(DurabilityIT::isStorageFailure);
        assertThat(node.health()
                        .reason(NodeHealth.Kind.DISK_FAILING)
                        .orElseThrow()
                        .affected())
                .containsExactly(directory.toString());
        map.put("k", "only in memory").join();
        assertThat(catchThrowable(node::close)).satisfies(DurabilityIT::isStorageFailure);
        assertThat(node.isClosed()).isTrue();
    }

    private static void isStorageFailure(Throwable error) {
        assertThat(error)
                .isInstanceOfSatisfying(
                        RejectedException.class,
                        rejected -> assertThat(rejected.reason()).isEqualTo(RejectionReason.STORAGE));
        assertThat(error).hasCauseInstanceOf(IOException.class);
    }

    @Test
    void stateIsRestoredBeforeStartReturns(@TempDir Path directory) throws Exception {
        try (Grapevine first = local("a").dataDirectory(directory).start()) {
            for (int i = 0; i < 60; i++) // more than one restore batch
            first.state()
                        .lwwMap("large", Codec.BYTES)
                        .put("k" + i, new byte[50_000])
                        .get(10, TimeUnit.SECONDS);
            for (int i = 0; i < 100; i++)
                first.state().nodeState(Codec.STRING).put("k" + i, "old").get(10, TimeUnit.SECONDS);
            first.state().flush().get(10, TimeUnit.SECONDS);
        }
        try (Grapevine restarted = local("a").dataDirectory(directory).start()) {
            assertThat(restarted.state().status().size()).isEqualTo(160);
            restarted.state().nodeState(Codec.STRING).put("k99", "new").get(10, TimeUnit.SECONDS);
            assertThat(restarted.state().nodeState(Codec.STRING).get("a", "k99"))
                    .contains("new");
        }
    }

    @Test
    void aLostLogIsRefilledFromPeers(@TempDir Path directory) throws Exception {
        try (Grapevine b = local("b").start()) {
            try (Grapevine a =
                    local("a").dataDirectory(directory).seeds(seed(b)).start()) {
                a.awaitMembers(2, TIMEOUT);
                for (int i = 0; i < 50; i++)
                    (i % 2 == 0 ? a : b)
                            .state()
                            .lwwMap("l", Codec.STRING)
                            .put("k" + i, "v")
                            .get(10, TimeUnit.SECONDS);
                eventually(
                        "both have all",
                        () -> a.state().status().size() == 50
                                && b.state().status().size() == 50);
                a.state().flush().get(10, TimeUnit.SECONDS);
            }
            Files.delete(directory.resolve("entries/log"));
            try (Grapevine restarted =
                    local("a").dataDirectory(directory).seeds(seed(b)).start()) {
                eventually("it has all again", () -> restarted.state().status().size() == 50);
            }
        }
    }

    @Test
    void anUnusableDirectoryIsExplained(@TempDir Path directory) throws Exception {
        Path file = Files.writeString(directory.resolve("file"), "");
        assertThatThrownBy(() -> local("a").dataDirectory(file).start())
                .hasMessageContaining(file + " cannot be used as a data directory: it is a file");
        try (Grapevine first = local("a").dataDirectory(directory).start()) {
            assertThat(first.state().status().size()).isZero();
            assertThatThrownBy(() -> local("b").dataDirectory(directory).start())
                    .hasMessageContaining("in use by another node");
        }
    }

    @Test
    void aRestartRestoresNodeStateWithoutDeletedKeys(@TempDir Path directory) throws Exception {
        try (Grapevine first = local("a").dataDirectory(directory).start()) {
            first.state().nodeState(Codec.STRING).put("role", "primary").get(10, TimeUnit.SECONDS);
            first.state().nodeState(Codec.STRING).put("zone", "old").get(10, TimeUnit.SECONDS);
            first.state().nodeState(Codec.STRING).put("zone", "east").get(10, TimeUnit.SECONDS);
            first.state().nodeState(Codec.STRING).put("gone", "1").get(10, TimeUnit.SECONDS);
            first.state().nodeState(Codec.STRING).remove("gone").get(10, TimeUnit.SECONDS);
        }
        try (Grapevine b = local("b").start();
                Grapevine restarted =
                        local("a").dataDirectory(directory).seeds(seed(b)).start()) {
            restarted.awaitMembers(2, TIMEOUT);
            eventually(
                    "b has the node state of a",
                    () -> b.state().nodeState(Codec.STRING).asMap("a").size() == 2);
            assertThat(b.state().nodeState(Codec.STRING).get("a", "role")).contains("primary");
            assertThat(b.state().nodeState(Codec.STRING).get("a", "zone")).contains("east");
        }
    }

    @Test
    void sharedEntriesSurviveAFullClusterRestart(@TempDir Path directory) throws Exception {
        try (Grapevine a = local("a").dataDirectory(directory.resolve("a")).start();
                Grapevine b = local("b")
                        .dataDirectory(directory.resolve("b"))
                        .seeds(seed(a))
                        .start()) {
            b.awaitMembers(2, TIMEOUT);
            a.state().lwwMap("config", Codec.STRING).put("mode", "blue").get(10, TimeUnit.SECONDS);
            b.state().counter("visits").add(7).get(10, TimeUnit.SECONDS);
            a.state().set("drained", Codec.STRING).add("rack-7").get(10, TimeUnit.SECONDS);
            b.state().lwwMap("config", Codec.STRING).put("gone", "1").get(10, TimeUnit.SECONDS);
            b.state()
                    .lwwMap("config", Codec.STRING)
                    .remove("gone")
                    .get(10, TimeUnit.SECONDS)
                    .replicatedToAll()
                    .get(10, TimeUnit.SECONDS);
            eventually(
                    "both have all",
                    () -> a.state().counter("visits").value() == 7
                            && b.state().set("drained", Codec.STRING).contains("rack-7"));
            eventually(
                    "and the first",
                    () -> b.state().lwwMap("config", Codec.STRING).get("mode").isPresent());
        }
        try (Grapevine b = local("b").dataDirectory(directory.resolve("b")).start()) {
            eventually("b alone knows it all", () -> b.state().counter("visits").value() == 7);
            eventually(
                    "what a wrote too",
                    () -> b.state().lwwMap("config", Codec.STRING).get("mode").equals(Optional.of("blue")));
            assertThat(b.state().set("drained", Codec.STRING).contains("rack-7"))
                    .isTrue();
            assertThat(b.state().lwwMap("config", Codec.STRING).get("gone")).isEmpty();
            try (Grapevine c = local("c").seeds(seed(b)).start()) {
                eventually(
                        "and gives it to a new node",
                        () -> c.state().counter("visits").value() == 7);
                eventually(
                        "all of it",
                        () -> c.state()
                                .lwwMap("config", Codec.STRING)
                                .get("mode")
                                .isPresent());
            }
        }
    }
}
