package dev.grapevine.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Address;
import dev.grapevine.core.TestRuns;
import dev.grapevine.protocol.Protocol.Input;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

class StateClusterTest {
    private static final long INTERVAL = 200_000_000L;
    private static final long SECOND = StateCluster.SECOND;

    static LongStream seeds() {
        return TestRuns.seeds(6, 100);
    }

    private static byte[] utf8(String utf8) {
        return utf8.getBytes(StandardCharsets.UTF_8);
    }

    @Test
    void nodeStateReachesEveryNode() {
        StateCluster cluster = new StateCluster(10, StateCluster.settings(INTERVAL), 1);
        cluster.put(3, cluster.nodeStateKey(3, "role"), utf8("db"));
        assertThat(cluster.runUntilConverged(5 * SECOND)).isBetween(0L, 3 * SECOND);
        for (StateReplica node : cluster.nodes) {
            Entry entry = node.store().get(cluster.nodeStateKey(3, "role"));
            assertThat(entry).isNotNull();
            assertThat(entry.siblings()).hasSize(1);
            assertThat(entry.latest().value().bytes()).isEqualTo(utf8("db"));
        }
    }

    @Test
    void convergedNodesSendOnlyHeartbeatsAndAudits() {
        StateCluster cluster = new StateCluster(10, StateCluster.settings(INTERVAL), 1);
        for (int i = 0; i < 10; i++) cluster.put(i, cluster.nodeStateKey(i, "role"), utf8("db"));
        cluster.runUntilConverged(10 * SECOND);
        cluster.runFor(20 * SECOND);
        long messages = cluster.messages;
        long bytes = cluster.bytes;
        List<Integer> slices = new ArrayList<>();
        cluster.onSend = message -> {
            if (message instanceof StateMessage.Audit)
                slices.add(StateMessage.Encoded.of(message).bytes().length);
        };
        cluster.runFor(60 * SECOND);
        long heartbeats = cluster.messages - messages - slices.size();
        long sliceBytes = slices.stream().mapToLong(size -> size).sum();
        assertThat(heartbeats).isBetween(50L, 70L); // one per ten seconds each
        assertThat(cluster.bytes - bytes - sliceBytes).isLessThanOrEqualTo(32 * heartbeats);
        assertThat(slices).hasSizeLessThanOrEqualTo(60).allMatch(size -> size <= 16 * 10); // of ten origins
    }

    /** A request and a reply per member. */
    @Test
    void aReplicationWaitTakesMillisecondsAndTwoMessagesPerMember() {
        StateCluster cluster = new StateCluster(50, StateCluster.settings(INTERVAL), 1);
        cluster.put(7, cluster.nodeStateKey(7, "role"), utf8("db"));
        cluster.runUntilConverged(10 * SECOND);
        cluster.runFor(9 * SECOND);
        long messages = cluster.messages;
        cluster.awaitReplication(7, cluster.updates.getLast(), -1);
        cluster.runFor(SECOND / 20);
        assertThat(cluster.completedWaits).hasSize(1);
        cluster.runFor(SECOND);
        assertThat(cluster.messages - messages).isBetween(98L, 111L); // with some heartbeats
    }

    @Test
    void aWriteBeyondALimitIsRejectedWithTheLimit() {
        StateCluster cluster = new StateCluster(2, new StateSettings(INTERVAL, 10 * SECOND, 1 << 20, 1500), 1);
        cluster.put(0, cluster.nodeStateKey(0, "a"), new byte[400]);
        cluster.put(0, cluster.nodeStateKey(0, "b"), new byte[700]);
        assertThat(cluster.rejections.getLast()).contains("the node state of", "of the 1500 bytes");
        cluster.put(0, cluster.nodeStateKey(1, "a"), new byte[1]);
        assertThat(cluster.rejections.getLast()).contains("only n101 can change");
    }

