package dev.grapevine.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.time.Duration.ofDays;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.BackingStore;
import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.LeaveResult;
import dev.grapevine.LwwMap;
import dev.grapevine.NodeHealth;
import dev.grapevine.NodeHealth.Kind;
import dev.grapevine.StateBackup;
import dev.grapevine.WriteResult;
import dev.grapevine.runtime.ExtensionHost;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Members without volumes keep the map "flags" in a store. */
class BackingStoreTest {
    private final SimulatedCluster cluster = SimulatedCluster.of(3, 1);
    private final Map<String, BackingStore.Row> rows = new TreeMap<>();
    private final Set<Integer> cutOff = new HashSet<>(); // from the store
    private boolean hangs;
    private Duration latency = Duration.ZERO;
    private int loads;
    private int saves;

    private final class Table implements BackingStore {
        private final int node;

        Table(int node) {
            this.node = node;
        }

        private void connect() throws IOException, InterruptedException {
            while (hangs) {
                cluster.runFor(ofSeconds(1));
                if (Thread.interrupted()) throw new InterruptedException();
            }
            if (latency.isPositive()) cluster.runFor(latency);
            if (cutOff.contains(node)) throw new IOException("connection refused");
        }

        @Override
        public List<Row> load(String clusterName, String map) throws Exception {
            connect();
            loads++;
            return List.copyOf(rows.values());
        }

        @Override
        public void save(String clusterName, String map, Row row) throws Exception {
            connect();
            saves++;
            if (row.key().equals("refused")) throw new IOException("the row is too large");
            rows.merge(row.key(), row, (stored, next) -> stored.timestamp() > next.timestamp() ? stored : next);
        }

        @Override
        public void remove(String clusterName, String map, Row row) throws Exception {
            connect();
            rows.computeIfPresent(row.key(), (key, stored) -> stored.timestamp() == row.timestamp() ? null : stored);
        }
    }

    private Grapevine.Builder member(int index) {
        return Grapevine.builder("n" + index).maxSeparation(ofHours(2)).backingStore(new Table(index), "flags");
    }

    @BeforeEach
    void start() {
        cluster.settings(this::member);
        awaitReady();
    }

    @AfterEach
    void close() {
        hangs = false;
        latency = Duration.ZERO;
        cluster.close();
    }

    private void awaitReady() {
        for (Grapevine node : cluster.up()) cluster.await(node.initialSync(ofMinutes(1)));
    }

    private LwwMap<String> flags(int node) {
        return cluster.node(node).state().lwwMap("flags", Codec.STRING);
    }

    private void replicate(CompletableFuture<WriteResult> write) {
        cluster.await(cluster.await(write).replicatedToAll());
    }

    private void storeIsDown() {
        cutOff.addAll(List.of(0, 1, 2));
    }

    private void crashAll() {
        for (int node = 0; node < cluster.size(); node++) cluster.crash(node);
        cluster.runFor(ofSeconds(1)); // or a packet in flight would reach the next process
    }

    private void assertAColdStartHas(Map<String, String> expected) {
        for (int node = 0; node < cluster.size(); node++) cluster.start(node);
        for (int node = 0; node < cluster.size(); node++) {
            cluster.await(cluster.node(node).initialSync(ofMinutes(1)));
            assertThat(flags(node).asMap()).isEqualTo(expected);
        }
    }

    @Test
    void flushedWritesDeletesAndDeadlinesSurviveACrashOfAll() {
        cluster.await(flags(0).putAll(Map.of("kept", "1", "deleted", "1")));
        cluster.node(0).state().lwwMap("other", Codec.STRING).put("k", "v");
        flags(0).put("short", "1", ofSeconds(5));
        replicate(flags(0).put("long", "1", ofMinutes(1)));
        flags(1).remove("deleted");
        cluster.await(cluster.node(1).state().flush());
        crashAll();
        cluster.runFor(ofSeconds(10));
        saves = 0;

        assertAColdStartHas(Map.of("kept", "1", "long", "1"));
        assertThat(rows).doesNotContainKey("k");
        cluster.runFor(ofSeconds(52));
        assertThat(flags(2).keys()).containsExactly("kept");
        assertThat(saves).as("what was loaded is not saved again").isZero();
    }

