package dev.grapevine.serf.agent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ConfigFilesTest {
    @TempDir
    private Path folder;

    private String file(String name, String text) throws Exception {
        return Files.writeString(folder.resolve(name), text).toString();
    }

    @Test
    void filesInAFolderAreReadByNameAndFlagsWin() throws Exception {
        file("b.json", "{\"node_name\": \"from-b\", \"tags\": {\"dc\": \"2\"}, \"start_join\": [\"b\"]}");
        file(
                "a.json",
                "{\"node_name\": \"from-a\", \"tags\": {\"dc\": \"1\", \"os\": \"x\"}, \"start_join\": [\"a\"]}");
        file("ignored.txt", "{");
        AgentConfig config = read(
                List.of("-config-dir", folder.toString(), "-join=c", "-tag=os=y", "-retry-interval=2s", "-protocol=4"));
        assertThat(config.string("node_name")).isEqualTo("from-b");
        assertThat(config.tags()).isEqualTo(Map.of("dc", "2", "os", "y"));
        assertThat(config.strings("start_join")).containsExactly("a", "b", "c");
        assertThat(config.number("retry_interval")).isEqualTo(2_000_000_000L);
        assertThat(config.number("protocol")).isEqualTo(4);
        assertThat(config.string("bind")).isEqualTo("0.0.0.0");
    }

    @Test
    void acceptsMixedCaseKeysFractionsAndNulls() throws Exception {
        String odd = file(
                "odd.json",
                "{\"Node_Name\": \"x\", \"protocol\": 4.7, \"tags\": null, \"retry_interval\": \"\"} and so on");
        String nothing = file("null.json", "null");
        AgentConfig config = read(List.of("-config-file", odd, "-config-file", nothing));
        assertThat(config.string("node_name")).isEqualTo("x");
        assertThat(config.number("protocol")).isEqualTo(4);
        assertThat(config.tags()).isEmpty();
        assertThat(config.number("retry_interval")).isEqualTo(30_000_000_000L);
    }

    @Test
    void acceptsKeysOfNewerSerfReleases() throws Exception {
        String later = file(
                "later.json",
                "{\"validate_node_names\": true, \"mdns\": {\"interface\": \"eth1\", \"disable_ipv6\": true}}");
        AgentConfig config = read(List.of("-config-file", later));
        assertThat(config.string("mdns.interface")).isEqualTo("eth1");
        assertThat(config.isEnabled("mdns.disable_ipv6")).isTrue();
        String wrong = file("wrong.json", "{\"mdns\": {\"foo\": 1}}");
        assertThatThrownBy(() -> read(List.of("-config-file", wrong)))
                .hasMessageContaining("'mdns' has invalid keys: foo");
    }

    @Test
    void compressionIsOnByDefault() throws Exception {
        assertThat(read(List.of()).compression()).isTrue();
        assertThat(read(List.of("-disable-compression")).compression()).isFalse();
        String off = file("off.json", "{\"enable_compression\": false, \"MsgpackUseNewTimeFormat\": true}");
        assertThat(read(List.of("-config-file", off)).compression()).isFalse();
    }

    @Test
    void reportsUnknownKeysAndWrongTypes() throws Exception {
        String bogus = file("bogus.json", "{\"bogus\": 1, \"also\": 2}");
        assertThatThrownBy(() -> read(List.of("-config-file", bogus)))
                .hasMessage(
                        "Error decoding '" + bogus + "': 1 error(s) decoding:\n\n* '' has invalid keys: also, bogus");
        String wrong = file("wrong.json", "{\"protocol\": \"five\"}");
        assertThatThrownBy(() -> read(List.of("-config-file", wrong)))
                .hasMessageContaining("'protocol' expected type 'int', got string: five");
        String missing = folder.resolve("missing.json").toString();
        assertThatThrownBy(() -> read(List.of("-config-file", missing)))
                .hasMessage("Error reading '" + missing + "': " + missing + ": no such file or directory");
    }

    @Test
    void invalidJsonIsReportedWithItsLine() throws Exception {
        String broken = file("broken.json", "{\n  \"node_name\" \"x\"}");
        assertThatThrownBy(() -> read(List.of("-config-file", broken)))
                .hasMessageStartingWith("Error decoding '" + broken + "': invalid JSON at line 2");
    }

    @Test
    void handlersHaveFilters() {
        List<EventScript> scripts = EventScript.parse("member-join,user:deploy=echo a=b");
        assertThat(scripts)
                .containsExactly(
                        new EventScript(new EventFilter("member-join", ""), "echo a=b"),
                        new EventScript(new EventFilter("user", "deploy"), "echo a=b"));
        assertThat(EventScript.parse("run.sh")).containsExactly(new EventScript(new EventFilter("*", ""), "run.sh"));
        assertThat(new EventFilter("foo", "").isValid()).isFalse();
        assertThat(EventScript.parse("query:load=x").getFirst().description())
                .isEqualTo("Event 'query:load' invoking 'x'");
    }

    private static AgentConfig read(List<String> args) throws UserError {
        GoFlags flags = AgentConfig.flags();
        flags.parse(args);
        return AgentConfig.read(flags);
    }
}