    @ParameterizedTest(name = "-Dgrapevine.seed={0}")
    @MethodSource("seeds")
    @Tag("slow")
    void writersUnderLossAndAPartitionConverge(long seed) {
        StateCluster cluster = new StateCluster(7, StateCluster.settings(INTERVAL), seed);
        cluster.network.loss(0.2);
        cluster.network.duplicates(0.1);
        for (int round = 0; round < 60; round++) {
            if (round == 15) cluster.partition(0, 1);
            if (round == 40) cluster.heal();
            for (int i = 0; i < 3; i++) Chaos.write(cluster, 12);
            cluster.runFor(INTERVAL / 2);
        }
        assertThat(cluster.runUntilConverged(60 * SECOND)).isGreaterThanOrEqualTo(0);
        assertThat(cluster.completedWaits).isNotEmpty();
        for (StateReplica node : cluster.nodes)
            assertThat(History.visible(node.store())).isEqualTo(cluster.history.surviving());
    }

    @ParameterizedTest(name = "-Dgrapevine.seed={0}")
    @MethodSource("seeds")
    void aCounterIsTheSumOfAllAdditions(long seed) {
        StateCluster cluster = new StateCluster(5, StateCluster.settings(INTERVAL), seed);
        cluster.network.loss(0.3);
        cluster.network.duplicates(0.3);
        long sum = 0;
        Set<Origin> inMinority = new HashSet<>();
        for (int round = 0; round < 60; round++) {
            if (round == 10) cluster.partition(0, 1);
            if (round == 40) cluster.heal();
            long amount = cluster.random().nextLong(-50, 100);
            cluster.increment(cluster.random().nextInt(5), "visits", amount);
            if (round >= 10 && round <= 40)
                for (int node : new int[] {1, 3}) inMinority.add(cluster.nodes[node].sharedOrigin());
            sum += amount;
            cluster.runFor(INTERVAL / 3);
            if (round % 3 != 0) continue;
            int restarted = cluster.random().nextInt(5);
            StateStore disk = Stores.empty();
            Stores.snapshot(cluster.nodes[restarted].store()).fill(disk);
            cluster.restart(restarted, disk);
        }
        assertThat(cluster.runUntilConverged(60 * SECOND)).isGreaterThanOrEqualTo(0);
        int writers = (int)
                cluster.updates.stream().map(LocalWrite::origin).distinct().count();
        for (StateReplica node : cluster.nodes) {
            assertThat(CounterState.value(node.store(), "visits")).isEqualTo(sum);
            // One run per process. A second for each that was in the minority, and for the one whose run took the
            // ledger.
            assertThat(node.store().size()).isLessThanOrEqualTo(writers + inMinority.size() + 1);
        }
    }

    @Test
    void aNodeContinuesToWriteAfterAPeerForgedAMuchHigherVersion() {
        StateCluster cluster = new StateCluster(3, StateCluster.settings(INTERVAL), 1);
        StateKey shared = StateKey.shared("mx", "k");
        for (String value : new String[] {"one", "two"}) {
            cluster.put(1, cluster.nodeStateKey(1, "role"), utf8(value));
            cluster.put(1, shared, utf8(value));
            cluster.runFor(10 * SECOND);
            for (StateReplica replica : cluster.nodes)
                for (StateKey key : new StateKey[] {shared, cluster.nodeStateKey(1, "role")})
                    assertThat(replica.store().get(key).latest().value().bytes())
                            .isEqualTo(utf8(value));
            for (StateReplica replica : cluster.nodes)
                assertThat(cluster.history.findResurrected(replica.store())).isEmpty();
            // Until the writer has refuted it, the forgery makes a node claim versions that it lacks.
            cluster.checkInvariants = false;
            List<Segment> forgedSegments = new ArrayList<>();
            for (Origin origin : new Origin[] {cluster.nodes[1].nodeStateOrigin(), cluster.nodes[1].sharedOrigin()})
                forgedSegments.add(new Segment(origin, 0, 1L << 40, 0, 0, List.of()));
            cluster.inject(
                    0, new Input.Received<>(StateCluster.address(2), new StateMessage.Delta(forgedSegments, false)));
        }
    }