    @Test
    void aGracefulStopSavesItsOwnWritesAndThoseOfAMemberThatCrashed() {
        cutOff.add(0);
        replicate(flags(0).put("of the crashed", "1"));
        cluster.crash(0);
        cluster.crash(1);
        cluster.runFor(ofSeconds(10));
        assertThat(rows).isEmpty();

        flags(2).put("own", "1");
        cluster.node(2).close();

        assertAColdStartHas(Map.of("of the crashed", "1", "own", "1"));
    }

    @Test
    void theTimeoutOfAFlushIncludesWritesThatStillWait() {
        cluster.partition(0);
        flags(0).put("first", "");
        cluster.runFor(ofMillis(10));
        CompletableFuture<WriteResult> last = null;
        for (int i = 0; i < 40; i++) last = flags(0).put("k" + i, "x".repeat(500_000));

        CompletableFuture<Void> flushed = cluster.node(0).state().flush(ofMillis(100));
        cluster.runFor(ofMillis(110));

        assertThat(last).isNotDone();
        assertThat(flushed).isCompletedExceptionally();
    }

    @Test
    void aFlushAfterARejectedWriteStillWaitsForTheEarlierOnes() {
        cluster.partition(0);
        flags(0).put("first", "");
        cluster.runFor(ofMillis(10));
        for (int i = 0; i < 40; i++) flags(0).put("k" + i, "x".repeat(500_000));
        cluster.node(0).leave();
        cluster.runFor(ofMillis(10));
        CompletableFuture<WriteResult> late = flags(0).put("late", "");
        cluster.runFor(ofMillis(10));
        assertThat(late).isCompletedExceptionally();

        cluster.await(cluster.node(0).state().flush());

        assertThat(rows.keySet()).contains("k39");
    }

    /** Only a reconciliation finds the writes beyond the 100,000 that may wait for the store, and none runs before the sync. */
    @Test
    @Tag("slow")
    void aFlushBeforeTheInitialSyncConfirmsNoWriteThatFoundNoRoomToWait() {
        crashAll();
        storeIsDown();
        cluster.start(0);
        Map<String, String> values = new TreeMap<>();
        for (int i = 0; i < 101_000; i++) {
            values.put("k" + i, "");
            if (values.size() < 1_000) continue;
            cluster.await(flags(0).putAll(values));
            values.clear();
        }
        cutOff.clear();

        CompletableFuture<Integer> flushed =
                cluster.node(0).state().flush(ofMinutes(5)).thenApply(done -> rows.size());
        cluster.runFor(ofSeconds(5));
        assertThat(cluster.node(0).health().isReady()).isFalse();
        cluster.start(1);
        cluster.start(2);

        assertThat(cluster.await(flushed)).isEqualTo(101_000);
    }

