package dev.grapevine.agent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.grapevine.Grapevine;
import dev.grapevine.core.GossipMode;
import dev.grapevine.settings.Setting;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SettingsTest {
    private static Settings settings(Map<String, String> variables) {
        return Settings.of(Map.of(), null, variables);
    }

    @Test
    void valuesOfEveryTypeReachTheBuilder() {
        Map<String, Object> received = new HashMap<>();
        Grapevine.Builder builder = (Grapevine.Builder) Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {Grapevine.Builder.class, Setting.Target.class},
                (proxy, method, arguments) -> {
                    received.put(((Setting<?>) arguments[0]).name(), arguments[1]);
                    return proxy;
                });

        NodeOptions.apply(
                settings(Map.of(
                        "GRAPEVINE_FANOUT", "3",
                        "GRAPEVINE_GOSSIP_MODE", "push",
                        "GRAPEVINE_GOSSIP_INTERVAL", "50ms",
                        "GRAPEVINE_PHI_ACCRUAL", "8.5",
                        "GRAPEVINE_HEAP_BYTES", "256MiB",
                        "GRAPEVINE_DISABLE_INSPECTION", "true",
                        "GRAPEVINE_TLS_DENY", "a,b",
                        "GRAPEVINE_JOIN", "a:1,b:2")),
                builder);

        assertThat(received)
                .containsAllEntriesOf(Map.of(
                        "fanout",
                        3L,
                        "gossip-mode",
                        GossipMode.PUSH,
                        "gossip-interval",
                        Duration.ofMillis(50),
                        "phi-accrual",
                        8.5,
                        "heap-bytes",
                        256L << 20,
                        "disable-inspection",
                        true,
                        "tls.deny",
                        List.of("a", "b"),
                        "seeds",
                        List.of("a:1", "b:2")))
                .containsEntry("reap-failed-after", Duration.ofDays(3))
                .doesNotContainKey("probe-interval");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            GRAPEVINE_FANOUT             | 33       | fanout must be from 1 to 32: 33
            GRAPEVINE_FANOUT             | 2.7      | fanout = 2.7 is not an integer
            GRAPEVINE_DISABLE_INSPECTION | maybe    | disable-inspection = maybe is not true or false
            GRAPEVINE_GOSSIP_MODE        | shout    | gossip-mode = shout is not one of push, pull, push-pull
            GRAPEVINE_PROBE_INTERVAL     | 0s       | probe-interval must be positive and at most ten years: 0s
            GRAPEVINE_TOPIC_BUFFER_BYTES | 1MiB     | topic-buffer-bytes must be at least 2 MiB: 1048576
            GRAPEVINE_KEY                | short    | key must be 32 bytes in Base64
            GRAPEVINE_JOIN               | a:b      | join: invalid seed "a:b"
            GRAPEVINE_BIND               | fanout   | invalid bind address "fanout"
            GRAPEVINE_ADVERTISE          | my dataDirectory | invalid advertise address "my dataDirectory"
            """)
    void anErrorUsesTheAgentsNameAndLeavesTheValueAlone(String variable, String value, String message) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> settings(Map.of(variable, value)))
                .withMessageStartingWith(message);
    }

    @ParameterizedTest
    @CsvSource({
        "GRAPEVINE_DATA_DIR, x, 1",
        "GRAPEVINE_TAGS, x, 1",
        "GRAPEVINE_HTTP_PORT, 8500, 1",
        "GRAPEVINE_DATA_DIRECTORY, x, 0",
        "GRAPEVINE_OPTS, -Xmx1g, 0",
        "GRAPEVINE_SERVICE_HOST, 192.0.2.1, 0",
        "GRAPEVINE_UI_PORT_8500_TCP_PROTO, tcp, 0",
        "GRAPEVINE_UI_PORT, tcp://192.0.2.1:8500, 0",
        "HOME, x, 0"
    })
    void aVariableThatSetsNothingIsNamed(String variable, String value, int unknown) {
        assertThat(Settings.of(Map.of(), null, Map.of(variable, value)).unknownVariables())
                .hasSize(unknown);
    }

    @Test
    void aTagThatLooksLikeANumberIsKeptAsWritten(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("agent.conf"), """
                tags { version = 1.10, rack = 007, "example.com/team" = shop }
                services = [{ name = web, port = 80, tags = [2.0], meta { version = 1.10 } }]
                """);
        Settings settings = Settings.of(Map.of(), file, Map.of());
        assertThat(settings.getMap("tags"))
                .isEqualTo(Map.of("version", "1.10", "rack", "007", "example.com/team", "shop"));
        assertThat(settings.services().getFirst().tags()).containsExactly("2.0");
        assertThat(settings.services().getFirst().meta()).isEqualTo(Map.of("version", "1.10"));
    }

    @Test
    void aTagWithAnUnquotedDotIsRejected(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("agent.conf"), "tags { app.name = shop }");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Settings.of(Map.of(), file, Map.of()))
                .withMessageStartingWith("tags.app must be text");
    }

    @Test
    void theSpacesInAListAreNotPartOfItsItems() {
        assertThat(settings(Map.of("GRAPEVINE_HTTP_NAMES", "a.example, b.example"))
                        .getList("http.names"))
                .containsExactly("a.example", "b.example");
    }
}