    @Test
    void refutingRepeatedForgedVersionsBacksOff() {
        StateCluster cluster = new StateCluster(3, StateCluster.settings(INTERVAL), 1);
        for (int key = 0; key < 20; key++) cluster.put(1, cluster.nodeStateKey(1, "k" + key), utf8("one"));
        cluster.runFor(10 * SECOND);
        Origin origin = cluster.nodes[1].nodeStateOrigin();
        int rewritten = 0;
        for (int second = 0; second < 600; second++) {
            long before = cluster.nodes[1].store().visibleVersion(origin);
            Segment forged = new Segment(origin, 0, before + 1000, 0, 0, List.of());
            StateMessage message = new StateMessage.Delta(List.of(forged), false);
            cluster.inject(0, new Input.Received<>(StateCluster.address(2), message));
            cluster.runFor(SECOND);
            if (cluster.nodes[1].store().visibleVersion(origin) > before) rewritten++;
        }
        assertThat(rewritten).isBetween(5, 25);
        cluster.put(1, cluster.nodeStateKey(1, "k0"), utf8("two"));
        cluster.runFor(120 * SECOND);
        for (StateReplica replica : cluster.nodes)
            assertThat(replica.store()
                            .get(cluster.nodeStateKey(1, "k0"))
                            .latest()
                            .value()
                            .bytes())
                    .isEqualTo(utf8("two"));
    }

    /** The updates before the forged one are missing, so digests do not include its version. */
    @Test
    void nodesConvergeAndGoIdleAfterAForgedUpdateOfALiveNode() {
        StateCluster cluster = new StateCluster(3, StateCluster.settings(INTERVAL), 1);
        cluster.checkInvariants = false;
        StateKey key = StateKey.shared("mx", "k");
        cluster.put(1, key, utf8("one"));
        cluster.runFor(10 * SECOND);
        Origin writer = cluster.nodes[1].sharedOrigin();
        for (int node : new int[] {0, 2})
            cluster.inject(node, deltaWithWrite(writer, 1L << 40, StateKey.shared("mx", "false")));
        cluster.runFor(60 * SECOND);
        assertThat(cluster.isConverged()).isTrue();
        for (StateReplica node : cluster.nodes)
            assertThat(node.store().get(key).latest().value().bytes()).isEqualTo(utf8("one"));
        long before = cluster.bytes;
        cluster.runFor(60 * SECOND);
        assertThat((cluster.bytes - before) / 60).as("bytes a second").isLessThan(20);
    }

    /**
     * A forged message says that a dead writer's first update was overwritten. Versions then agree, but values do not.
     */
    @Test
    void nodesWithEqualVersionsAndDifferentValuesReconcile() {
        StateCluster cluster = new StateCluster(4, StateCluster.settings(INTERVAL), 1);
        cluster.partition(0, 1, 0, 0);
        cluster.runFor(SECOND);
        StateKey last = StateKey.shared("mx", "l");
        cluster.put(2, StateKey.shared("mx", "k"), utf8("value"));
        cluster.put(2, last, utf8("value"));
        Origin writer = cluster.updates.getLast().origin();
        Segment.Item item = new Segment.Item(2, last, cluster.nodes[2].store().get(last));
        cluster.runFor(5 * SECOND);
        cluster.restart(2, Stores.empty());
        Segment forged = new Segment(writer, 0, 2, 0, 0, List.of(item));
        StateMessage message = new StateMessage.Delta(List.of(forged), false);
        cluster.inject(1, new Input.Received<>(StateCluster.address(2), message));
        cluster.runFor(SECOND);
        cluster.heal();
        cluster.runFor(SECOND);
        assertThat(cluster.nodes[1].store().logs.hash())
                .isEqualTo(cluster.nodes[0].store().logs.hash());
        assertThat(cluster.runUntilConverged(180 * SECOND)).isPositive();
    }

