package dev.grapevine.state;

import static dev.grapevine.state.StateCluster.SECOND;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.protocol.Protocol.Input;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Damages replicas behind the protocol's back, as a bug or bad memory would. */
class AuditTest {
    private static final StateKey KEY = StateKey.shared(Namespaces.lwwMap("orders"), "42");

    private enum Damage {
        LOST_VALUE,
        LOST_ROW,
        CHANGED_BYTES;

        void apply(StateStore store, StateKey key) {
            Entry entry = store.entryOf(key);
            Sibling old = entry.latest();
            Sibling changed = new Sibling(old.origin(), old.version(), old.timestamp(), Value.of(bytes("bad")));
            if (this == LOST_ROW) store.collect(key, entry, Entry.ABSENT);
            else
                store.replace(
                        key, entry, new Entry(entry.context(), this == LOST_VALUE ? List.of() : List.of(changed)));
            store.visible.changes.clear();
        }
    }

    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }

    private static StateCluster withValue(int size) {
        StateCluster cluster = new StateCluster(size, StateCluster.settings(SECOND / 5, StateSettings.UNLIMITED), 1);
        cluster.checkInvariants = false;
        cluster.put(0, KEY, bytes("paid"));
        cluster.runFor(2 * SECOND);
        return cluster;
    }

    private static List<String> values(StateCluster cluster, StateKey key) {
        return Arrays.stream(cluster.nodes)
                .map(node -> node.store().entryOf(key).latestValue())
                .map(value -> value == null ? "-" : new String(value, UTF_8))
                .toList();
    }

    private static <T> List<T> events(StateCluster cluster, Class<T> type) {
        return cluster.published.stream()
                .filter(type::isInstance)
                .map(type::cast)
                .toList();
    }

    private static void runUnderLoad(StateCluster cluster, int seconds) {
        for (int i = 0; i < 4 * seconds; i++) {
            int node = i % cluster.nodes.length;
            StateKey key = StateKey.shared(Namespaces.multiValueMap("busy"), "k" + i % 7);
            if (i % 3 == 0) cluster.remove(node, key);
            else cluster.put(node, key, bytes("v" + i));
            cluster.runFor(SECOND / 4);
        }
    }

    private static AuditResult verify(StateCluster cluster, int node) {
        cluster.submit(node, new StateCommand.Verify(5 * SECOND));
        cluster.runFor(5 * SECOND + 1);
        return cluster.audits.removeLast();
    }

    @ParameterizedTest
    @EnumSource
    void aDamagedReplicaRepairsItselfWhileWritesGoOn(Damage damage) {
        StateCluster cluster = withValue(5);
        damage.apply(cluster.nodes[4].store(), KEY);
        cluster.published.clear();
        runUnderLoad(cluster, 60);

        assertThat(values(cluster, KEY)).containsOnly("paid");
        assertThat(events(cluster, StateEvent.Diverged.class))
                .containsExactly(new StateEvent.Diverged(List.of(KEY), List.of()));
        assertThat(events(cluster, StateEvent.Changed.class))
                .as("its listeners hear of it")
                .filteredOn(change -> change.key().equals(KEY))
                .hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3, 12})
    void theLastValueOfAWriterThatHasEndedIsRepaired(int size) {
        StateCluster cluster = withValue(size);
        cluster.restart(0, Stores.empty());
        cluster.runFor(15 * SECOND);
        Damage.LOST_VALUE.apply(cluster.nodes[1].store(), KEY);
        cluster.runFor(120 * SECOND);

        assertThat(values(cluster, KEY)).containsOnly("paid");
    }

    @Test
    void nodeStateIsRepairedToo() {
        StateCluster cluster = withValue(3);
        StateKey key = cluster.nodeStateKey(0, "load");
        cluster.put(0, key, bytes("low"));
        cluster.runFor(SECOND);
        Damage.CHANGED_BYTES.apply(cluster.nodes[2].store(), key);
        cluster.lastPublishedVersions.clear(); // the repair publishes the same version again
        cluster.runFor(30 * SECOND);

        assertThat(values(cluster, key)).containsOnly("low");
    }

    @ParameterizedTest(name = "{1} of {0} lack it: {2}")
    @CsvSource({"2, 1, paid", "4, 2, paid", "5, 2, paid", "3, 2, -", "5, 3, -"})
    void aValueIsDroppedOnlyIfAMajorityLacksItAndIsThenSetAside(int size, int lacking, String expected) {
        StateCluster cluster = withValue(size);
        for (int node = size - lacking; node < size; node++) Damage.LOST_VALUE.apply(cluster.nodes[node].store(), KEY);
        cluster.runFor(60 * SECOND);

        assertThat(values(cluster, KEY)).containsOnly(expected);
        assertThat(events(cluster, StateEvent.SetAside.class))
                .hasSize(expected.equals("-") ? size - lacking : 0)
                .allMatch(event -> Arrays.equals(event.entries().get(KEY).latestValue(), bytes("paid")));
    }

    @Test
    void theSmallSideOfAPartitionReportsADifferenceButDecidesNothing() {
        StateCluster cluster = withValue(7);
        cluster.partition(0, 0, 1, 1, 1, 1, 1);
        Damage.LOST_VALUE.apply(cluster.nodes[1].store(), KEY);
        cluster.runFor(30 * SECOND);

        assertThat(values(cluster, KEY)).startsWith("paid", "-");
        assertThat(events(cluster, StateEvent.Diverged.class))
                .contains(new StateEvent.Diverged(List.of(), List.of(KEY)));
    }

    @Test
    void twoReplicasCannotTellWhoseBytesHaveChanged() {
        StateCluster cluster = withValue(2);
        Damage.CHANGED_BYTES.apply(cluster.nodes[1].store(), KEY);

        assertThat(verify(cluster, 0).differences())
                .containsExactly(new AuditResult.Difference(KEY, List.of("n100", "n101"), false));
        assertThat(values(cluster, KEY)).containsExactly("paid", "bad");
    }

    @ParameterizedTest
    @EnumSource(names = {"LOST_VALUE", "LOST_ROW"})
    void aFullReconciliationDoesNotSpreadALoss(Damage damage) {
        StateCluster cluster = withValue(3);
        damage.apply(cluster.nodes[2].store(), KEY);
        Segment notice = Segment.collectedNotice(cluster.nodes[2].sharedOrigin(), 0, 9);
        List<StateMessage> sent = new ArrayList<>();
        cluster.onSend = sent::add;
        cluster.inject(
                1, new Input.Received<>(StateCluster.address(2), new StateMessage.Delta(List.of(notice), false)));
        cluster.runFor(SECOND);

        assertThat(sent).hasAtLeastOneElementOfType(StateMessage.Finished.class);
        assertThat(values(cluster, KEY)).startsWith("paid", "paid");
    }

    @Test
    @Tag("slow")
    void aVerificationReadsAllSlicesAndRepairsMoreThanOneVoteHolds() {
        StateCluster cluster = withValue(3);
        List<StateKey> keys = IntStream.range(0, 6_000)
                .mapToObj(i -> StateKey.shared(Namespaces.multiValueMap("many"), "k" + i))
                .toList();
        for (StateKey key : keys) cluster.put(1, key, new byte[400]);
        assertThat(cluster.runUntilConverged(30 * SECOND)).isNotNegative();
        assertThat(verify(cluster, 0))
                .isEqualTo(new AuditResult(List.of("n100", "n101", "n102"), List.of(), List.of()));

        for (StateKey key : keys.subList(4_500, 6_000)) Damage.LOST_ROW.apply(cluster.nodes[2].store(), key);
        assertThat(verify(cluster, 0).differences())
                .hasSizeGreaterThanOrEqualTo(AuditMessage.MAX_DIFFERENCES)
                .allMatch(found -> found.members().equals(List.of("n102")) && found.isRepairable());
        assertThat(cluster.isConverged()).isTrue();
    }

    @Test
    void aVerificationNamesAFailedMember() {
        StateCluster cluster = withValue(3);
        cluster.crash(1);

        assertThat(verify(cluster, 0)).isEqualTo(new AuditResult(List.of("n100", "n102"), List.of("n101"), List.of()));
    }

    /** A replica that lacks an overwrite beyond a gap calls one vote after the other, until it has got that overwrite. */
    @Test
    void ballotsWithALargeValueKeepToTheBandwidthLimitAndLetReplicationGoOn() {
        int bytesPerSecond = 20_000;
        byte[] large = new byte[5 * bytesPerSecond];
        StateCluster cluster = new StateCluster(2, StateCluster.settings(SECOND / 5, bytesPerSecond), 1);
        cluster.put(0, KEY, large);
        cluster.runFor(20 * SECOND);
        long bytesBefore = cluster.bytes;

        for (int second = 0; second < 60; second++) {
            AuditMessage poll = new AuditMessage.Poll(second, List.of(KEY), CompletedUpdates.NONE);
            cluster.inject(0, new Input.Received<>(StateCluster.address(1), new StateMessage.Audit(poll)));
            if (second == 10) cluster.put(0, StateKey.shared(KEY.namespace(), "43"), large);
            cluster.runFor(SECOND);
        }

        assertThat(cluster.isConverged()).as("converged").isTrue();
        assertThat(cluster.bytes - bytesBefore).isLessThan(60L * bytesPerSecond + 2 * large.length);
    }
}
