package dev.grapevine.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An expired value is purged by one member, and in the end leaves nothing in memory or on disk. */
class PurgeTest {
    private static final long SECOND = StateCluster.SECOND;

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void oneMemberPurgesAndNothingRemains(boolean writerRestarts) {
        StateCluster cluster = new StateCluster(5, StateCluster.settings(SECOND / 5), 1);
        cluster.checkInvariants = false; // that history knows only the writes that it made
        List<StateKey> keys = List.of(
                StateKey.shared(Namespaces.lwwMap("x"), "k"),
                StateKey.shared(Namespaces.multiValueMap("x"), "k"),
                cluster.nodeStateKey(3, "k"));
        for (StateKey key : keys)
            cluster.submit(3, new StateCommand.Write(key, new byte[5000], null, Namespaces.isLww(key), 10_000));
        cluster.runFor(5 * SECOND);
        if (writerRestarts) cluster.restartFromDisk(3);
        cluster.runFor(30 * SECOND);

        List<Long> sharedUpdates = Arrays.stream(cluster.nodes)
                .map(node -> node.store().visibleVersion(node.sharedOrigin()))
                .toList();
        assertThat(sharedUpdates).isEqualTo(writerRestarts ? List.of(2L, 0L, 0L, 0L, 0L) : List.of(0L, 0L, 0L, 4L, 0L));
        for (StateReplica node : cluster.nodes) {
            assertThat(node.store().largeValues.bytes()).isZero();
            assertThat(node.store().visible.deadlines.isEmpty()).isTrue();
        }

        cluster.runFor(2 * LwwTombstones.GRACE_NANOS + 60 * SECOND);
        for (StateReplica node : cluster.nodes)
            assertThat(node.store().entries()).isEmpty();
        for (var disk : cluster.disks)
            assertThat(disk.values()).allMatch(stored -> stored.key()[0] == StorageCodec.PROGRESS);
    }
}
