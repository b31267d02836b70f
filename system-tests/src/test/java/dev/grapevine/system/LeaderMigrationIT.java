package dev.grapevine.system;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The example {@code LeaderMigration} with fabric8's election on a real API server. Run it with {@code scripts/long-runs spring}. */
@Tag("long")
@Timeout(1_800)
class LeaderMigrationIT {
    @Test
    void eachLeaderStopsBeforeTheNextStarts(@TempDir Path directory) throws Exception {
        SpringBuild build = SpringBuild.kubernetesClient(directory, SpringBuild.Release.BOOT_4)
                .withGrapevine()
                .withModules(List.of("examples"))
                .compile("Leaders");
        try (KubernetesApiServer server = new KubernetesApiServer(directory);
                Grapevine seed = Grapevine.builder("seed").cluster("shop").start()) {
            List<String> command = new ArrayList<>(build.command("Leaders"));
            command.addAll(List.of(server.url(), server.caFile().toString(), "127.0.0.1:" + seed.port()));

            List<String> events = ChildProcess.run(0, new ProcessBuilder(command), Duration.ofMinutes(10))
                    .lines()
                    .filter(line -> line.matches("(starts|stops) .*"))
                    .toList();

            System.out.println(events);
            assertThat(String.join(" ", events))
                    .matches("(starts (\\S+) stops \\2 )+starts \\S+")
                    .containsSubsequence("starts lease", "starts both", "starts lock", "starts both", "starts lease");
        }
    }
}
