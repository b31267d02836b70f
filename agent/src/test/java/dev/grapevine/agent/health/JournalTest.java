package dev.grapevine.agent.health;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import dev.grapevine.agent.health.Journal.Entry;
import dev.grapevine.agent.http.Json;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class JournalTest {
    @TempDir
    Path directory;

    private static Entry service(String name, int port) {
        return Entry.ofService(name, Json.convertStrictly(Map.of("Name", name, "Port", port), Registration.class));
    }

    private static void write(Journal journal, Entry... entries) throws IOException {
        journal.append(List.of(entries));
        journal.sync();
    }

    private Path file() {
        return directory.resolve("services.jsonl");
    }

    @Test
    void aCrashAtAnyByteKeepsWholeBatchesOnly() throws IOException {
        Journal journal = new Journal(directory);
        write(journal, service("old", 1));
        int acknowledged = (int) Files.size(file());
        write(journal, Entry.ofService("old", null), service("new", 2));
        byte[] bytes = Files.readAllBytes(file());
        assertThat(new Journal(directory).entries()).containsOnlyKeys("service/new");
        for (int length = acknowledged; length < bytes.length; length++) {
            Files.write(file(), Arrays.copyOf(bytes, length));
            assertThat(new Journal(directory).entries()).containsOnlyKeys("service/old");
        }
        write(new Journal(directory), service("later", 3));
        assertThat(new Journal(directory).entries()).containsOnlyKeys("service/old", "service/later");
    }

    @Test
    void aSmallChangeAppendsLittleAndTheFileStaysBounded() throws IOException {
        Journal journal = new Journal(directory);
        for (int i = 0; i < 1_000; i++) journal.append(List.of(service("s" + i, 1)));
        journal.sync();
        long size = Files.size(file());
        write(journal, service("s0", 2));
        assertThat(Files.size(file()) - size).isBetween(1L, 100L);

        Entry[] toggles = new Entry[10_000];
        Entry[] ports = {service("s0", 3), service("s0", 4)};
        Arrays.setAll(toggles, i -> ports[i % 2]);
        for (int i = 0; i < 6; i++) write(journal, toggles);
        assertThat(Files.size(file())).isLessThan(2 << 20);
        assertThat(new Journal(directory).entries()).isEqualTo(journal.entries());
    }

    @Test
    void aFailedWriteIsReportedAndMadeUpFor() throws IOException {
        Path data = Files.createDirectory(directory.resolve("data"));
        Journal journal = new Journal(data);
        Files.delete(data);
        Files.createFile(data);
        assertThatIOException().isThrownBy(() -> write(journal, service("a", 1), service("b", 1)));
        assertThatIOException().isThrownBy(journal::sync);
        Files.delete(data);
        journal.sync();
        assertThat(new Journal(data).entries()).containsOnlyKeys("service/a", "service/b");
    }

    @Test
    void aDeletedDirectoryIsWrittenAgainWithoutAChange() throws IOException {
        Journal journal = new Journal(directory);
        write(journal, service("a", 1));
        Files.delete(file());
        Files.delete(directory);
        journal.sync();
        assertThat(new Journal(directory).entries()).containsOnlyKeys("service/a");
    }

    /** A service without its checks would pass. */
    @Test
    void aTruncatedSnapshotIsReportedAndLeavesNoServiceWithoutItsChecks() throws IOException {
        write(new Journal(directory), service("a", 1), service("b", 1), maintenance("a"), maintenance("b"));
        byte[] bytes = Files.readAllBytes(file());
        for (int length = 0; length <= bytes.length; length++) {
            Files.write(file(), Arrays.copyOf(bytes, length));
            Map<String, Entry> entries = new Journal(directory).entries();
            for (String id : List.of("a", "b"))
                if (entries.containsKey("service/" + id))
                    assertThat(entries).containsKey(maintenance(id).key());
            assertThat(Files.deleteIfExists(directory.resolve(Journal.DAMAGED)))
                    .as("reported at %d bytes", length)
                    .isEqualTo(length < bytes.length);
        }
    }

    private static Entry maintenance(String service) {
        CheckDefinition check = CheckDefinition.maintenance(service, "repair");
        return Entry.ofCheck(check.id(), check, new HealthCheck(check, Duration.ZERO, 0).save(0, 0));
    }

    @Test
    void aCorruptLineCostsOnlyItself() throws IOException {
        write(new Journal(directory), service("a", 1));
        Files.writeString(file(), "[{\"ke\n" + Files.readString(file()));
        assertThat(new Journal(directory).entries()).containsOnlyKeys("service/a");
        assertThat(directory.resolve("services.damaged")).exists();
    }

    @Test
    void theFormatIsStable() throws IOException {
        String text = """
                [{"key":"service/web","service":{"name":"web","port":80}}]
                [{"key":"check/c","check":{"id":"c","name":"C","serviceId":"web","type":"TTL","spec":{"ttl":"1h"}},\
                "status":{"type":"TTL","health":"WARNING","output":"slow","expiresMillis":5}}]
                """;
        Files.writeString(file(), text);
        write(new Journal(directory), service("db", 1));
        assertThat(Files.readString(file()))
                .startsWith("[{\"key\":\"snapshot\",\"lines\":3}]\n" + text.replace("]\n[", ","));
    }

    @Test
    void aCorruptLineIsReportedAcrossRestartsUntilItsCopyIsDeleted() throws IOException {
        write(new Journal(directory), service("kept", 1));
        Files.writeString(file(), "garbage\n" + Files.readString(file()));
        for (int start = 0; start < 2; start++)
            assertThat(new Journal(directory).entries()).containsOnlyKeys("service/kept");
        DamagedJournalCheck check = new DamagedJournalCheck(directory);
        check.onSecond();
        assertThat(check.reasons()).hasSize(1);

        Files.delete(directory.resolve(Journal.DAMAGED));
        assertThat(new Journal(directory).entries()).containsOnlyKeys("service/kept");
        check.onSecond();
        assertThat(check.reasons()).isEmpty();
    }
}
