package dev.grapevine.cli.manage;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.LwwMap;
import dev.grapevine.NodeHealth;
import dev.grapevine.cli.Main;
import dev.grapevine.node.backup.SetAsideState;
import dev.grapevine.node.state.LocalReplicatedState;
import dev.grapevine.node.state.Replica;
import dev.grapevine.node.storage.NodeStore;
import dev.grapevine.state.StateEvent;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class BackupCommandsIT {
    @TempDir
    Path directory;

    private static Grapevine.Builder writable() {
        return Grapevine.builder("a").allowManagementWrites();
    }

    private static String cli(Grapevine node, int exitCode, String line) {
        StringWriter text = new StringWriter();
        PrintWriter writer = new PrintWriter(text, true);
        assertThat(Main.run(writer, writer, (line + " --addr " + node.address()).split(" ")))
                .as(text::toString)
                .isEqualTo(exitCode);
        return text.toString();
    }

    @Test
    void whatWasPutIsExportedAndImportedIntoAnotherCluster() throws IOException {
        Path backup = directory.resolve("state.txt");
        byte[] large = new byte[1 << 20]; // several requests, and more than a page
        new Random(1).nextBytes(large);
        try (Grapevine node = writable().start()) {
            cli(node, 0, "state put config large --file " + Files.write(directory.resolve("large"), large));
            cli(node, 0, "state put config mode blue --ttl 1h");
            cli(node, 0, "state put visits 42 --type counter");
            assertThat(cli(node, 2, "state put visits key 1")).contains("takes a value without a key");
            assertThat(cli(node, 2, "state put admins alice")).contains("--type");
            assertThat(cli(node, 0, "state export --output " + backup)).contains("3 keys");
        }
        try (Grapevine node = writable().start()) {
            List<String> lines = Files.readAllLines(backup);
            assertThat(lines.get(3)).startsWith("lww-map config mode blue expires=");
            Path truncated = Files.write(directory.resolve("truncated"), lines.subList(0, 3));
            assertThat(cli(node, 2, "state import " + truncated)).contains("line 4", "truncated");
            node.state().setQuota("config", 1_000).join();
            assertThat(cli(node, 2, "state import " + backup)).contains("line 3", "may take 1000");
            assertThat(node.state().counter("visits").value()).isZero();
            node.state().setQuota("config", 2 << 20).join();

            assertThat(cli(node, 0, "state import " + backup)).contains("add 3 keys", "Done");
            assertThat(node.state().lwwMap("config", Codec.BYTES).get("large").orElseThrow())
                    .isEqualTo(large);
            assertThat(node.state().counter("visits").value()).isEqualTo(42);
        }
    }

    @Test
    void aValueThatBeginsWithAnAtSignIsWrittenAsItIs() throws IOException {
        String namesAFile = "@" + Files.writeString(directory.resolve("alice"), "secret");
        try (Grapevine node = writable().start()) {
            for (String value : List.of(namesAFile, "@@version")) {
                cli(node, 0, "state put config owner " + value + " --force");
                assertThat(node.state().lwwMap("config", Codec.STRING).get("owner"))
                        .hasValue(value);
            }
        }
    }

    @Test
    void aMemberThatAllowsNoWritesTakesNoInput() {
        try (Grapevine node = Grapevine.builder("a").start()) {
            assertThat(cli(node, 1, "state put config mode blue")).contains("allow-management-writes");
        }
    }

    @Test
    void whatWasSetAsideIsListedExportedImportedAndDiscarded() throws IOException {
        try (Grapevine earlier = Grapevine.builder("earlier").start();
                NodeStore store = new NodeStore(directory.resolve("data"), Duration.ZERO)) {
            earlier.state()
                    .lwwMap("orders", Codec.STRING)
                    .putAll(Map.of("1", "aside", "2", "aside"))
                    .join();
            earlier.state().counter("visits").add(1).join();
            Replica replica = ((LocalReplicatedState) earlier.state()).replica();
            new SetAsideState("a", store, 1 << 20, false, () -> 0)
                    .onEvent(new StateEvent.SetAside(
                            replica.driver().read(replica.machine().store()::entries), "it was away", 0));
        }
        try (Grapevine node =
                writable().dataDirectory(directory.resolve("data")).start()) {
            LwwMap<String> orders = node.state().lwwMap("orders", Codec.STRING);
            orders.put("1", "newer").join();
            Path file = directory.resolve("aside.txt");

            assertThat(cli(node, 0, "state set-aside")).containsPattern("orders +lww-map +2 .*it was away");
            cli(node, 0, "state set-aside export --output " + file);
            assertThat(Files.readString(file)).contains("lww-map orders 1 aside");
            cli(node, 0, "state set-aside import orders");
            assertThat(orders.asMap()).isEqualTo(Map.of("1", "newer", "2", "aside"));
            assertThat(cli(node, 2, "state set-aside discard orders")).contains("only visits");
            cli(node, 0, "state set-aside discard");
            assertThat(node.health().has(NodeHealth.Kind.STATE_SET_ASIDE)).isFalse();
        }
    }
}
