package dev.grapevine.serf.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the retry of a failed write, which runs on a real timer. */
class SnapshotFileIT {
    @Test
    void retriesAFailedWrite(@TempDir Path folder) throws Exception {
        Path path = folder.resolve("snapshot");
        List<String> warnings = new CopyOnWriteArrayList<>();
        try (SnapshotFile file = SnapshotFile.open(path, true, warnings::add)) {
            Thread.currentThread().interrupt(); // makes this thread's writes fail, as a full disk would
            file.add("alive: a 127.0.0.1:7");
            file.add("leave");
            assertThat(Thread.interrupted()).isTrue();
            assertThat(warnings).hasSize(1);
            assertThat(path).content().doesNotContain("alive: a");
            await().atMost(Duration.ofSeconds(30))
                    .until(() -> Files.readString(path).contains("alive: a"));
            assertThat(path).content().startsWith("alive: a 127.0.0.1:7\n");
        }
    }
}
