package dev.grapevine.examples.dynamo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.grapevine.examples.dynamo.demo.NodeProcess;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A real process on LMDB. */
class DurabilityIT {
    private static final String[] ALONE = {"-n=1", "-r=1", "-w=1", "--max-mib=1"};

    @Test
    void whatWasAcknowledgedSurvivesAFullDatabaseAndAKill(@TempDir Path directory) throws Exception {
        String value = "x".repeat(50_000);
        int acknowledged = 0;
        try (NodeProcess node = new NodeProcess("a", directory, ALONE)) {
            await().atMost(Duration.ofMinutes(2))
                    .until(() -> node.get("/keys/0").status() == 404);
            NodeProcess.Reply reply;
            while ((reply = node.put("/keys/" + acknowledged, value, null)).status() == 200)
                assertThat(++acknowledged).as("values in 1 MiB").isLessThan(21);
            assertThat(acknowledged).isPositive();
            assertThat(reply.status()).isEqualTo(503);
            assertThat(reply.body().toString()).contains("cannot write to its disk");
            assertThatThrownBy(() -> new LmdbStorage(directory.resolve("a"), 1 << 20))
                    .hasMessageContaining("in use");
        }
        try (NodeProcess node = new NodeProcess("a", directory, "-n=1", "-r=1", "-w=1")) {
            await().atMost(Duration.ofMinutes(2))
                    .until(() -> node.get("/keys/0").status() != 503);
            for (int key = 0; key < acknowledged; key++)
                assertThat(node.get("/keys/" + key)
                                .body()
                                .path("values")
                                .path(0)
                                .asString())
                        .isEqualTo(value);
            assertThat(node.get("/keys/" + acknowledged).status()).isEqualTo(404);
            assertThat(node.put("/keys/" + acknowledged, value, null).status()).isEqualTo(200);
        }
    }
}
