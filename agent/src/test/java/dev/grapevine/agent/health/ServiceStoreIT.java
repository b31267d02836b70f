package dev.grapevine.agent.health;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.awaitility.Awaitility.await;

import dev.grapevine.NodeHealth.Kind;
import dev.grapevine.NodeHealth.Reason;
import dev.grapevine.agent.health.ServiceStore.Entry;
import dev.grapevine.agent.http.Json;
import dev.grapevine.state.StorageRecord;
import dev.grapevine.store.StoreKey;
import dev.grapevine.store.WriteAheadLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ServiceStoreIT {
    @TempDir
    Path directory;

    private static Entry service(String name, int port) {
        return Entry.ofService(name, Json.convertStrictly(Map.of("Name", name, "Port", port), Registration.class));
    }

    private static Entry maintenance(String service) {
        CheckDefinition check = CheckDefinition.maintenance(service, "repair");
        return Entry.ofCheck(check.id(), check, new HealthCheck(check, Duration.ZERO, 0).save(0, 0));
    }

    private static void write(ServiceStore store, Entry... entries) throws IOException {
        store.append(List.of(entries));
        store.sync();
    }

    /** Writes in a run of its own. */
    private void write(Entry... entries) throws IOException {
        try (ServiceStore store = new ServiceStore(directory)) {
            write(store, entries);
        }
    }

    private Map<String, Entry> recover() throws IOException {
        try (ServiceStore store = new ServiceStore(directory)) {
            return store.entries();
        }
    }

    private static List<Kind> health(ServiceStore store) {
        store.onSecond();
        return store.reasons().stream().map(Reason::kind).toList();
    }

    private Path file() {
        return directory.resolve("services/entries/log");
    }

    private Path damagedCopy() {
        return directory.resolve("services/entries/log.damaged");
    }

    @Test
    void aCrashAtAnyByteKeepsWholeBatchesOnly() throws IOException {
        int acknowledged;
        byte[] bytes;
        try (ServiceStore store = new ServiceStore(directory)) {
            write(store, service("old", 1));
            acknowledged = (int) Files.size(file());
            write(store, Entry.ofService("old", null), service("new", 2));
            bytes = Files.readAllBytes(file());
        }
        assertThat(recover()).containsOnlyKeys("service/new");
        for (int length = acknowledged; length < bytes.length; length++) {
            Files.write(file(), Arrays.copyOf(bytes, length));
            assertThat(recover()).containsOnlyKeys("service/old");
        }
        write(service("later", 3));
        assertThat(recover()).containsOnlyKeys("service/old", "service/later");
    }

    @Test
    void aSmallChangeAppendsLittleAndTheFileStaysBounded() throws IOException {
        Map<String, Entry> written;
        try (ServiceStore store = new ServiceStore(directory)) {
            Entry[] all = new Entry[1_000];
            Arrays.setAll(all, i -> service("s" + i, 1));
            write(store, all);
            long size = Files.size(file());
            write(store, service("s0", 2));
            assertThat(Files.size(file()) - size).isBetween(1L, 100L);

            for (int port = 3; port < 43; port++) { // 3 MB in all
                for (int i = 0; i < all.length; i++) all[i] = service("s" + i, port);
                write(store, all);
            }
            written = store.entries();
        }
        assertThat(Files.size(file())).isLessThan(2 << 20);
        assertThat(recover()).isEqualTo(written);
    }

    @Test
    void aFailedWriteIsReportedToTheCallerAndToHealthAndMadeUpFor() throws IOException {
        try (ServiceStore store = new ServiceStore(directory)) {
            Path obstacle = directory.resolve("services");
            Files.move(obstacle, directory.resolve("lost"));
            Files.createFile(obstacle);
            await().until(() -> health(store).equals(List.of(Kind.DISK_FAILING)));
            assertThatIOException().isThrownBy(() -> write(store, service("a", 1), service("b", 1)));

            Files.delete(obstacle);
            await().until(() -> health(store).isEmpty());
        }
        assertThat(recover()).containsOnlyKeys("service/a", "service/b");
    }

    @Test
    void aDeletedDirectoryIsWrittenAgainWithoutAChange() throws IOException {
        try (ServiceStore store = new ServiceStore(directory)) {
            write(store, service("a", 1));
            Files.move(directory.resolve("services"), directory.resolve("lost"));
            await().until(() -> health(store).isEmpty() && Files.exists(file()));
        }
        assertThat(recover()).containsOnlyKeys("service/a");
    }

    /** A service without its checks would pass. */
    @Test
    void aFlippedBitIsReportedIfItCostsAnythingAndLeavesNoServiceWithoutItsChecks() throws IOException {
        write(service("a", 1), service("b", 1), maintenance("a"), maintenance("b"));
        Map<String, Entry> written = recover();
        byte[] bytes = Files.readAllBytes(file());
        int losses = 0;
        for (int at = 0; at < bytes.length; at += 7) {
            byte[] damaged = bytes.clone();
            damaged[at] ^= 1; // in a digit or a letter, that leaves valid JSON
            Files.write(file(), damaged);
            Map<String, Entry> entries = recover();
            assertThat(written).containsAllEntriesOf(entries);
            for (String id : List.of("a", "b"))
                assertThat(entries.containsKey("service/" + id))
                        .isEqualTo(entries.containsKey(maintenance(id).key()));
            boolean isReported = Files.deleteIfExists(damagedCopy());
            if (entries.equals(written)) continue;
            losses++;
            assertThat(isReported).as("reported at byte %d", at).isTrue();
        }
        assertThat(losses).isPositive();
    }

    @Test
    void aTruncatedSnapshotIsReported() throws IOException {
        write();
        byte[] bytes = Files.readAllBytes(file());
        for (int length = 0; length < 53; length++) { // the file's header and the end marker
            Files.write(file(), Arrays.copyOf(bytes, length));
            recover();
            assertThat(Files.deleteIfExists(damagedCopy()))
                    .as("reported at %d bytes", length)
                    .isTrue();
        }
    }

    @Test
    void aCorruptRecordCostsOnlyItselfAndIsReportedAcrossRestartsUntilItsCopyIsDeleted() throws IOException {
        write(service("lost", 1111));
        write(service("kept", 1));
        String text = Files.readString(file(), ISO_8859_1);
        Files.writeString(file(), text.replace("1111", "1112"), ISO_8859_1);
        assertThat(recover()).containsOnlyKeys("service/kept");

        try (ServiceStore store = new ServiceStore(directory)) {
            assertThat(store.entries()).containsOnlyKeys("service/kept");
            assertThat(health(store)).containsExactly(Kind.SERVICE_NOT_REGISTERED);
            Files.delete(damagedCopy());
            assertThat(health(store)).isEmpty();
        }
        try (ServiceStore store = new ServiceStore(directory)) {
            assertThat(health(store)).isEmpty();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"services/entries/log", "services/entries", "services"})
    void aLogThatVanishedBetweenTwoRunsIsReported(String path) throws IOException {
        write(service("a", 1));
        Files.move(directory.resolve(path), directory.resolve("lost"));
        try (ServiceStore store = new ServiceStore(directory)) {
            assertThat(health(store)).containsExactly(Kind.SERVICE_NOT_REGISTERED);
        }
    }

    @Test
    void theFormatIsStableAndFieldsOfALaterReleaseAreSkipped() throws IOException {
        String text = """
                [{"key":"service/web","service":{"name":"web","port":80}},\
                {"key":"check/c","check":{"id":"c","name":"C","serviceId":"web","type":"TTL","spec":{"ttl":"1h"}},\
                "status":{"type":"TTL","health":"WARNING","output":"slow","expiresMillis":5}}]""";
        byte[] key = "service/web".getBytes(UTF_8);
        byte[] later =
                text.replace("{\"key\"", "{\"ofALaterRelease\":1,\"key\"").getBytes(UTF_8);
        try (WriteAheadLog log = WriteAheadLog.open(directory.resolve("services"), Duration.ZERO, new HashMap<>())) {
            log.append(List.of(new StorageRecord(key, later)));
        }

        Entry check = recover().get("check/c");
        write(Entry.deleted(check.key()), check);

        Map<StoreKey, byte[]> records = new HashMap<>();
        WriteAheadLog.open(directory.resolve("services"), Duration.ZERO, records)
                .close();
        assertThat(new String(records.get(new StoreKey(key)), UTF_8)).isEqualTo(text);
    }
}
