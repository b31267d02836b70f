package dev.grapevine.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.LwwMap;
import dev.grapevine.ReplicatedState;
import dev.grapevine.RingOptions;
import dev.grapevine.Service;
import dev.grapevine.coordination.Coordination;
import dev.grapevine.coordination.JobStatus;
import dev.grapevine.coordination.Jobs;
import dev.grapevine.coordination.Schedule;
import dev.grapevine.management.ManagementRequest;
import dev.grapevine.runtime.ExtensionHost;
import dev.grapevine.stack.NodeMachine;
import dev.grapevine.state.StorageRecord;
import dev.grapevine.store.StoreKey;
import dev.grapevine.store.WriteAheadLog;
import dev.grapevine.testkit.SimulatedCluster;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.platform.commons.support.ReflectionSupport;

/** The nodes run on virtual time, so the samples do not age. */
class DataDirectoryIT {
    private static final Duration AGE = Duration.ofHours(2); // until a checkpoint lists the origin of a dead process
    private static final Duration YEAR = Duration.ofDays(365);
    private static final String LARGE = "x".repeat(2_000);
    private static final byte[] SECOND_KEY = "k".repeat(32).getBytes(UTF_8);

    static void record(Path sample) throws IOException {
        try (SimulatedCluster cluster = start(sample, Duration.ZERO)) {
            Grapevine b = replaceInstallation(cluster);
            Grapevine a = cluster.node(0);
            ReplicatedState state = a.state();
            state.nodeState(Codec.STRING).put("role", "web");
            state.nodeState(Codec.STRING).put("expiring", "value", YEAR);
            LwwMap<String> map = state.lwwMap("map", Codec.STRING);
            map.put("kept", "value");
            map.put("large", LARGE);
            map.put("expiring", "value", YEAR);
            map.put("collected", "value");
            map.remove("collected");
            state.set("set", Codec.STRING).add("kept");
            state.counter("counter").add(5);
            b.state().counter("counter").add(-2);
            state.multiValueMap("siblings", Codec.STRING).put("key", "from a");
            b.state().multiValueMap("siblings", Codec.STRING).put("key", "from b");
            a.services().register(Service.named("web").port(80));
            cluster.runFor(Duration.ofMinutes(1));
            cluster.restart(1);
            cluster.runFor(Duration.ofMinutes(1));
            cluster.node(1).state().lwwMap("map", Codec.STRING).put("kept", "all that this process writes");
            cluster.runFor(Duration.ofMinutes(1));
            map.put("kept", "value");
            cluster.restart(1);
            cluster.runFor(AGE);
            Jobs jobs = Coordination.open(a, "group", RingOptions.exclusive(1)).jobs();
            jobs.schedule("job", Schedule.fixedRate(Duration.ofSeconds(20)), run -> {});
            cluster.runFor(Duration.ofMinutes(1));
            cluster.await(jobs.pause("job"));
            ExtensionHost.of(a)
                    .management("test")
                    .ask(new ManagementRequest.InstallKey(
                            dev.grapevine.management.Key.of(SECOND_KEY), ManagementRequest.Mode.FORCE));
            map.put("removed", "value");
            map.remove("removed");
            map.put("expired", "value", Duration.ofSeconds(1));
            state.set("set", Codec.STRING).add("removed");
            state.set("set", Codec.STRING).remove("removed");
            cluster.runFor(Duration.ofSeconds(2));
            cluster.crash(0);
        }
    }

    /** Lets node 0 set a value aside, because the member that is returned has started anew without it. */
    private static Grapevine replaceInstallation(SimulatedCluster cluster) {
        cluster.seedProvider(self ->
                cluster.up().stream().map(node -> node.address().toString()).toList());
        cluster.node(0).state().set("earlier", Codec.STRING).add("set aside");
        cluster.runFor(Duration.ofSeconds(5));
        cluster.crash(0);
        Grapevine b = cluster.add();
        cluster.await(b.initialSync(Duration.ofMinutes(5)));
        b.state().set("set", Codec.STRING).add("kept");
        cluster.runFor(Duration.ofSeconds(5));
        cluster.start(0);
        cluster.awaitJoined();
        cluster.runFor(Duration.ofSeconds(5));
        return b;
    }

    private static SimulatedCluster start(Path directory, Duration after) {
        SimulatedCluster cluster = SimulatedCluster.of(1, 1);
        cluster.crash(0);
        cluster.runFor(after);
        cluster.settings(
                index -> (index == 0 ? Grapevine.builder("a").dataDirectory(directory) : Grapevine.builder("b"))
                        .cluster(Releases.CLUSTER)
                        .allowManagementWrites()
                        .encryptionKey(RecordedPacket.KEY));
        cluster.start(0);
        return cluster;
    }