    @Test
    void aLeaveSaysWhatItCouldNotSave() {
        storeIsDown();
        flags(0).put("k", "1");

        assertThat(cluster.await(cluster.node(0).leave()).unconfirmed())
                .singleElement()
                .asString()
                .contains("flags", "connection refused");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aLeaveBeforeTheInitialSyncSaysWhetherTheStoreLacksWritesOfOthers(boolean isSaved) {
        cluster.node(1).close();
        cluster.node(2).close();
        if (!isSaved) cutOff.add(0);
        cluster.await(flags(0).put("k", "1"));
        for (int i = 0; i < 10; i++) flags(0).put("large" + i, "x".repeat(100_000)); // these hold up the sync
        cluster.runFor(ofSeconds(1));
        cluster.simulation().bandwidth(cluster.host(0), 100_000);
        cluster.start(1);
        cluster.eventually("it arrives", ofSeconds(10), () -> flags(1).get("k").isPresent());
        cluster.crash(0);
        flags(1).put("own", "1");

        List<String> unconfirmed = cluster.await(cluster.node(1).leave()).unconfirmed();

        assertThat(unconfirmed.stream().filter(line -> line.contains("flags") && line.contains("initial sync")))
                .hasSize(isSaved ? 0 : 1);
        assertThat(rows).containsKey("own");
        assertThat(rows.containsKey("k")).isEqualTo(isSaved);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aStopOfAllReportsNothingThatTheStoreHas(boolean isAtOnce) {
        for (int node = 0; node < 3; node++) replicate(flags(node).put("overwritten", "by " + node));
        flags(1).remove("overwritten");
        cluster.runFor(ofMinutes(3));
        for (int node = 0; node < 3; node++) cluster.await(flags(node).put("k" + node, "1"));

        if (isAtOnce) for (int node = 0; node < 3; node++) cluster.node(node).leave();
        for (int node = 0; node < 3; node++)
            assertThat(cluster.await(cluster.node(node).leave())).isEqualTo(new LeaveResult(List.of(), List.of()));
        assertThat(rows).containsKeys("k0", "k1", "k2");
    }

    @Test
    void aStopOfAllReportsTheKeysThatTheStoreLacks() {
        storeIsDown();
        replicate(flags(0).put("k", "1"));

        for (int node = 0; node < 3; node++) cluster.node(node).leave();

        assertThat(cluster.await(cluster.node(0).leave()).unconfirmed()).anyMatch(line -> line.contains("flags/k"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theLastLeaveStillReportsOtherCollections(boolean isDeleted) {
        cluster.node(1).close();
        cluster.node(2).close();
        LwwMap<String> other = cluster.node(0).state().lwwMap("other", Codec.STRING);
        for (int i = 0; i < 20; i++) flags(0).put("before" + i, "1");
        cluster.await(other.put("k", "v"));
        for (int i = 0; i < 20; i++) flags(0).put("after" + i, "1");
        if (isDeleted) other.remove("k");
        cluster.runFor(ofMinutes(10)); // until the tombstone is collected

        assertThat(cluster.await(cluster.node(0).leave()).unconfirmed())
                .containsExactly(
                        "writes to replicated state: " + (isDeleted ? "deleted or overwritten keys" : "other/k"));
    }

    @Test
    void aColdStartWaitsForTheStoreAndSaysWhy() {
        flags(0).put("k", "1");
        cluster.await(cluster.node(0).state().flush());
        crashAll();
        storeIsDown();
        for (int node = 0; node < 3; node++) cluster.start(node);

        assertThatThrownBy(() -> cluster.await(cluster.node(0).initialSync(ofSeconds(30))))
                .hasMessageContaining("has not loaded flags")
                .hasMessageContaining("connection refused");
        assertThat(cluster.node(1).health().isReady()).isFalse();
        assertThat(cluster.node(1).health().has(Kind.BACKING_STORE_FAILING)).isTrue();
        assertThat(flags(1).get("k")).isEmpty();

        cutOff.remove(2);
        awaitReady();
        assertThat(flags(0).get("k")).hasValue("1");
    }

    @Test
    void anExportFailsUntilTheMapsAreLoaded() {
        flags(0).put("k", "1");
        cluster.await(cluster.node(0).state().flush());
        crashAll();
        storeIsDown();
        for (int node = 0; node < 3; node++) cluster.start(node);
        cluster.runFor(ofSeconds(30));
        StateBackup backup = cluster.node(0).state().backup();

        assertThatThrownBy(() -> backup.exportTo(OutputStream.nullOutputStream()))
                .hasMessageContaining("not current");

        cutOff.clear();
        awaitReady();
        assertThatCode(() -> backup.exportTo(OutputStream.nullOutputStream())).doesNotThrowAnyException();
    }

    @Test
    void oldRowsAreLoadedAlthoughTheFirstToLoadThemHasCrashed() {
        long nowMillis = ExtensionHost.of(cluster.node(0)).driver().epochMillis();
        long timestamp = (nowMillis - ofDays(40).toMillis()) << 16;
        crashAll();
        rows.put("k", new BackingStore.Row("k", "1".getBytes(UTF_8), timestamp, 0));
        rows.put("deleted", new BackingStore.Row("deleted", null, timestamp, 0));
        storeIsDown();
        for (int node = 0; node < 3; node++) cluster.start(node);
        cluster.runFor(ofSeconds(5));

        // The packets with the row are lost, but not the next, which say that the maps are reconciled.
        latency = ofMillis(10);
        cutOff.remove(0);
        for (int step = 0; step < 5_000 && flags(0).get("k").isEmpty(); step++) {
            Fault loss = cluster.partition(0);
            cluster.runFor(ofMillis(2));
            loss.heal();
        }
        LwwMap<String> turns = cluster.node(1).state().lwwMap("grapevine/backing-store", Codec.STRING);
        cluster.runUntil(() -> !turns.keys().isEmpty(), ofSeconds(1));
        cluster.crash(0);
        cutOff.clear();

        cluster.await(cluster.node(1).initialSync(ofMinutes(1)));
        assertThat(flags(1).get("k")).hasValue("1");
    }

    @Test
    @Tag("slow")
    void aLongOutageOfTheStoreStopsNoRolloutAndRevivesNoKey() {
        replicate(flags(0).putAll(Map.of("deleted", "1", "changed", "1")));
        storeIsDown();
        flags(1).remove("deleted");
        replicate(flags(1).put("changed", "2"));
        cluster.crash(1);
        cluster.await(cluster.start(1).initialSync());
        cluster.runFor(ofMinutes(25)); // longer than a delete stays an entry
        for (int node = 0; node < 3; node++) {
            cluster.crash(node);
            cluster.await(cluster.start(node).initialSync());
        }
        assertThat(cluster.node(0).health().has(Kind.BACKING_STORE_FAILING)).isTrue();

        cutOff.clear();
        cluster.always(
                "the key stays deleted",
                ofSeconds(10),
                () -> flags(0).get("deleted").isEmpty());
        assertThat(cluster.node(0).health().reasons()).isEmpty();
        crashAll();
        assertAColdStartHas(Map.of("changed", "2"));
    }

    @Test
    void bothSidesOfAPartitionSaveAndTheLaterWriteWins() {
        replicate(flags(0).putAll(Map.of("a", "0", "b", "0")));
        cluster.partition(2);
        cutOff.add(2); // so that the earlier writes arrive later
        cluster.await(flags(2).putAll(Map.of("a", "earlier", "b", "earlier", "c", "minority")));
        cluster.runFor(ofSeconds(1));
        flags(0).put("a", "later");
        flags(0).remove("b");
        cluster.runFor(ofSeconds(1));
        cutOff.clear();
        Map<String, String> expected = Map.of("a", "later", "c", "minority");

        cluster.eventually(
                "the sides agree through the store",
                ofSeconds(70),
                () -> flags(0).asMap().equals(expected) && flags(2).asMap().equals(expected));
    }

    @Test
    void writesWithOneTimestampEndAsInTheCluster() {
        replicate(flags(0).put("k", "the cluster's"));
        BackingStore.Row saved = Objects.requireNonNull(rows.get("k"));
        rows.put("k", new BackingStore.Row("k", "the loser".getBytes(UTF_8), saved.timestamp(), 0));

        cluster.runFor(ofSeconds(61));
        crashAll();

        assertAColdStartHas(Map.of("k", "the cluster's"));
    }

    @Test
    void disksAndRowsMergeWhicheverIsStale(@TempDir Path directory) {
        cluster.settings(i -> member(i).dataDirectory(directory.resolve("n" + i)));
        awaitReady();
        replicate(flags(0).putAll(Map.of("deleted on disk", "0", "deleted in store", "0", "a", "0", "b", "0")));
        storeIsDown();
        flags(0).remove("deleted on disk");
        replicate(flags(0).put("a", "disk"));
        cluster.runFor(ofSeconds(2));
        crashAll();
        cutOff.clear();
        cluster.settings(this::member);
        for (int node = 0; node < 3; node++) if (cluster.node(node).isClosed()) cluster.start(node);
        awaitReady();
        flags(0).remove("deleted in store");
        flags(0).put("b", "store");
        cluster.await(cluster.node(0).state().flush());

        cluster.settings(i -> member(i).dataDirectory(directory.resolve("n" + i)));
        awaitReady();

        for (int node = 0; node < 3; node++)
            assertThat(flags(node).asMap()).isEqualTo(Map.of("a", "disk", "b", "store"));
    }

    @Test
    void theLoadOnTheStoreDoesNotGrowWithTheMembersAndNeedsNoLeader() {
        cluster.settings(i -> i == 0 ? Grapevine.builder("a member without the store") : member(i));
        while (cluster.size() < 8) cluster.add();
        awaitReady();
        cluster.runFor(ofSeconds(10));
        loads = 0;
        saves = 0;

        flags(3).put("saved by its writer", "1");
        flags(0).put("saved by another", "1");
        cluster.runFor(ofMinutes(2));

        assertThat(saves).isEqualTo(2);
        assertThat(loads).isBetween(3, 4);
    }

    @Test
    void aStoreThatHangsShowsInHealthAndBlocksNoReadOrWrite() {
        hangs = true;
        replicate(flags(0).put("k", "1"));
        assertThat(flags(1).get("k")).hasValue("1");
        cluster.eventually(
                "health says so", ofSeconds(25), () -> cluster.node(0).health().has(Kind.BACKING_STORE_FAILING));
        assertThat(cluster.node(0).health().isReady()).isTrue();

        hangs = false;
        cluster.await(cluster.node(0).state().flush());
        assertThat(rows).containsKey("k");
    }

    private boolean isReported() {
        return cluster.up().stream().anyMatch(node -> node.health().has(NodeHealth.Kind.BACKING_STORE_FAILING));
    }

    @Test
    void aStoreThatIsTooSlowForAFlushShowsInHealth() {
        latency = ofSeconds(1);
        for (int i = 0; i < 40; i++) flags(0).put("k" + i, "1");
        cluster.eventually("it is reported", ofSeconds(25), this::isReported);
        cluster.eventually("it has caught up", ofSeconds(30), () -> !isReported());
    }

    @Test
    void aWriteAfterAColdStartWinsAgainstADeleteWhoseClockWasAhead() {
        cluster.simulation().setWallOffset(cluster.host(0), ofHours(2).toMillis());
        flags(0).put("k", "1");
        flags(0).remove("k");
        cluster.await(cluster.node(0).state().flush());
        cluster.simulation().setWallOffset(cluster.host(0), 0);
        crashAll();
        assertAColdStartHas(Map.of());

        flags(1).put("k", "2");
        cluster.await(cluster.node(1).state().flush());
        crashAll();
        assertAColdStartHas(Map.of("k", "2"));
    }

    @Test
    void anOldBackupOfTheTableRevivesNoKeyWhoseDeleteIsForgotten() {
        cluster.settings(index -> member(index).maxSeparation(ofSeconds(60)));
        awaitReady();
        replicate(flags(0).putAll(Map.of("kept", "1", "revoked", "1")));
        cluster.await(cluster.node(0).state().flush());
        Map<String, BackingStore.Row> backup = Map.copyOf(rows);
        flags(0).remove("revoked");
        cluster.runFor(ofMinutes(2));

        rows.putAll(backup);
        cluster.restart(2);
        cluster.runFor(ofMinutes(1));
        assertThat(flags(2).keys()).containsExactly("kept");
        assertThat(isReported()).isTrue();

        flags(1).remove("revoked");
        cluster.eventually("the report ends", ofSeconds(35), () -> !isReported());
        crashAll();
        assertAColdStartHas(Map.of("kept", "1"));
    }

    @Test
    void aRowThatTheStoreRefusesBlocksNoOther() {
        flags(0).put("refused", "1");
        flags(0).put("other", "1");

        cluster.runFor(ofSeconds(10));

        assertThat(rows).containsOnlyKeys("other");
        assertThat(cluster.node(0).health().has(Kind.BACKING_STORE_FAILING)).isTrue();
    }

    @Test
    void theRowOfADeletedKeyIsRemovedOnlyAfterTheRetention() {
        long nowMillis = ExtensionHost.of(cluster.node(0)).driver().epochMillis();
        for (int days : new int[] {29, 31}) {
            long millis = nowMillis - ofDays(days).toMillis();
            rows.put("deleted " + days, new BackingStore.Row("deleted " + days, null, millis << 16, 0));
            rows.put("expired " + days, new BackingStore.Row("expired " + days, new byte[0], 1, millis));
        }
        rows.put("old", new BackingStore.Row("old", new byte[0], 1, 0));

        cluster.runFor(ofSeconds(61));

        assertThat(rows).containsOnlyKeys("deleted 29", "expired 29", "old");
    }
}