    @Test
    void aReplicationWaitDoesNotCompleteBeforeTheNodeHasJoined() {
        StateCluster cluster = new StateCluster(3, StateCluster.settings(INTERVAL), 1);
        cluster.partition(0, 0, 1);
        cluster.start(2, Stores.empty()); // without a disk, it only knows itself
        cluster.joiningNode = 2;
        cluster.put(2, cluster.nodeStateKey(2, "role"), utf8("db"));
        for (int members = -1; members <= 0; members++) cluster.awaitReplication(2, cluster.updates.getLast(), members);
        cluster.runFor(10 * SECOND);
        assertThat(cluster.completedWaits).isEmpty();
        cluster.joiningNode = -1;
        cluster.heal();
        cluster.runFor(20 * SECOND);
        assertThat(cluster.completedWaits)
                .hasSize(2)
                .allMatch(wait -> wait.progress().replicas() >= 2);
    }

    /**
     * Messages can be reordered. A node then requests the missing earlier update, which takes two more network delays.
     */
    @Test
    void aSmallWriteReachesEveryNodeWithinAFewDelays() {
        StateCluster cluster = new StateCluster(50, StateCluster.settings(INTERVAL), 1);
        for (int round = 0; round < 20; round++) {
            int writer = cluster.random().nextInt(50);
            cluster.put(writer, StateKey.shared(Namespaces.lwwMap("x"), "k"), utf8("value " + round));
            cluster.put(writer, cluster.nodeStateKey(writer, "round"), utf8("value " + round));
            cluster.increment(writer, "visits", 1);
            cluster.runFor(3 * cluster.network.maxDelayNanos());
            assertThat(cluster.isConverged()).as("round %s", round).isTrue();
        }
    }

    /** Retrying because replies are slow would add load to a busy network. */
    @Test
    void waitingForSlowMembersTakesFewMessages() {
        StateCluster cluster = new StateCluster(20, StateCluster.settings(INTERVAL), 1);
        cluster.network.delay(200_000, SECOND);
        for (int round = 0; round < 60; round++) {
            cluster.put(round % 20, cluster.nodeStateKey(round % 20, "load"), utf8("value " + round));
            cluster.awaitReplication(round % 20, cluster.updates.getLast(), -1);
            cluster.runFor(SECOND);
        }
        assertThat(cluster.completedWaits).hasSizeGreaterThan(50);
        assertThat(cluster.messages / 60 / 20).isLessThan(15);
    }

    @Test
    void anIsolatedMinorityDoesNotReportAWriteAsSeenByAll() {
        StateCluster cluster = new StateCluster(5, StateCluster.settings(INTERVAL), 1);
        cluster.partition(0, 1, 1, 1, 1);
        cluster.runFor(SECOND);
        for (int node = 0; node < 2; node++) {
            cluster.put(node, cluster.nodeStateKey(node, "role"), utf8("db"));
            for (int members = -1; members <= 0; members++)
                cluster.awaitReplication(node, cluster.updates.getLast(), members);
        }
        cluster.runFor(60 * SECOND);
        assertThat(cluster.completedWaits).hasSize(2).allMatch(wait -> wait.node() == 1);
        cluster.heal();
        cluster.runFor(20 * SECOND);
        assertThat(cluster.completedWaits).hasSize(4);
    }

    @Test
    void aSmallWriteDoesNotWaitForALargeValue() {
        StateCluster cluster = new StateCluster(4, StateCluster.settings(INTERVAL, 100_000), 1);
        byte[] value = new byte[3_000_000];
        cluster.random().nextBytes(value);
        cluster.put(0, StateKey.shared(Namespaces.multiValueMap("x"), "large"), value);
        cluster.awaitReplication(0, cluster.updates.getLast(), -1);
        cluster.put(0, cluster.nodeStateKey(0, "load"), utf8("1"));
        LocalWrite small = cluster.updates.getLast();
        cluster.awaitReplication(0, small, -1);
        cluster.runFor(5 * SECOND);
        assertThat(cluster.completedWaits)
                .extracting(StateCluster.CompletedWait::update)
                .containsExactly(small);
    }

