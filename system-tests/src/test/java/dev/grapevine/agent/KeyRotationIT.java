package dev.grapevine.agent;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.cli.Main;
import dev.grapevine.management.Key;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class KeyRotationIT {
    private static final Key OLD = new Key("01".repeat(32));
    private static final Key NEW = new Key("02".repeat(32));

    @RegisterExtension
    final TestAgents agents = new TestAgents();

    @TempDir
    Path directory;

    private String newFile;

    @BeforeEach
    void writeKey() throws IOException {
        Files.writeString(directory.resolve("keys"), OLD.base64() + "\n" + NEW.base64());
        newFile = Files.writeString(directory.resolve("new.key"), NEW.base64() + "\n")
                .toString();
    }

    private Agent start(String name, String keys) {
        return agents.startReady(
                name,
                Map.of(
                        "key",
                        keys,
                        "allow-management-writes",
                        true,
                        "http.token",
                        TestAgents.TOKEN,
                        "data-directory",
                        directory.resolve(name).toString()));
    }

    private String keyring(int exitCode, Agent agent, String... arguments) {
        List<String> line = new ArrayList<>(List.of("keyring"));
        line.addAll(List.of(arguments));
        line.add("--addr=" + agent.node().address());
        line.add("--key-file=" + directory.resolve("keys"));
        StringWriter text = new StringWriter();
        PrintWriter writer = new PrintWriter(text, true);
        assertThat(Main.run(writer, writer, line.toArray(String[]::new)))
                .as(text::toString)
                .isEqualTo(exitCode);
        assertThat(text.toString()).doesNotContain(OLD.base64(), NEW.base64());
        return text.toString();
    }

    @Test
    void aRotationSurvivesARestartWithTheOldConfiguration() throws Exception {
        Agent a = start("a", OLD.base64());
        Agent b = start("b", OLD.base64());
        a.node().awaitMembers(2);
        assertThat(keyring(1, a, "use", newFile)).contains("install the key first", "a, b");
        keyring(0, a, "install", newFile);
        assertThat(keyring(1, b, "remove", OLD.fingerprint())).contains("use another key first");
        keyring(0, b, "use", newFile);
        keyring(0, a, "remove", OLD.fingerprint());
        assertThat(keyring(0, a, "list"))
                .containsPattern(NEW.fingerprint() + " +2 of 2 +2 of 2")
                .doesNotContain(OLD.fingerprint());
        assertThat(Files.getPosixFilePermissions(directory.resolve("b/keyring")))
                .isEqualTo(PosixFilePermissions.fromString("rw-------"));

        b.close();
        agents.put(start("b", OLD.base64()), "/v1/kv/greeting", "hello");
        agents.awaitBody(a, "/v1/kv/greeting?raw", "hello");
        agents.awaitBody(start("c", NEW.base64()), "/v1/kv/greeting?raw", "hello");
    }

    @Test
    void furtherConfiguredKeysDecrypt() {
        Agent a = start("a", NEW.base64() + "," + OLD.base64());
        start("b", OLD.base64());
        a.node().awaitMembers(2);
        assertThat(keyring(0, a, "list")).containsPattern(OLD.fingerprint() + " +2 of 2 +1 of 2");
    }

    @Test
    void theOnlySharedKeyIsNotRemoved() {
        Agent a = start("a", NEW.base64() + "," + OLD.base64());
        start("b", "03".repeat(32) + "," + OLD.base64());
        a.node().awaitMembers(2);
        assertThat(keyring(1, a, "remove", OLD.fingerprint())).contains("install the primary key");
    }

    @Test
    void membersThatCannotTakePartNeedForce() {
        Agent a = start("a", OLD.base64() + "," + NEW.base64());
        try (Grapevine application = Grapevine.builder("application")
                .bind("127.0.0.1:0")
                .encryptionKey(OLD.bytes())
                .seeds("127.0.0.1:" + a.node().port())
                .start()) {
            a.node().awaitMembers(2);
            assertThat(keyring(1, a, "use", newFile, "--force")).contains("it is missing on application");
            application.keyring().install(NEW.bytes()).join();
            assertThat(keyring(1, a, "use", newFile))
                    .contains("nothing was changed", "writes are off on " + application.name(), "--force");
            keyring(0, a, "use", newFile, "--force");
        }
    }

    @Test
    void keysAreNotHandledWithoutProtection() throws Exception {
        assertThat(agents.get(agents.startReady("a", Map.of("key", OLD.base64())), "/v1/operator/keyring")
                        .body())
                .contains("http.token");
        Agent lenient = agents.start("b", Map.of("key", OLD.base64(), "encryption-mode", "prefer"));
        assertThat(keyring(1, lenient, "list")).contains("encryption-mode = require");
        assertThat(keyring(2, lenient, "install", NEW.base64())).contains("into a file");
    }

    @Test
    void anAgentRevealsOnlyItsOwnKeysAndNoneToPeers() throws Exception {
        Agent a = start("a", OLD.base64());
        start("b", OLD.base64() + "," + NEW.base64());
        a.node().awaitMembers(2);
        assertThat(agents.get(a, "/v1/operator/keyring").body())
                .contains(OLD.base64(), NEW.fingerprint())
                .doesNotContain(NEW.base64());

        assertThat(keyring(0, a, "list", "--json")).contains(OLD.fingerprint(), NEW.fingerprint());
    }

    @Test
    void theKeyThatTheToolConnectsWithIsNotRemovedUnderIt() throws IOException {
        Agent a = start("a", NEW.base64() + "," + OLD.base64());
        Files.writeString(directory.resolve("keys"), OLD.base64());
        assertThat(keyring(2, a, "remove", OLD.fingerprint())).contains("give the new one with --key-file");
        assertThat(keyring(2, a, "remove", "00000000")).contains("no member has the key");
        assertThat(a.node().keyring().keys()).hasSize(2);
    }
}
