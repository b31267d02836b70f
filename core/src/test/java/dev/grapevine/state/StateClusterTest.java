package dev.grapevine.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.protocol.Protocol.Input;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

class StateClusterTest {
    private static final long PERIOD = 200_000_000L;
    private static final long SECOND = StateCluster.SECOND;

    static LongStream seeds() {
        Long one = Long.getLong("grapevine.seed");
        return one == null ? LongStream.range(0, Long.getLong("grapevine.seeds", 12)) : LongStream.of(one);
    }

    private static byte[] text(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    @Test
    void aFactReachesEveryNode() {
        StateCluster cluster = new StateCluster(10, StateCluster.settings(PERIOD), 1);
        cluster.put(3, cluster.fact(3, "role"), text("db"));
        assertThat(cluster.runUntilConverged(5 * SECOND)).isBetween(0L, 3 * SECOND);
        for (StateReplica node : cluster.nodes) {
            Entry entry = node.store().get(cluster.fact(3, "role"));
            assertThat(entry).isNotNull();
            assertThat(entry.siblings()).hasSize(1);
            assertThat(entry.latest().value().bytes()).isEqualTo(text("db"));
        }
    }

    @Test
    void equalNodesSendLittleAndGetNoAnswer() {
        StateCluster cluster = new StateCluster(10, StateCluster.settings(PERIOD), 1);
        for (int i = 0; i < 10; i++) cluster.put(i, cluster.fact(i, "role"), text("db"));
        cluster.runUntilConverged(10 * SECOND);
        cluster.runFor(20 * SECOND);
        long messages = cluster.messages;
        long bytes = cluster.bytes;
        cluster.runFor(60 * SECOND);
        assertThat(cluster.messages - messages).isBetween(50L, 70L); // one heartbeat per ten seconds each
        assertThat(cluster.bytes - bytes).isLessThanOrEqualTo(32 * (cluster.messages - messages));
    }

    /** A question and an answer for each member, and the result, so that nobody goes on to ask. */
    @Test
    void allConfirmAWriteWithinMillisecondsAndWithThreeMessagesEach() {
        StateCluster cluster = new StateCluster(50, StateCluster.settings(PERIOD), 1);
        cluster.put(7, cluster.fact(7, "role"), text("db"));
        cluster.runUntilConverged(10 * SECOND);
        cluster.runFor(9 * SECOND);
        long messages = cluster.messages;
        cluster.await(7, cluster.updates.getLast(), -1);
        cluster.runFor(SECOND / 20);
        assertThat(cluster.seen).hasSize(1);
        cluster.runFor(SECOND);
        assertThat(cluster.messages - messages).isBetween(147L, 160L); // with some heartbeats
    }

    @Test
    void aWriteBeyondALimitIsRefusedWithTheLimit() {
        StateCluster cluster = new StateCluster(2, new StateSettings(PERIOD, 10 * SECOND, 1 << 20, 2, 1000, 10_000), 1);
        cluster.put(0, cluster.fact(0, "a"), new byte[400]);
        cluster.put(0, cluster.fact(0, "b"), new byte[700]);
        assertThat(cluster.refusals.getLast()).contains("the limit is 1000");
        cluster.put(0, cluster.fact(0, "b"), new byte[1]);
        cluster.put(0, cluster.fact(0, "c"), new byte[1]);
        assertThat(cluster.refusals.getLast()).contains("the limit is 2");
        cluster.put(0, cluster.fact(1, "a"), new byte[1]);
        assertThat(cluster.refusals.getLast()).contains("only n101 itself");
    }

    @ParameterizedTest(name = "-Dgrapevine.seed={0}")
    @MethodSource("seeds")
    void writersUnderLossAndAPartitionConverge(long seed) {
        StateCluster cluster = new StateCluster(7, StateCluster.settings(PERIOD), seed);
        cluster.loss = 0.2;
        cluster.duplicates = 0.1;
        for (int round = 0; round < 60; round++) {
            if (round == 15) cluster.partition(0, 1);
            if (round == 40) cluster.heal();
            for (int i = 0; i < 3; i++) Chaos.write(cluster, 12);
            cluster.runFor(PERIOD / 2);
        }
        assertThat(cluster.runUntilConverged(60 * SECOND)).isGreaterThanOrEqualTo(0);
        assertThat(cluster.seen).isNotEmpty();
        for (StateReplica node : cluster.nodes)
            assertThat(History.shown(node.store())).isEqualTo(cluster.history.standing());
    }

    @ParameterizedTest(name = "-Dgrapevine.seed={0}")
    @MethodSource("seeds")
    void aCounterIsTheSumOfAllAdditions(long seed) {
        StateCluster cluster = new StateCluster(5, StateCluster.settings(PERIOD), seed);
        cluster.loss = 0.3;
        cluster.duplicates = 0.3;
        long sum = 0;
        for (int round = 0; round < 60; round++) {
            if (round == 10) cluster.partition(0, 1);
            if (round == 40) cluster.heal();
            long by = cluster.random().nextLong(-50, 100);
            cluster.count(cluster.random().nextInt(5), "visits", by);
            sum += by;
            cluster.runFor(PERIOD / 3);
            if (round % 3 != 0) continue;
            int reborn = cluster.random().nextInt(5);
            StateStore disk = new StateStore();
            Stores.snapshot(cluster.nodes[reborn].store()).fill(disk);
            cluster.restart(reborn, disk);
        }
        assertThat(cluster.runUntilConverged(60 * SECOND)).isGreaterThanOrEqualTo(0);
        for (StateReplica node : cluster.nodes) {
            assertThat(CounterState.value(node.store(), "visits")).isEqualTo(sum);
            assertThat(node.store().size()).isEqualTo(5); // one per node, not per process
        }
    }

    @Test
    void aNodeContinuesToWriteAfterAPeerClaimedAMuchHigherVersion() {
        StateCluster cluster = new StateCluster(3, StateCluster.settings(PERIOD), 1);
        StateKey shared = StateKey.shared("mx", "k");
        for (String value : new String[] {"one", "two"}) {
            cluster.put(1, cluster.fact(1, "role"), text(value));
            cluster.put(1, shared, text(value));
            cluster.runFor(10 * SECOND);
            for (StateReplica each : cluster.nodes)
                for (StateKey key : new StateKey[] {shared, cluster.fact(1, "role")})
                    assertThat(each.store().get(key).latest().value().bytes()).isEqualTo(text(value));
            List<Segment> claims = new ArrayList<>();
            for (Origin origin : new Origin[] {cluster.nodes[1].nodeStateOrigin(), cluster.nodes[1].sharedOrigin()})
                claims.add(new Segment(origin, 0, 1L << 40, 0, 0, List.of()));
            cluster.give(0, new Input.Received<>(StateCluster.address(2), new StateMessage.Delta(claims, false)));
        }
    }

    @Test
    void repeatedFalseClaimsMakeANodeRewriteItsValuesLessAndLessOften() {
        StateCluster cluster = new StateCluster(3, StateCluster.settings(PERIOD), 1);
        for (int key = 0; key < 20; key++) cluster.put(1, cluster.fact(1, "k" + key), text("one"));
        cluster.runFor(10 * SECOND);
        Origin facts = cluster.nodes[1].nodeStateOrigin();
        int rewritten = 0;
        for (int second = 0; second < 600; second++) {
            long before = cluster.nodes[1].store().visibleVersion(facts);
            Segment claim = new Segment(facts, 0, before + 1000, 0, 0, List.of());
            StateMessage message = new StateMessage.Delta(List.of(claim), false);
            cluster.give(0, new Input.Received<>(StateCluster.address(2), message));
            cluster.runFor(SECOND);
            if (cluster.nodes[1].store().visibleVersion(facts) > before) rewritten++;
        }
        assertThat(rewritten).isBetween(5, 25);
        cluster.put(1, cluster.fact(1, "k0"), text("two"));
        cluster.runFor(120 * SECOND);
        for (StateReplica each : cluster.nodes)
            assertThat(each.store().get(cluster.fact(1, "k0")).latest().value().bytes())
                    .isEqualTo(text("two"));
    }

    /** All updates before it are missing, so digests do not name its version. */
    @Test
    void afterAFalseUpdateInTheNameOfALivingNodeAllAgreeAndFallSilent() {
        StateCluster cluster = new StateCluster(3, StateCluster.settings(PERIOD), 1);
        cluster.checking = false;
        StateKey key = StateKey.shared("mx", "k");
        cluster.put(1, key, text("one"));
        cluster.runFor(10 * SECOND);
        Origin writer = cluster.nodes[1].sharedOrigin();
        for (int node : new int[] {0, 2}) cluster.give(node, written(writer, 1L << 40, StateKey.shared("mx", "false")));
        cluster.runFor(60 * SECOND);
        assertThat(cluster.isConverged()).isTrue();
        for (StateReplica node : cluster.nodes)
            assertThat(node.store().get(key).latest().value().bytes()).isEqualTo(text("one"));
        long before = cluster.bytes;
        cluster.runFor(60 * SECOND);
        assertThat((cluster.bytes - before) / 60).as("bytes a second").isLessThan(20);
    }

    /** A false message says that a dead writer's first update was replaced. Then versions agree, and values do not. */
    @Test
    void nodesWithTheSameVersionsAndOtherValuesFindOut() {
        StateCluster cluster = new StateCluster(4, StateCluster.settings(PERIOD), 1);
        cluster.partition(0, 1, 0, 0);
        cluster.runFor(SECOND);
        StateKey last = StateKey.shared("mx", "l");
        cluster.put(2, StateKey.shared("mx", "k"), text("value"));
        cluster.put(2, last, text("value"));
        Origin writer = cluster.updates.getLast().origin();
        Segment.Item item = new Segment.Item(2, last, cluster.nodes[2].store().get(last));
        cluster.runFor(5 * SECOND);
        cluster.restart(2, new StateStore());
        Segment claim = new Segment(writer, 0, 2, 0, 0, List.of(item));
        StateMessage message = new StateMessage.Delta(List.of(claim), false);
        cluster.give(1, new Input.Received<>(StateCluster.address(2), message));
        cluster.runFor(SECOND);
        cluster.heal();
        cluster.runFor(SECOND);
        assertThat(cluster.nodes[1].digest()).isEqualTo(cluster.nodes[0].digest());
        assertThat(cluster.runUntilConverged(180 * SECOND)).isPositive();
    }

    @Test
    void aNodeThatHasYetToMeetTheClusterDoesNotSpeakForIt() {
        StateCluster cluster = new StateCluster(3, StateCluster.settings(PERIOD), 1);
        cluster.partition(0, 0, 1);
        cluster.start(2, new StateStore()); // without a disk, it only knows itself
        cluster.seeking = 2;
        cluster.put(2, cluster.fact(2, "role"), text("db"));
        for (int members = -1; members <= 0; members++) cluster.await(2, cluster.updates.getLast(), members);
        cluster.runFor(10 * SECOND);
        assertThat(cluster.seen).isEmpty();
        cluster.seeking = -1;
        cluster.heal();
        cluster.runFor(20 * SECOND);
        assertThat(cluster.seen).hasSize(2).allMatch(each -> each.seen().replicas() >= 2);
    }

    /** Messages may overtake each other here. Then a node requests the earlier update, which takes two delays more. */
    @Test
    void aSmallWriteReachesEveryNodeWithinAFewDelays() {
        StateCluster cluster = new StateCluster(50, StateCluster.settings(PERIOD), 1);
        for (int round = 0; round < 20; round++) {
            int writer = cluster.random().nextInt(50);
            cluster.put(writer, StateKey.shared(Namespaces.lwwMap("x"), "k"), text("value " + round));
            cluster.put(writer, cluster.fact(writer, "round"), text("value " + round));
            cluster.count(writer, "visits", 1);
            cluster.runFor(3 * cluster.mostNanos);
            assertThat(cluster.isConverged()).as("round %s", round).isTrue();
        }
    }

    /** If nodes asked again because answers take long, a busy network would become busier. */
    @Test
    void waitingForSlowMembersTakesFewMessages() {
        StateCluster cluster = new StateCluster(20, StateCluster.settings(PERIOD), 1);
        cluster.mostNanos = SECOND;
        for (int round = 0; round < 60; round++) {
            cluster.put(round % 20, cluster.fact(round % 20, "load"), text("value " + round));
            cluster.await(round % 20, cluster.updates.getLast(), -1);
            cluster.runFor(SECOND);
        }
        assertThat(cluster.seen).hasSizeGreaterThan(50);
        assertThat(cluster.messages / 60 / 20).isLessThan(15);
    }

    @Test
    void anIsolatedMinorityDoesNotReportAWriteAsSeenByAll() {
        StateCluster cluster = new StateCluster(5, StateCluster.settings(PERIOD), 1);
        cluster.partition(0, 1, 1, 1, 1);
        cluster.runFor(SECOND);
        for (int node = 0; node < 2; node++) {
            cluster.put(node, cluster.fact(node, "role"), text("db"));
            for (int members = -1; members <= 0; members++) cluster.await(node, cluster.updates.getLast(), members);
        }
        cluster.runFor(60 * SECOND);
        assertThat(cluster.seen).hasSize(2).allMatch(each -> each.node() == 1);
        cluster.heal();
        cluster.runFor(20 * SECOND);
        assertThat(cluster.seen).hasSize(4);
    }

    @Test
    void aSmallFactDoesNotWaitForALargeValue() {
        StateCluster cluster = new StateCluster(4, StateCluster.settings(PERIOD, 100_000), 1);
        byte[] value = new byte[3_000_000];
        cluster.random().nextBytes(value);
        cluster.put(0, StateKey.shared(Namespaces.multiValueMap("x"), "large"), value);
        cluster.await(0, cluster.updates.getLast(), -1);
        cluster.put(0, cluster.fact(0, "load"), text("1"));
        LocalWrite small = cluster.updates.getLast();
        cluster.await(0, small, -1);
        cluster.runFor(5 * SECOND);
        assertThat(cluster.seen).extracting(StateCluster.Seen::update).containsExactly(small);
    }

    @Test
    void aTransferContinuesWhereItStoppedWhenItsSenderDies() {
        StateCluster cluster = new StateCluster(4, StateCluster.settings(PERIOD, 500_000), 3);
        StateKey key = StateKey.shared(Namespaces.multiValueMap("x"), "large");
        byte[] value = new byte[4_000_000];
        cluster.random().nextBytes(value);
        cluster.partition(0, 0, 1, 1);
        cluster.put(0, key, value);
        while (cluster.nodes[1].store().get(key) == null) cluster.runFor(PERIOD);
        cluster.heal();
        long before = cluster.bytes;
        while (cluster.bytes - before < 4_000_000) cluster.runFor(PERIOD);
        assertThat(cluster.nodes[2].store().get(key)).isNull();
        assertThat(cluster.nodes[3].store().get(key)).isNull();
        cluster.crash(0);
        assertThat(cluster.runUntilConverged(60 * SECOND)).isGreaterThanOrEqualTo(0);
        Entry there = cluster.nodes[3].store().get(key);
        assertThat(there).isNotNull();
        assertThat(there.latest().value().bytes()).isEqualTo(value);
        assertThat(cluster.bytes - before).as("two transfers and little more").isLessThan(8_600_000);
    }

    @Test
    void nodesGiveUpALargeValueThatDiedWithItsWriterAndServeNewcomers() {
        StateCluster cluster = new StateCluster(4, StateCluster.settings(PERIOD, 100_000), 1);
        StateKey key = StateKey.shared(Namespaces.lwwMap("x"), "large");
        cluster.put(1, StateKey.shared(Namespaces.multiValueMap("x"), "kept"), new byte[10]);
        cluster.runFor(5 * SECOND);
        cluster.put(0, key, new byte[5_000_000]);
        while (cluster.nodes[2].store().pending.isEmpty()) cluster.runFor(PERIOD / 10);
        cluster.crash(0);
        cluster.runFor(60 * SECOND);
        assertThat(cluster.published).as("it may come back").noneMatch(event -> event instanceof StateEvent.ValueLost);
        cluster.restart(0, new StateStore());
        cluster.runFor(60 * SECOND);
        assertThat(cluster.published).anyMatch(event -> event instanceof StateEvent.ValueLost);
        for (StateReplica node : cluster.nodes) assertThat(node.store().pending).isEmpty();
        assertThat(cluster.runUntilConverged(60 * SECOND)).isGreaterThanOrEqualTo(0);
        assertThat(cluster.nodes[0].store().size()).isEqualTo(1);
    }

    @Test
    void storedStateIsRefusedOnceANodeHasOtherState() {
        StateCluster cluster = new StateCluster(1, StateCluster.settings(PERIOD), 1);
        StateKey key = cluster.fact(0, "key");
        cluster.put(0, key, text("new"));
        List<StorageRecord> disk = List.of(new StorageRecord(StorageCodec.key(key), text("old")));
        cluster.give(0, new Input.CommandReceived<>(0, new StateCommand.Restore(disk, true, false)));
        assertThat(cluster.refusals).singleElement().asString().contains("before this node has any other");
        assertThat(cluster.nodes[0].store().get(key).latest().value().bytes()).isEqualTo(text("new"));
    }

    @Test
    void aRestartedNodeStillKnowsThatItForgotWhatWasReplaced() {
        StateCluster cluster = new StateCluster(3, StateCluster.settings(PERIOD), 1);
        StateKey key = StateKey.shared(Namespaces.multiValueMap("x"), "key");
        cluster.restartFromDisk(0);
        cluster.put(2, key, text("old"));
        cluster.runFor(5 * SECOND);
        StateStore old = Stores.copy(cluster.nodes[2].store(), TombstoneCollector.SPARE_ORIGINS);
        cluster.restart(2, new StateStore());
        cluster.runFor(5 * SECOND);
        cluster.put(1, key, text("new"));
        cluster.runFor(60 * SECOND);
        assertThat(cluster.nodes[0].store().get(key).context().size())
                .as("the old write is forgotten")
                .isEqualTo(1);
        cluster.put(0, key, text("newest"));
        cluster.runFor(5 * SECOND);
        cluster.crash(1);
        cluster.restartFromDisk(0);
        cluster.restart(2, old); // the history checks what it shows
        assertThat(cluster.runUntilConverged(60 * SECOND)).isGreaterThanOrEqualTo(0);
        assertThat(cluster.nodes[2].store().get(key).siblings()).hasSize(1);
    }

    @Test
    void nobodyWaitsForEverForAnUpdateThatDiedWithItsWriter() {
        StateCluster cluster = new StateCluster(3, StateCluster.settings(PERIOD), 1);
        StateKey key = StateKey.shared("mx", "k");
        Origin writer = new Origin("gone", 1, true);
        Entry second =
                new Entry(VersionVector.of(writer, 2), List.of(new Sibling(writer, 2, 0, Value.of(text("two")))));
        Segment late = new Segment(writer, 1, 2, 0, 0, List.of(new Segment.Item(2, key, second)));
        StateMessage message = new StateMessage.Delta(List.of(late), false);
        for (int node = 0; node < 3; node++)
            cluster.give(node, new Input.Received<>(StateCluster.address((node + 1) % 3), message));
        cluster.checking = false;
        cluster.remove(0, key);
        cluster.runFor(60 * SECOND);
        for (StateReplica node : cluster.nodes)
            assertThat(node.store().entries()).hasSize(1);
        cluster.runFor(1500 * SECOND);
        for (StateReplica node : cluster.nodes)
            assertThat(node.store().entries()).as("the removal is forgotten").isEmpty();
    }

    /** Its writer, and the one that removed the key, have ended and left nothing. */
    @ParameterizedTest(name = "all others were replaced meanwhile: {0}")
    @ValueSource(booleans = {false, true})
    void aNodeThatWasAwayForLongDoesNotBringBackWhatWasRemoved(boolean replaced) {
        StateCluster cluster = new StateCluster(4, StateCluster.settings(PERIOD), 1);
        StateKey key = StateKey.shared(Namespaces.multiValueMap("x"), "key");
        cluster.put(0, key, text("old"));
        cluster.put(0, StateKey.shared(Namespaces.multiValueMap("x"), "kept"), text("kept"));
        cluster.runFor(5 * SECOND);
        StateStore old = Stores.copy(cluster.nodes[3].store(), TombstoneCollector.SPARE_ORIGINS);
        cluster.restart(0, new StateStore());
        cluster.restart(3, new StateStore());
        cluster.runFor(5 * SECOND);
        cluster.remove(1, key);
        cluster.put(2, StateKey.shared(Namespaces.multiValueMap("x"), "kept"), text("new"));
        cluster.runFor(5 * SECOND);
        cluster.restart(1, new StateStore());
        cluster.runFor(120 * SECOND);
        assertThat(cluster.nodes[2].store().logs.all()).hasSize(1);
        for (int node = 0; replaced && node < 3; node++) {
            cluster.restart(node, new StateStore());
            cluster.runFor(5 * SECOND);
        }
        cluster.restart(3, old);
        assertThat(cluster.runUntilConverged(20 * SECOND)).isPositive();
        for (StateReplica node : cluster.nodes) assertThat(node.store().size()).isEqualTo(1);
    }

    /** The value's writer has ended, and the others keep only a short note of it. */
    @Test
    void aNewNodeThatFirstMetAnOutdatedOneDropsWhatWasRemoved() {
        StateCluster cluster = new StateCluster(4, StateCluster.settings(PERIOD), 1);
        StateKey key = StateKey.shared(Namespaces.multiValueMap("x"), "key");
        StateKey other = StateKey.shared(Namespaces.multiValueMap("x"), "other");
        cluster.put(0, key, text("old"));
        cluster.runFor(5 * SECOND);
        StateStore old = Stores.copy(cluster.nodes[3].store(), TombstoneCollector.SPARE_ORIGINS);
        cluster.restart(0, new StateStore());
        cluster.restart(3, new StateStore());
        cluster.runFor(5 * SECOND);
        cluster.remove(1, key);
        cluster.runFor(120 * SECOND);
        cluster.partition(0, 0, 1, 1);
        cluster.restart(2, new StateStore());
        cluster.restart(3, old);
        cluster.runFor(15 * SECOND);
        assertThat(cluster.nodes[2].store().get(key).hasValue()).isTrue();
        cluster.heal();
        cluster.put(1, other, text("new")); // it shows the others that they missed a removal
        assertThat(cluster.runUntilConverged(20 * SECOND)).isPositive(); // the history checks what they show
        for (StateReplica node : cluster.nodes) assertThat(node.store().size()).isEqualTo(1);
    }

    /** The update before it died with the writer. */
    @Test
    void theLastUpdateOfAnEndedLifeReachesNodesThatHavePutThatLifeAside() {
        StateCluster cluster = new StateCluster(3, StateCluster.settings(PERIOD), 1);
        cluster.checking = false;
        Origin writer = new Origin("gone", 1, true);
        StateKey first = StateKey.shared("mx", "first");
        for (int node = 0; node < 3; node++) cluster.give(node, written(writer, 1, first));
        cluster.remove(0, first);
        cluster.runFor(120 * SECOND);
        for (StateReplica node : cluster.nodes)
            assertThat(node.store().logs.isArchived(writer.hash(), 1)).isTrue();
        cluster.give(1, written(writer, 3, StateKey.shared("mx", "last")));
        assertThat(cluster.runUntilConverged(20 * SECOND)).isPositive();
        for (StateReplica node : cluster.nodes) assertThat(node.store().size()).isEqualTo(1);
    }

    private static Input<StateMessage, StateCommand> written(Origin by, long version, StateKey key) {
        Entry entry = Entry.side(new Sibling(by, version, 0, Value.of(text("value"))));
        Segment only = new Segment(by, version - 1, version, 0, 0, List.of(new Segment.Item(version, key, entry)));
        return new Input.Received<>(StateCluster.address(0), new StateMessage.Delta(List.of(only), false));
    }

    @Test
    void aRestartWithStoredFactsLeavesNoGapForTheOthers() {
        StateCluster cluster = new StateCluster(4, StateCluster.settings(PERIOD, 20_000), 1);
        List<StorageRecord> disk = new ArrayList<>();
        for (int i = 0; i <= 1000; i++) {
            StateKey key = cluster.fact(0, "fact " + i);
            byte[] value = ("value " + i).getBytes(StandardCharsets.UTF_8);
            cluster.put(0, key, value);
            if (i < 1000) disk.add(new StorageRecord(StorageCodec.key(key), value)); // the last one is lost
        }
        assertThat(cluster.runUntilConverged(120 * SECOND)).isGreaterThanOrEqualTo(0);
        cluster.crash(0);
        cluster.runFor(SECOND);
        cluster.published.clear();
        cluster.start(0, new StateStore());
        cluster.give(0, new Input.CommandReceived<>(0, new StateCommand.Restore(disk, true, false)));
        cluster.membershipChanged();
        cluster.published.clear();
        StateKey last = cluster.fact(0, "fact 1000");
        for (int i = 0; i < 3000; i++) {
            cluster.runFor(PERIOD / 10);
            for (int node = 0; node < cluster.nodes.length; node++)
                assertThat(cluster.nodes[node].store().size())
                        .as("facts that node %s shows after %s ms", node, i * PERIOD / 10_000_000)
                        .isGreaterThanOrEqualTo(1000);
        }
        assertThat(cluster.published)
                .filteredOn(event -> event instanceof StateEvent.Changed)
                .hasSize(3)
                .allMatch(event -> event instanceof StateEvent.Changed gone
                        && gone.key().equals(last)
                        && !gone.after().hasValue());
        cluster.restart(0, new StateStore()); // with an empty disk
        cluster.runFor(60 * SECOND);
        for (StateReplica node : cluster.nodes) assertThat(node.store().size()).isZero();
    }

    /**
     * Tries {@code -Dgrapevine.hunt=100000} seeds from {@code -Dgrapevine.seed} on; each takes some hundredths of a
     * second.
     */
    @Test
    void noRemovedKeyComesBackAfterAnyTrouble() {
        boolean isHunt = Long.getLong("grapevine.seed") != null || Long.getLong("grapevine.hunt") != null;
        long first = Long.getLong("grapevine.seed", 0);
        long seeds = Long.getLong("grapevine.hunt", isHunt ? 1 : 2000);
        Map<Long, String> failed = new LinkedHashMap<>();
        for (long seed = first; seed < first + seeds; seed++) {
            try {
                StateCluster cluster = Chaos.run(5, seed, 60);
                double most = 1.5 * cluster.nodes.length * cluster.settings.bytesPerSecond();
                assertThat(cluster.bytes / (cluster.nowNanos / 1e9))
                        .as("bytes a second")
                        .isLessThan(most);
                if (!cluster.isConverged()) failed.put(seed, "no agreement");
            } catch (RuntimeException | AssertionError e) {
                failed.put(seed, String.valueOf(e.getMessage()));
            }
        }
        assertThat(failed.keySet()).as("failed: %s", failed).isEmpty();
    }

    @Test
    void removalsThatAllNodesHaveSeenAreForgottenAfterAnyTrouble() {
        for (long seed = 80; seed < 110; seed++) {
            StateCluster cluster = Chaos.run(5, seed, 60);
            cluster.runFor(60 * SECOND);
            for (StateReplica node : cluster.nodes)
                for (Map.Entry<StateKey, Entry> each : node.store().entries().entrySet())
                    assertThat(each.getValue().isTombstone()
                                    && node.store().hasSeen(each.getValue().context()))
                            .as("seed %d: %s of %s", seed, each, node.nodeState)
                            .isFalse();
        }
    }

    /**
     * Three nodes restart 400 times in turn, some with their old disk, some under a new name. Each process writes the
     * same keys.
     */
    @ParameterizedTest(name = "{0}")
    @ValueSource(strings = {"with nothing", "with its disk", "under a new name"})
    void theCostOfAWriteDoesNotGrowWithTheNumberOfEarlierProcesses(String how) {
        StateCluster cluster = new StateCluster(3, StateCluster.settings(PERIOD), 1);
        cluster.freshNames = how.equals("under a new name");
        long first = 0;
        long last = 0;
        for (int life = 0; life < 400; life++) {
            int node = life % 3;
            StateStore store = new StateStore();
            if (how.equals("with its disk"))
                Stores.snapshot(cluster.nodes[node].store()).fill(store);
            cluster.restart(node, store);
            cluster.runFor(2 * SECOND);
            long before = cluster.bytes;
            for (int key = 0; key < 50; key++) cluster.put(node, StateKey.shared("mx", "k" + key), new byte[] {1});
            cluster.runFor(SECOND);
            if (life >= 20 && life < 60) first += cluster.bytes - before;
            if (life >= 360) last += cluster.bytes - before;
        }
        assertThat(last).isLessThan(first * 5 / 4);
        cluster.runFor(10 * SECOND);
        assertThat(cluster.isConverged()).isTrue();
        for (StateReplica each : cluster.nodes)
            for (Entry entry : each.store().entries().values())
                assertThat(entry.context().size()).isLessThan(6);
    }
}
