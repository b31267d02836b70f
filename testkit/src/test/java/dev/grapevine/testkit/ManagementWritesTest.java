package dev.grapevine.testkit;

import static dev.grapevine.testkit.ManagementReadsTest.ask;
import static dev.grapevine.testkit.ManagementReadsTest.jobs;
import static dev.grapevine.testkit.ManagementReadsTest.openJobs;
import static dev.grapevine.testkit.ManagementReadsTest.select;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.LwwMap;
import dev.grapevine.ReplicatedState;
import dev.grapevine.Service;
import dev.grapevine.management.Key;
import dev.grapevine.management.KeysReport;
import dev.grapevine.management.ManagementRequest;
import dev.grapevine.management.ManagementRequest.Delete;
import dev.grapevine.management.ManagementRequest.ForceLeave;
import dev.grapevine.management.ManagementRequest.InstallKey;
import dev.grapevine.management.ManagementRequest.Keys;
import dev.grapevine.management.ManagementRequest.Mode;
import dev.grapevine.management.ManagementRequest.RemoveKey;
import dev.grapevine.management.ManagementRequest.Selection;
import dev.grapevine.management.ManagementRequest.SetQuota;
import dev.grapevine.management.ManagementRequest.State;
import dev.grapevine.management.ManagementRequest.UseKey;
import dev.grapevine.management.Paging;
import dev.grapevine.management.WriteReport;
import dev.grapevine.membership.Status;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ManagementWritesTest {
    private static final Key OLD = new Key("01".repeat(32));
    private static final Key NEW = new Key("02".repeat(32));

    private static Grapevine.Builder writable(int index) {
        return Grapevine.builder("node-" + index).allowManagementWrites();
    }

    private static void grow(SimulatedCluster cluster, int size, IntFunction<Grapevine.Builder> settings) {
        cluster.settings(settings);

        while (cluster.size() < size) cluster.add();
        cluster.runFor(ofSeconds(5));
    }

    private static void assertDone(WriteReport report) {
        assertThat(report.applied() && report.failures().isEmpty())
                .as(report.toString())
                .isTrue();
    }

    private static void assertRefused(WriteReport report, String risk) {
        assertThat(report.applied()).isFalse();
        assertThat(report.risks().toString()).contains(risk);
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void writesAreOffByDefault(SimulatedCluster cluster) {
        for (ManagementRequest.Write write : List.of(
                new ForceLeave(List.of("a"), Mode.FORCE),
                new Delete(select("a"), Mode.FORCE),
                new SetQuota("a", 1, Mode.FORCE),
                new InstallKey(NEW, Mode.FORCE),
                new UseKey("", Mode.FORCE),
                new RemoveKey("", Mode.FORCE)))
            assertThatThrownBy(() -> ask(cluster.node(0), write)).hasMessageContaining("allow-management-writes");
    }

    @GrapevineTest(nodes = 1, seeds = 2)
    @Tag("slow")
    void forceLeaveIsRefusedWhereARingCouldGetTwoOwners(SimulatedCluster cluster) {
        grow(cluster, 5, ManagementWritesTest::writable);
        for (int i = 0; i < 3; i++) openJobs(cluster.node(i));
        cluster.runFor(ofSeconds(30));
        assertThatThrownBy(() -> ask(cluster.node(0), new ForceLeave(List.of("node-1"), Mode.FORCE)))
                .hasMessageContaining("node-1 is alive");
        Fault partition = cluster.partition(1, 2); // most of the ring, but not of the cluster
        cluster.runFor(ofSeconds(90));

        for (int asked : new int[] {0, 4})
            assertRefused(ask(cluster.node(asked), new ForceLeave(List.of("node-1"), Mode.IF_SAFE)), "two owners");
        assertRefused(ask(cluster.node(1), new ForceLeave(List.of("node-4"), Mode.IF_SAFE)), "only 2 of 5");

        partition.heal();
        cluster.runFor(ofSeconds(60));
        cluster.crash(1);
        cluster.runFor(ofSeconds(30));
        assertDone(ask(cluster.node(4), new ForceLeave(List.of("node-1"), Mode.IF_SAFE)));
        assertThat(cluster.node(4).member("node-1").orElseThrow().status()).isEqualTo(Status.LEFT);
    }

    @ParameterizedTest(name = "reaped after {0} s")
    @ValueSource(ints = {20, 170, 3600})
    @Tag("slow")
    void aForcedLeaveAtAnOutsiderRestartsARing(int reapSeconds) {
        try (SimulatedCluster cluster = SimulatedCluster.of(1, 1)) {
            grow(cluster, 4, i -> writable(i).reapFailedAfter(ofSeconds(reapSeconds)));
            for (int i = 0; i < 3; i++) openJobs(cluster.node(i));
            cluster.runFor(ofSeconds(30));
            cluster.crash(1);
            cluster.crash(2);
            openJobs(cluster.add());
            cluster.runFor(ofSeconds(190));
            Grapevine outsider = cluster.node(3);
            assertThat(jobs(outsider).status()).isEqualTo("stopped");

            assertDone(ask(outsider, new ForceLeave(List.of("node-1", "node-2"), Mode.FORCE)));

            cluster.runFor(ofSeconds(15));
            assertThat(jobs(outsider).status()).isEqualTo("running");
        }
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    @Tag("slow")
    void everyTypeOfCollectionCanBeDeletedFromAnotherMember(SimulatedCluster cluster) {
        grow(cluster, 2, ManagementWritesTest::writable);
        ReplicatedState state = cluster.node(0).state();
        LwwMap<String> map = state.lwwMap("map", Codec.STRING);
        map.putAll(Map.of("a/1", "", "a/2", "", "b", "", "c", ""));
        state.multiValueMap("siblings", Codec.STRING).put("k", "v");
        state.set("set", Codec.BYTES).add(new byte[] {-1});
        state.counter("counter").add(7);
        state.nodeState(Codec.STRING).put("load", "high");
        cluster.node(0).services().register(Service.named("web"));
        cluster.runFor(ofSeconds(5));
        Grapevine other = cluster.node(1);

        assertThat(ask(other, new Delete(select("map", "c"), Mode.DRY_RUN)).plan())
                .contains("delete 1 key (c)");
        assertThatThrownBy(() -> ask(other, new Delete(select("map", "c", "d"), Mode.IF_SAFE)))
                .hasMessageContaining("has no key d");
        assertDone(ask(other, new Delete(new Selection("map", "", "a/", List.of()), Mode.IF_SAFE)));
        assertDone(ask(other, new Delete(select("map", "b"), Mode.IF_SAFE)));
        assertThat(map.keys()).containsExactly("c");
        for (String name : List.of("map", "siblings", "set", "counter", "node-0")) {
            assertRefused(ask(other, new Delete(select(name), Mode.IF_SAFE)), "cannot be undone");
            assertDone(ask(other, new Delete(select(name), Mode.FORCE)));
        }

        assertThat(ask(cluster.node(0), new State("", Paging.FIRST)).collections())
                .isEmpty();
        assertThat(cluster.node(0).services().find("web")).hasSize(1);
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void aDeleteAtAMemberThatIsCutOffMustBeForcedAndIsNotConfirmed(SimulatedCluster cluster) {
        grow(cluster, 3, ManagementWritesTest::writable);
        cluster.node(0).state().lwwMap("map", Codec.STRING).put("k", "v");
        cluster.partition(0);
        cluster.runFor(ofSeconds(60));

        assertRefused(ask(cluster.node(0), new Delete(select("map", "k"), Mode.IF_SAFE)), "not current");
        assertThat(ask(cluster.node(0), new Delete(select("map", "k"), Mode.FORCE))
                        .failures())
                .isNotEmpty();
    }

    private static long quotaOfMap(Grapevine node) {
        return ask(node, new State("map", Paging.FIRST))
                .collections()
                .getFirst()
                .quotaBytes();
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void anOperatorsQuotaOutlastsARolloutAndTheApplicationsOwnUntilItIsReset(SimulatedCluster cluster) {
        grow(cluster, 2, ManagementWritesTest::writable);
        cluster.node(0).state().lwwMap("map", Codec.STRING).put("k", "v");
        cluster.runFor(ofSeconds(5));
        Grapevine asked = cluster.node(1);
        assertRefused(ask(asked, new SetQuota("map", 5, Mode.IF_SAFE)), "bytes already");
        assertRefused(ask(asked, new SetQuota("mop", 5_000, Mode.IF_SAFE)), "check the name");
        assertRefused(ask(asked, new SetQuota("map", Long.MAX_VALUE, Mode.IF_SAFE)), "no room for the others");
        assertThatThrownBy(() -> ask(asked, new SetQuota("map", 0, Mode.IF_SAFE)))
                .hasMessageContaining("no operator");
        assertDone(ask(asked, new SetQuota("map", 5_000, Mode.IF_SAFE)));

        for (int i = 0; i < 2; i++) {
            cluster.restart(i);
            cluster.node(i).state().setQuota("map", 1_000);
            cluster.runFor(ofSeconds(10));
        }

        assertThat(cluster.nodes()).extracting(ManagementWritesTest::quotaOfMap).containsOnly(5_000L);
        var map = cluster.node(0).state().lwwMap("map", Codec.STRING);
        cluster.await(map.put("large", "x".repeat(2_000)));
        assertThatThrownBy(() -> cluster.await(map.put("larger", "x".repeat(4_000))))
                .hasMessageContaining("as set by 'grapevine state quota'");
        assertDone(ask(cluster.node(0), new SetQuota("map", 0, Mode.IF_SAFE)));
        assertThat(cluster.nodes()).extracting(ManagementWritesTest::quotaOfMap).containsOnly(1_000L);
    }

    @Test
    void anOperatorsQuotaIsLoadedFromTheDataDirectory(@TempDir Path directory) {
        try (SimulatedCluster cluster = SimulatedCluster.of(1, 1)) {
            grow(cluster, 1, i -> writable(i).dataDirectory(directory));
            cluster.await(cluster.node(0).state().lwwMap("map", Codec.STRING).put("k", "v"));
            assertDone(ask(cluster.node(0), new SetQuota("map", 5_000, Mode.IF_SAFE)));
            cluster.await(cluster.node(0).state().flush());

            cluster.restart(0);
            cluster.runFor(ofSeconds(1));

            assertThat(quotaOfMap(cluster.node(0))).isEqualTo(5_000);
        }
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void aWriteChangesOnlyTheMembersThatAllowIt(SimulatedCluster cluster) {
        grow(cluster, 3, i -> i == 2 ? Grapevine.builder("closed") : writable(i));
        cluster.node(2).state().nodeState(Codec.STRING).put("k", "v");
        cluster.runFor(ofSeconds(5));
        Grapevine asked = cluster.node(1);

        assertThat(ask(asked, new Delete(select("closed", "k"), Mode.FORCE))
                        .failures()
                        .toString())
                .contains("writes are off on closed");
    }

    @Test
    @Tag("slow")
    void embeddedMembersRotateTheirKeyAndRecordNone(@TempDir Path directory) throws IOException {
        Path recording = directory.resolve("recording");
        try (SimulatedCluster cluster = SimulatedCluster.of(1, 1)) {
            grow(
                    cluster,
                    2,
                    i -> (i == 0 ? writable(i).record(recording) : writable(i).dataDirectory(directory.resolve("data")))
                            .encryptionKey(OLD.bytes()));
            Grapevine asked = cluster.node(0);
            assertDone(ask(asked, new InstallKey(NEW, Mode.IF_SAFE)));
            assertThatThrownBy(() -> ask(asked, new RemoveKey(OLD.fingerprint(), Mode.FORCE)))
                    .hasMessageContaining("use another key first");
            assertDone(ask(asked, new UseKey(NEW.fingerprint(), Mode.IF_SAFE)));
            assertRefused(
                    ask(asked, new RemoveKey(OLD.fingerprint(), Mode.IF_SAFE)), "data directory, node-0 can rejoin");
            assertDone(ask(asked, new RemoveKey(OLD.fingerprint(), Mode.FORCE)));

            cluster.restart(1);
            cluster.runFor(ofSeconds(10));
            assertThat(ask(asked, new Keys()).members())
                    .flatExtracting(KeysReport.MemberKeys::keys)
                    .containsExactly(NEW.fingerprint(), NEW.fingerprint());
            asked.close();
        }
        StringBuilder recorded = new StringBuilder();
        try (var files = Files.walk(recording)) {
            for (Path file : files.filter(Files::isRegularFile).toList())
                recorded.append(Files.readString(file, StandardCharsets.ISO_8859_1));
        }
        assertThat(recorded)
                .contains("InstallOwnKey")
                .doesNotContain(NEW.base64(), new String(NEW.bytes(), StandardCharsets.ISO_8859_1));
    }

    @Test
    @Tag("slow")
    void aSecondRotationSurvivesARestartWithTheKeyOfTheFirst(@TempDir Path data) {
        Key third = new Key("03".repeat(32));
        Key fromOutside = new Key("04".repeat(32));
        try (SimulatedCluster cluster = SimulatedCluster.of(1, 1)) {
            Key[] configured = {OLD};
            grow(
                    cluster,
                    2,
                    i -> writable(i).dataDirectory(data.resolve("node-" + i)).encryptionKey(configured[0].bytes()));
            rotate(cluster.node(0), OLD, NEW);
            configured[0] = NEW;
            rotate(cluster.node(0), NEW, third);

            for (Key retired : List.of(NEW, OLD)) {
                configured[0] = retired;
                cluster.restart(1);
                assertThat(cluster.node(1).keyring().keys()).containsExactly(third.bytes());
                cluster.awaitJoined();
            }

            configured[0] = fromOutside;
            cluster.restart(1);
            assertThat(cluster.node(1).keyring().keys()).containsExactly(fromOutside.bytes());
        }
    }

    private static void rotate(Grapevine asked, Key from, Key to) {
        assertDone(ask(asked, new InstallKey(to, Mode.IF_SAFE)));
        assertDone(ask(asked, new UseKey(to.fingerprint(), Mode.IF_SAFE)));
        assertDone(ask(asked, new RemoveKey(from.fingerprint(), Mode.IF_SAFE)));
    }

    /** Allowing writes in an outage takes a restart, after which the node knows the lost members only from its disk. */
    @Test
    void aRestartedSurvivorCanRemoveTheMembersOfItsDataDirectory(@TempDir Path data) {
        try (SimulatedCluster cluster = SimulatedCluster.of(1, 1)) {
            grow(cluster, 3, i -> writable(i).dataDirectory(data.resolve("node-" + i)));
            cluster.runFor(ofSeconds(60));
            for (int i = 0; i < 3; i++) cluster.crash(i);
            cluster.restart(1);
            Grapevine survivor = cluster.node(1);
            cluster.runFor(ofSeconds(30));

            assertRefused(ask(survivor, new ForceLeave(List.of("node-2"), Mode.IF_SAFE)), "since its start");
            assertDone(ask(survivor, new ForceLeave(List.of("node-2"), Mode.FORCE)));
        }
    }
}