    @Test
    void storedStateIsRejectedOnceANodeHasOtherState() {
        StateCluster cluster = new StateCluster(1, StateCluster.settings(INTERVAL), 1);
        StateKey key = cluster.nodeStateKey(0, "key");
        cluster.put(0, key, utf8("new"));
        List<StorageRecord> disk = List.of(new StorageRecord(StorageCodec.key(key), utf8("old")));
        cluster.inject(0, new Input.CommandReceived<>(0, new StateCommand.Restore(disk, true, false)));
        assertThat(cluster.rejections).singleElement().asString().contains("only be restored into an empty store");
        assertThat(cluster.nodes[0].store().get(key).latest().value().bytes()).isEqualTo(utf8("new"));
    }

    @Test
    void collectionProgressSurvivesARestart() {
        StateCluster cluster = new StateCluster(3, StateCluster.settings(INTERVAL), 1);
        StateKey key = StateKey.shared(Namespaces.multiValueMap("x"), "key");
        cluster.restartFromDisk(0);
        cluster.put(2, key, utf8("old"));
        cluster.runFor(5 * SECOND);
        StateStore staleStore = Stores.copy(cluster.nodes[2].store(), TombstoneCollector.SPARE_ORIGINS);
        cluster.restart(2, Stores.empty());
        cluster.runFor(5 * SECOND);
        cluster.put(1, key, utf8("new"));
        cluster.runFor(60 * SECOND);
        assertThat(cluster.nodes[0].store().get(key).context().size())
                .as("the old write is pruned")
                .isEqualTo(1);
        cluster.put(0, key, utf8("newest"));
        cluster.runFor(5 * SECOND);
        cluster.crash(1);
        cluster.restartFromDisk(0);
        cluster.restart(2, staleStore); // the History oracle checks for resurrected values
        assertThat(cluster.runUntilConverged(60 * SECOND)).isGreaterThanOrEqualTo(0);
        assertThat(cluster.nodes[2].store().get(key).siblings()).hasSize(1);
    }

    @Test
    void anUpdateLostWithItsWriterBlocksTombstoneCollectionOnlyForMaxSeparation() {
        StateCluster cluster =
                new StateCluster(3, StateCluster.settings(INTERVAL).withMaxSeparationNanos(1200 * SECOND), 1);
        StateKey key = StateKey.shared("mx", "k");
        Origin writer = new Origin("gone", 1, true);
        Entry second =
                new Entry(VersionVector.of(writer, 2), List.of(new Sibling(writer, 2, 0, Value.of(utf8("two")))));
        Segment late = new Segment(writer, 1, 2, 0, 0, List.of(new Segment.Item(2, key, second)));
        StateMessage message = new StateMessage.Delta(List.of(late), false);
        for (int node = 0; node < 3; node++)
            cluster.inject(node, new Input.Received<>(StateCluster.address((node + 1) % 3), message));
        cluster.checkInvariants = false;
        cluster.remove(0, key);
        cluster.runFor(1200 * SECOND);
        for (StateReplica node : cluster.nodes)
            assertThat(node.store().entries()).hasSize(1);
        cluster.runFor(100 * SECOND);
        for (StateReplica node : cluster.nodes)
            assertThat(node.store().entries()).as("the tombstone is collected").isEmpty();
    }