    @ParameterizedTest
    @MethodSource("dev.grapevine.compatibility.Releases#all")
    void aNodeRecoversEverythingThatTheReleaseWrote(Path release, @TempDir Path directory) throws IOException {
        Releases.copy(release.resolve("data"), directory);

        recover(directory);
        recover(directory); // and again from what this version has made of it
    }

    private static void recover(Path directory) {
        try (SimulatedCluster cluster = start(directory, AGE.plusMinutes(5))) {
            Grapevine a = cluster.node(0);
            ReplicatedState state = a.state();
            assertThat(state.nodeState(Codec.STRING).get("a", "role")).contains("web");
            assertThat(state.nodeState(Codec.STRING).get("a", "expiring")).contains("value");
            LwwMap<String> map = state.lwwMap("map", Codec.STRING);
            assertThat(map.keys()).containsExactlyInAnyOrder("kept", "large", "expiring");
            assertThat(map.get("kept")).contains("value");
            assertThat(map.get("large")).contains(LARGE);
            assertThat(state.set("set", Codec.STRING).elements()).containsExactly("kept");
            assertThat(state.counter("counter").value()).isEqualTo(3);
            assertThat(state.multiValueMap("siblings", Codec.STRING).get("key").values())
                    .containsExactlyInAnyOrder("from a", "from b");
            assertThat(state.backup().setAside()).extracting("collection").containsExactly("earlier");
            assertThat(a.keyring().keys()).containsExactly(RecordedPacket.KEY, SECOND_KEY);
            assertThat(((NodeMachine) cluster.host(0).machine()).settings().knownPeers())
                    .extracting("name")
                    .containsExactly("b");
            assertThat(Coordination.open(a, "group", RingOptions.exclusive(1))
                            .jobs()
                            .list())
                    .singleElement()
                    .matches(JobStatus::isPaused);
        }
        assertThat(directory.resolve("entries/log.damaged")).doesNotExist();
    }

    @Test
    void everyTypeOfRecordHasASample(@TempDir Path directory) throws Exception {
        Set<Character> sampled = new HashSet<>();
        for (Path release : Releases.all()) {
            Path copy = directory.resolve(release.getFileName());
            Releases.copy(release.resolve("data"), copy);
            for (StoreKey key : records(copy).keySet()) sampled.add((char) key.bytes()[0]);
        }
        for (String owner : List.of("dev.grapevine.state.StorageCodec", "dev.grapevine.node.storage.NodeStore"))
            for (Field field : Formats.load(owner).getDeclaredFields()) {
                if (field.getType() != byte.class && field.getType() != StoreKey.class) continue;
                if (field.getName().equals("SUSPENSION")) continue; // only the process that wrote it reads it
                Object type = ReflectionSupport.tryToReadFieldValue(field, null).get();
                assertThat(sampled).as(field.getName()).contains((char)
                        (type instanceof StoreKey key ? key.bytes()[0] : (byte) type));
            }
    }

    @Test
    void afterARollbackNewFieldsAreSkippedAndNewRecordsDeleted(@TempDir Path directory) throws IOException {
        Releases.copy(Releases.all().getLast().resolve("data"), directory);
        StoreKey newType = new StoreKey(new byte[] {'N'});
        Map<StoreKey, byte[]> records = new HashMap<>();
        try (WriteAheadLog log = WriteAheadLog.open(directory, Duration.ofSeconds(1), records)) {
            log.append(List.of(new StorageRecord(newType.bytes(), new byte[1])));
            records.forEach(
                    (key, value) -> log.append(List.of(new StorageRecord(key.bytes(), withNewField(key, value)))));
        }
        Files.writeString(directory.resolve("keyring"), "# new\n", StandardOpenOption.APPEND);

        recover(directory);

        assertThat(records(directory)).doesNotContainKey(newType);
    }

    private static byte[] withNewField(StoreKey key, byte[] value) {
        byte type = key.bytes()[0];
        if (type == 'a') return new String(value, UTF_8).replace("\n", " new\n").getBytes(UTF_8);
        boolean endsWithUserBytes = type == 'f' || type == 't' || type == 'e' && value[0] == 0;
        return endsWithUserBytes ? value : Arrays.copyOf(value, value.length + 1);
    }

    private static Map<StoreKey, byte[]> records(Path directory) {
        Map<StoreKey, byte[]> records = new HashMap<>();
        WriteAheadLog.open(directory, Duration.ofSeconds(1), records).close();
        return records;
    }

    @Test
    void aDirectoryOfTheUnpublishedSnapshotIsRefusedAndLeftAsItIs(@TempDir Path directory) throws IOException {
        Releases.copy(Releases.REFUSED.resolve("data"), directory);
        Files.writeString(directory.resolve("lock"), "left by a crash");
        Map<String, String> before = Releases.contents(directory);

        assertThatThrownBy(() ->
                        Grapevine.builder("a").dataDirectory(directory).start().close())
                .hasMessageContaining("another version of Grapevine");

        assertThat(Releases.contents(directory)).isEqualTo(before);
    }
}
