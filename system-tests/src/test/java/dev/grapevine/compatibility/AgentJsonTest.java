package dev.grapevine.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Service;
import dev.grapevine.Service.Health;
import dev.grapevine.agent.catalog.ExternalRecord;
import dev.grapevine.agent.catalog.ExternalRecord.OfResult.Outcome;
import dev.grapevine.agent.health.CheckSpec;
import dev.grapevine.agent.http.Json;
import java.io.IOException;
import java.lang.reflect.Constructor;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** The JSON that agents exchange. Its keys are the names of record components, so a mere renaming would break an upgrade. */
class AgentJsonTest {
    private static final String PACKAGE = "dev.grapevine.agent.";
    private static final String PROBE = """
        {"http": "https://db/health", "method": "POST", "header": {"a": ["b"]}, "body": "c", "tlsSkipVerify": true,
         "tlsServerName": "d", "disableRedirects": true, "tcp": "db:1", "tcpUseTls": true, "udp": "db:2", "grpc": "db:3",
         "grpcUseTls": true, "h2ping": "db:4", "h2pingUseTls": true, "interval": "10s", "timeout": 5000000000,
         "successBeforePassing": 1, "failuresBeforeWarning": 2, "failuresBeforeCritical": 3,
         "deregisterCriticalServiceAfter": "1m", "outputMaxSize": 4}""";

    /** Returns one line per type: its name, a space and a sample. */
    static List<String> record() throws ReflectiveOperationException {
        Service.Check check = new Service.Check("id", "name", Health.WARNING, "output", "http", "notes");
        Service service =
                Service.named("db").address("host").port(5432).tags("a").metadata(Map.of("team", "shop"));
        return Stream.of(
                        create("api.EventEndpoints$EventMessage", "id", "deploy", "djc=", "node", "service", "tag"),
                        create("api.DeliveryTracer$MessageId", "topic", "origin", 1L),
                        create("api.DeliveryTracer$Arrival", "from", 2, 3L),
                        create("health.CheckResult", Health.WARNING, "output"),
                        Json.read(PROBE.getBytes(UTF_8), CheckSpec.class),
                        new ExternalRecord.OfHost("name", "id", "host", Map.of("wan", "other"), Map.of("rack", "1")),
                        new ExternalRecord.OfService(service, List.of("id")),
                        new ExternalRecord.OfRemovedCheck("id"),
                        new ExternalRecord.OfCheck("db", check, "{}"),
                        new ExternalRecord.OfResult("id", 1, "a", 2, "b", Outcome.SUSPECT, "output", Set.of(3), 4, 5))
                .map(value -> value.getClass().getName().substring(PACKAGE.length()) + " "
                        + new String(Json.write(value), UTF_8))
                .toList();
    }

    private static Object create(String type, Object... components) throws ReflectiveOperationException {
        Constructor<?> constructor = Formats.load(PACKAGE + type).getDeclaredConstructors()[0];
        constructor.setAccessible(true);
        return constructor.newInstance(components);
    }

    /** After renaming a class, rename it in the samples too. Their JSON never changes. */
    @ParameterizedTest
    @MethodSource("samples")
    void aSampleKeepsItsValuesAndMayGainAField(String sample) {
        String[] typeAndJson = sample.split(" ", 2);
        String later = typeAndJson[1].replaceFirst("}$", ",\"ofALaterRelease\":1}");

        Object value = Json.read(later.getBytes(UTF_8), Formats.load(PACKAGE + typeAndJson[0]));

        assertThat(leaves(Json.write(value))).containsAllEntriesOf(leaves(typeAndJson[1].getBytes(UTF_8)));
    }

    static List<String> samples() throws IOException {
        List<String> samples = new ArrayList<>();
        for (Path release : Releases.all()) samples.addAll(Files.readAllLines(release.resolve("agent-json.txt")));
        return samples;
    }

    private static Map<String, JsonNode> leaves(byte[] json) {
        Map<String, JsonNode> byPath = new TreeMap<>();
        addLeaves("", JsonMapper.shared().readTree(json), byPath);
        return byPath;
    }

    private static void addLeaves(String path, JsonNode node, Map<String, JsonNode> byPath) {
        if (node.isObject()) node.forEachEntry((name, child) -> addLeaves(path + "/" + name, child, byPath));
        else byPath.put(path, node);
    }
}