    /** The processes that wrote and deleted the key have both ended. */
    @ParameterizedTest(name = "all others were replaced meanwhile: {0}")
    @ValueSource(booleans = {false, true})
    void aLongOutageDoesNotResurrectDeletedKeys(boolean replaced) {
        StateCluster cluster =
                new StateCluster(4, StateCluster.settings(INTERVAL).withMaxSeparationNanos(600 * SECOND), 1);
        StateKey key = StateKey.shared(Namespaces.multiValueMap("x"), "key");
        cluster.put(0, key, utf8("old"));
        cluster.put(0, StateKey.shared(Namespaces.multiValueMap("x"), "kept"), utf8("kept"));
        cluster.runFor(5 * SECOND);
        StateStore staleStore = Stores.copy(cluster.nodes[3].store(), TombstoneCollector.SPARE_ORIGINS);
        cluster.restart(0, Stores.empty());
        cluster.restart(3, Stores.empty());
        cluster.runFor(5 * SECOND);
        cluster.remove(1, key);
        cluster.put(2, StateKey.shared(Namespaces.multiValueMap("x"), "kept"), utf8("new"));
        cluster.runFor(5 * SECOND);
        cluster.restart(1, Stores.empty());
        cluster.runFor(120 * SECOND);
        assertThat(cluster.nodes[2].store().logs.all())
                .filteredOn(OriginLog::isArchived)
                .hasSize(2);
        for (int node = 0; replaced && node < 3; node++) {
            cluster.restart(node, Stores.empty());
            cluster.runFor(5 * SECOND);
        }
        cluster.restart(3, staleStore);
        assertThat(cluster.runUntilConverged(20 * SECOND)).isPositive();
        for (StateReplica node : cluster.nodes) assertThat(node.store().size()).isEqualTo(1);
    }

    /** The process that wrote the value has ended, and the other nodes have archived its log. */
    @Test
    void aNewNodeThatFirstSyncedWithAStaleOneDropsDeletedKeys() {
        StateCluster cluster = new StateCluster(4, StateCluster.settings(INTERVAL), 1);
        StateKey key = StateKey.shared(Namespaces.multiValueMap("x"), "key");
        StateKey other = StateKey.shared(Namespaces.multiValueMap("x"), "other");
        cluster.put(0, key, utf8("old"));
        cluster.runFor(5 * SECOND);
        StateStore staleStore = Stores.copy(cluster.nodes[3].store(), TombstoneCollector.SPARE_ORIGINS);
        cluster.restart(0, Stores.empty());
        cluster.restart(3, Stores.empty());
        cluster.runFor(5 * SECOND);
        cluster.remove(1, key);
        cluster.runFor(120 * SECOND);
        cluster.partition(0, 0, 1, 1);
        cluster.restart(2, Stores.empty());
        cluster.restart(3, staleStore);
        cluster.runFor(15 * SECOND);
        assertThat(cluster.nodes[2].store().get(key).hasValue()).isTrue();
        cluster.heal();
        cluster.put(1, other, utf8("new")); // reveals to the stale nodes that they missed a delete
        assertThat(cluster.runUntilConverged(20 * SECOND))
                .isPositive(); // the History oracle checks for resurrected values
        for (StateReplica node : cluster.nodes) assertThat(node.store().size()).isEqualTo(1);
    }

    /** The preceding update was lost with the writer, so its log has a gap. */
    @Test
    void theLastUpdateOfAnEndedProcessReachesNodesThatArchivedItsLog() {
        StateCluster cluster =
                new StateCluster(3, StateCluster.settings(INTERVAL).withMaxSeparationNanos(600 * SECOND), 1);
        cluster.checkInvariants = false;
        Origin writer = new Origin("gone", 1, true);
        StateKey first = StateKey.shared("mx", "first");
        for (int node = 0; node < 3; node++) cluster.inject(node, deltaWithWrite(writer, 1, first));
        cluster.remove(0, first);
        cluster.runFor(120 * SECOND);
        for (StateReplica node : cluster.nodes)
            assertThat(node.store().logs.of(writer).isArchived()).isTrue();
        cluster.inject(1, deltaWithWrite(writer, 3, StateKey.shared("mx", "last")));
        assertThat(cluster.runUntilConverged(20 * SECOND)).isPositive();
        for (StateReplica node : cluster.nodes) assertThat(node.store().size()).isEqualTo(1);
    }

