package dev.grapevine.serf.agent;

import static dev.grapevine.serf.agent.SerfProcess.Kind.REAL;
import static dev.grapevine.system.Conditions.within;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.cli.Main;
import dev.grapevine.inspect.RunningInspector;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Checks that {@code grapevine inspect serf} sees the agents' views without becoming a member. */
@Tag("serf")
@Timeout(300)
class InspectSerfIT {
    private static final String KEY = "AAECAwQFBgcICQoLDA0ODw==";

    private static final String NEW_KEY = "EBESExQVFhcYGRobHB0eHw==";

    @AutoClose
    private final LoopbackAgents fixture = new LoopbackAgents();

    @ParameterizedTest
    @EnumSource(SerfProcess.Kind.class)
    void inspectsAnEncryptedCluster(SerfProcess.Kind kind, @TempDir Path folder) throws Exception {
        SerfProcess first = fixture.start(kind, "first", "-encrypt=" + KEY, "-tag=role=web", "-profile=local");
        SerfProcess second = fixture.joinLocal(kind, "second", "-encrypt=" + KEY);
        first.awaitStatus("second", "alive", Duration.ofSeconds(60));
        Path key = Files.writeString(folder.resolve("key"), KEY);
        assertThat(inspect(0, fixture.ip(1), key))
                .startsWith("Serf cluster is healthy")
                .contains("role=web", "2 alive", "agree that every member is alive");

        try (RunningInspector inspector =
                new RunningInspector("serf", fixture.ip(1), "--key-file", key.toString(), "--ignore=tcp")) {
            // A ping that times out on a busy machine is repeated after half a minute.
            within(Duration.ofMinutes(2))
                    .until(() -> !inspector.await("/v1/members", "second").contains("\"rttMillis\":null"));
            JsonNode members = JsonMapper.shared().readTree(inspector.await("/v1/members", "second"));
            assertThat(members.findValues("rttMillis"))
                    .extracting(rtt -> rtt.asDouble() > 0)
                    .containsExactly(false, true);
            second.close();
            first.awaitStatus("second", "failed", Duration.ofSeconds(120));
            inspector.await("/v1/why/second", "failed in the view of first");
        }
        assertThat(inspect(1, fixture.ip(1), key))
                .startsWith("Serf cluster is degraded: 1 of 2 members is failed or cut off (second)");
        assertThat(first.members()).as("the inspector is not a member").hasSize(2);
    }

    @Test
    @Tag("long")
    void theTestOfTcpWorksBetweenSerfAndOurAgent() throws Exception {
        SerfProcess first = fixture.start(REAL, "first", "-profile=local");
        fixture.joinLocal(SerfProcess.Kind.OURS, "second");
        first.awaitAlive(2);
        try (RunningInspector inspector = new RunningInspector("serf", fixture.ip(1), "--probe-tcp")) {
            inspector.await("/v1/state", "is healthy");
        }
    }

    @Test
    void followsAKeyRotationAndOutlivesItsFirstContact(@TempDir Path folder) throws Exception {
        SerfProcess first = fixture.start(REAL, "first", "-encrypt=" + KEY, "-profile=local");
        SerfProcess second = fixture.joinLocal(REAL, "second", "-encrypt=" + KEY);
        first.awaitAlive(2);
        Path key = Files.writeString(folder.resolve("key"), KEY);
        try (RunningInspector inspector =
                new RunningInspector("serf", fixture.ip(1), "--key-file", key.toString(), "--ignore=tcp")) {
            inspector.await("/v1/state", "is healthy");
            for (String step : List.of("-install=" + NEW_KEY, "-use=" + NEW_KEY, "-remove=" + KEY))
                assertThat(second.run(REAL, "keys", step).status()).isZero();
            assertThat(inspector.await("/v1/state", "no known member responds"))
                    .contains("health is unknown", "if the key was rotated");
            assertThat(inspector.await("/v1/members", "second")).doesNotContain("alive");

            Files.writeString(key, "[\"" + NEW_KEY + "\"]"); // the format of a keyring file
            inspector.await("/v1/state", "is healthy");
            first.kill();
            assertThat(inspector.await("/v1/state", "failed or cut off (first)"))
                    .contains(fixture.ip(2));

            second.kill();
            fixture.startAt(2, REAL, "second", "-encrypt=" + NEW_KEY); // it has forgotten the first
            inspector.await("/v1/state", "nor reported as failed (first)");
        }
    }

    private static String inspect(int expectedCode, String address, Path key) {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        int code = Main.run(
                new PrintWriter(out),
                new PrintWriter(err),
                "inspect",
                "serf",
                address,
                "--once",
                "--ignore=tcp",
                "--key-file",
                key.toString());
        assertThat(code).as(err.toString()).isEqualTo(expectedCode);
        return out.toString();
    }
}
