package dev.grapevine.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.Ring;
import dev.grapevine.RingOptions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.event.Level;

/** What an operator reads when the first member starts and the last one stops. */
@Timeout(120)
class LifecycleLogIT {
    private final NodeLog log = new NodeLog(Level.INFO);

    @AfterEach
    void restoreLog() {
        log.close();
    }

    private List<String> linesOf(String member) {
        // A busy host may pause the process.
        return log.text()
                .lines()
                .filter(line -> line.contains(" - " + member) && !line.contains("was paused"))
                .toList();
    }

    private static Grapevine.Builder first(String name) {
        return Grapevine.builder(name).coldStartTimeout(Duration.ofSeconds(8));
    }

    @Test
    void theFirstMemberSaysOnceThatItIsAloneAndWarnsOfNothing() {
        try (Grapevine unseeded = first("unseeded").start();
                Grapevine silent = first("silent").seeds("127.0.0.1:1").start();
                Grapevine unlisted =
                        first("unlisted").seedProvider(context -> List.of()).start();
                Grapevine unnamed =
                        first("unnamed").seeds("orders.invalid:7946").start()) {
            List<Grapevine> nodes = List.of(unseeded, silent, unlisted, unnamed);
            List<Ring> rings = nodes.stream()
                    .map(node -> node.ring("jobs", RingOptions.exclusive(1)))
                    .toList();
            for (Grapevine node : nodes) node.initialSync(Duration.ofMinutes(1)).join();
            await().atMost(Duration.ofMinutes(1))
                    .until(() -> rings.stream()
                            .allMatch(ring -> ring.unavailableReason().isEmpty()));

            for (Grapevine node : nodes)
                assertThat(linesOf(node.name()))
                        .allMatch(line -> line.startsWith("INFO"))
                        .filteredOn(line -> line.contains("is alone"))
                        .hasSize(1);
            await().atMost(Duration.ofMinutes(1))
                    .untilAsserted(() -> assertThat(unnamed.health().reasons())
                            .anyMatch(reason -> reason.message().contains("DNS has no address for orders.invalid")));
        }
    }

    private static Grapevine withState(Grapevine.Builder builder) {
        Grapevine node = builder.start();
        node.initialSync(Duration.ofMinutes(1)).join();
        node.state().lwwMap("prices", Codec.STRING).put(node.name(), "3").join();
        return node;
    }

    @Test
    void onlyTheLastMemberWithStateAndNoDirectoryWarnsThatTheStateEnds(@TempDir Path directory) {
        Grapevine.start("empty").close();
        withState(Grapevine.builder("durable").dataDirectory(directory)).close();
        try (Grapevine last = withState(Grapevine.builder("last"))) {
            withState(Grapevine.builder("early").seeds(last.address().toString()))
                    .close();
        }

        assertThat(log.text().lines().filter(line -> line.contains("ends with it")))
                .singleElement()
                .asString()
                .startsWith("WARN")
                .contains("last stops", "1 collection");
    }

    @Test
    void membersThatStopTogetherWarnToo() {
        try (Grapevine a = withState(Grapevine.builder("a"));
                Grapevine b = withState(Grapevine.builder("b").seeds(a.address().toString()))) {
            CompletableFuture.allOf(a.leave(), b.leave()).join();
        }

        assertThat(log.text()).contains("ends with it");
    }
}