    private static Input<StateMessage, StateCommand> deltaWithWrite(Origin writer, long version, StateKey key) {
        Entry entry = Entry.ofSingleWrite(new Sibling(writer, version, 0, Value.of(utf8("value"))));
        Segment segment =
                new Segment(writer, version - 1, version, 0, 0, List.of(new Segment.Item(version, key, entry)));
        return new Input.Received<>(StateCluster.address(0), new StateMessage.Delta(List.of(segment), false));
    }

    @Test
    void aRestartWithPersistedNodeStateLeavesNoGapForTheOthers() {
        StateCluster cluster = new StateCluster(4, StateCluster.settings(INTERVAL, 20_000), 1);
        List<StorageRecord> disk = new ArrayList<>();
        for (int i = 0; i <= 1000; i++) {
            StateKey key = cluster.nodeStateKey(0, "key " + i);
            byte[] value = ("value " + i).getBytes(StandardCharsets.UTF_8);
            cluster.put(0, key, value);
            if (i < 1000) disk.add(new StorageRecord(StorageCodec.key(key), value)); // the last one is lost
        }
        assertThat(cluster.runUntilConverged(120 * SECOND)).isGreaterThanOrEqualTo(0);
        cluster.crash(0);
        cluster.runFor(SECOND);
        cluster.published.clear();
        cluster.start(0, Stores.empty());
        cluster.inject(0, new Input.CommandReceived<>(0, new StateCommand.Restore(disk, true, false)));
        cluster.membershipChanged();
        cluster.published.clear();
        StateKey last = cluster.nodeStateKey(0, "key 1000");
        for (int i = 0; i < 3000; i++) {
            cluster.runFor(INTERVAL / 10);
            for (int node = 0; node < cluster.nodes.length; node++)
                assertThat(cluster.nodes[node].store().size())
                        .as("keys that node %s shows after %s ms", node, i * INTERVAL / 10_000_000)
                        .isGreaterThanOrEqualTo(1000);
        }
        assertThat(cluster.published)
                .filteredOn(event -> event instanceof StateEvent.Changed)
                .hasSize(3)
                .allMatch(event -> event instanceof StateEvent.Changed changed
                        && changed.key().equals(last)
                        && !changed.after().hasValue());
        cluster.restart(0, Stores.empty()); // with an empty disk
        cluster.runFor(60 * SECOND);
        for (StateReplica node : cluster.nodes) assertThat(node.store().size()).isZero();
    }

    @Test
    @Tag("slow")
    void noDeletedKeyIsResurrectedUnderRandomFaults() {
        TestRuns.forEachSeed(12, 2_000, seed -> {
            StateCluster cluster = Chaos.run(5, seed, 60);
            double maxBytesPerSecond = 1.5 * cluster.nodes.length * cluster.settings.bytesPerSecond();
            assertThat(cluster.bytes / (cluster.network.nowNanos() / 1e9))
                    .as("bytes a second")
                    .isLessThan(maxBytesPerSecond);
            assertThat(cluster.isConverged()).as("converged").isTrue();
        });
    }

    @Test
    @Tag("slow")
    void noDeletedKeyIsResurrectedWhileStreamsAreInterrupted() {
        TestRuns.forEachSeed(
                2,
                500,
                seed -> assertThat(Chaos.run(6, seed, 30, Chaos.Mix.LOSS_AND_BURSTS)
                                .isConverged())
                        .as("converged")
                        .isTrue());
    }

    @Test
    @Tag("slow")
    void noWriteIsLostOrResurrectedUnderDuplicatesAndRestarts() {
        TestRuns.forEachSeed(
                10,
                1_000,
                seed -> assertThat(Chaos.run(5, seed, 60, Chaos.Mix.DUPLICATES_AND_RESTARTS)
                                .isConverged())
                        .as("converged")
                        .isTrue());
    }

