package dev.grapevine.agent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class ConfigDirectoryIT {
    @RegisterExtension
    final TestAgents agents = new TestAgents();

    @TempDir
    Path directory;

    private Path write(String name, String json) throws IOException {
        return Files.writeString(directory.resolve(name), json.replace('\'', '"'));
    }

    private Map<String, Object> options() {
        return Map.of("config-dir", List.of(directory.toString()));
    }

    @Test
    void consulsFilesAreLoadedAndReloaded() throws Exception {
        write(
                "a-checks.json",
                "{'checks': [{'id': 'queue', 'name': 'Queue', 'service_id': 'db', 'ttl': '1h'}, {'name': 'disk', 'ttl': '1h'}]}");
        write(
                "db.json",
                "{'datacenter': 'x', 'services': [{'name': 'db', 'port': 5432, 'enable_tag_override': false}]}");
        Path web = write(
                "web.json",
                "{'service': {'name': 'web', 'port': 80, 'check': {'ttl': '1h', 'deregister_critical_service_after': '1h'}}}");
        write("README.md", "not a definition");
        Agent agent = agents.startReady("a", options());
        agents.awaitBody(agent, "/v1/health/service/db", "\"CheckID\":\"queue\"");
        agents.awaitBody(agent, "/v1/health/service/web", "\"CheckID\":\"disk\"");
        assertThat(Definitions.load(Settings.of(options(), null, Map.of()), false)
                        .warnings())
                .singleElement()
                .asString()
                .contains("db.json: ignoring datacenter");

        Files.delete(web);
        Path broken = write("cache.json", "{'service': {'name': 'cache', 'prot': 1}}");
        assertThat(agents.send(agent, "PUT", "/v1/agent/reload", "").body())
                .contains(broken + ": unknown field 'prot'");
        assertThat(agents.get(agent, "/v1/agent/services").body()).contains("web");
        write("cache.json", "{'service': {'name': 'cache', 'port': 1}}");
        agents.put(agent, "/v1/agent/reload", "");
        assertThat(agents.get(agent, "/v1/agent/services").body())
                .contains("cache")
                .doesNotContain("web");
    }

    @Test
    void anHclFileIsAnErrorThatSaysWhatToDo() throws Exception {
        write("web.hcl", "service { name = 'web' }");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> agents.start("a", options()))
                .withMessageContaining("consul services register web.hcl");
    }
}