    @Test
    void aPullThatIsNeverAnsweredEndsAlthoughItsPeerKeepsGossiping() {
        StateCluster cluster = new StateCluster(2, StateCluster.settings(INTERVAL), 1);
        long origin = cluster.nodes[1].sharedOrigin().hash();
        Address peer = StateCluster.address(1);
        cluster.partition(0, 1); // the pull is lost
        cluster.inject(
                0,
                new Input.Received<>(
                        peer, new StateMessage.Offer(List.of(new StateMessage.OriginVersion(origin, 9, 0)), false)));
        assertThat(cluster.nodes[0].isPulling(origin)).isTrue();
        for (int i = 0; i < 6; i++) {
            cluster.inject(0, new Input.Received<>(peer, new StateMessage.Delta(List.of(), false)));
            cluster.runFor(INTERVAL);
        }
        assertThat(cluster.nodes[0].isPulling(origin)).isFalse();
    }

    @Test
    @Tag("slow")
    void tombstonesThatAllNodesHaveSeenAreCollectedUnderRandomFaults() {
        for (long seed = 80; seed < 80 + TestRuns.size(10, 30); seed++) {
            StateCluster cluster = Chaos.run(5, seed, 60);
            cluster.runFor(60 * SECOND);
            for (StateReplica node : cluster.nodes)
                for (Map.Entry<StateKey, Entry> entry : node.store().entries().entrySet())
                    assertThat(entry.getValue().isTombstone()
                                    && node.store().hasSeen(entry.getValue().context()))
                            .as("seed %d: %s of %s", seed, entry, node.nodeStateOrigin())
                            .isFalse();
        }
    }

    /**
     * Three nodes restart many times in turn, some with their old disk, some under a new name. Each process writes the
     * same keys.
     */
    @ParameterizedTest(name = "{0}")
    @ValueSource(strings = {"with nothing", "with its disk", "under a new name"})
    @Tag("slow")
    void theCostOfAWriteDoesNotGrowWithTheNumberOfEarlierProcesses(String restartMode) {
        StateCluster cluster = new StateCluster(3, StateCluster.settings(INTERVAL), 1);
        cluster.freshNames = restartMode.equals("under a new name");
        long first = 0;
        long last = 0;
        int restarts = TestRuns.size(160, 400);
        for (int restart = 0; restart < restarts; restart++) {
            int node = restart % 3;
            StateStore store = Stores.empty();
            if (restartMode.equals("with its disk"))
                Stores.snapshot(cluster.nodes[node].store()).fill(store);
            cluster.restart(node, store);
            cluster.runFor(2 * SECOND);
            long before = cluster.bytes;
            for (int key = 0; key < 50; key++) cluster.put(node, StateKey.shared("mx", "k" + key), new byte[] {1});
            cluster.runFor(SECOND);
            if (restart >= 20 && restart < 60) first += cluster.bytes - before;
            if (restart >= restarts - 40) last += cluster.bytes - before;
        }
        assertThat(last).isLessThan(first * 5 / 4);
        cluster.runFor(10 * SECOND);
        assertThat(cluster.isConverged()).isTrue();
        for (StateReplica replica : cluster.nodes)
            for (Entry entry : replica.store().entries().values())
                assertThat(entry.context().size()).isLessThan(6);
    }

    @Test
    void aLargeValueArrivesFromAnotherNodeWhenItsWriterCrashes() {
        StateCluster cluster = new StateCluster(4, StateCluster.settings(INTERVAL, 500_000), 3);
        StateKey key = StateKey.shared(Namespaces.multiValueMap("x"), "large");
        byte[] value = new byte[4_000_000];
        cluster.random().nextBytes(value);
        cluster.put(0, key, value);
        cluster.runFor(SECOND / 50);
        assertThat(cluster.isConverged()).isFalse();
        cluster.crash(0);

        assertThat(cluster.runUntilConverged(60 * SECOND)).isGreaterThanOrEqualTo(0);
        assertThat(cluster.nodes[3].store().get(key).latestValue()).isEqualTo(value);
        assertThat(cluster.bytes).as("three transfers and little more").isLessThan(12_100_000);
    }
}
