package dev.grapevine.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An expired value is purged by one member, and in the end leaves nothing in memory or on disk. */
class PurgeTest {
    private static final long SECOND = StateCluster.SECOND;
    private static final long CHECKPOINT_NANOS = 600 * SECOND;
    private static final StateSettings SETTINGS =
            StateCluster.settings(SECOND / 5).withMaxSeparationNanos(64 * CHECKPOINT_NANOS);

    @Test
    @Tag("slow")
    void underSteadyExpiryOneMemberKeepsTheDeletesBounded() {
        StateCluster cluster = new StateCluster(2, new StateSettings(SECOND / 5, 10 * SECOND, 1 << 20, 1 << 20), 1);
        cluster.checkInvariants = false;
        String map = Namespaces.lwwMap("x");
        for (int i = 0; i < 3_000; i++) {
            cluster.submit(1, new StateCommand.Write(StateKey.shared(map, "new" + i), new byte[1], null, true, 1));
            cluster.runFor(SECOND / 50);
        }
        int allowed = (1 << 20) / 16 / 256;
        assertThat(cluster.nodes[1].store().entries()).hasSizeLessThan(allowed + 50 * 10); // ten seconds' worth
        assertThat(sharedUpdates(cluster).getLast())
                .as("the writes, and a purge in each interval")
                .isEqualTo(3_000 + 60 * 5);
    }

    /** If all did, there would be N writes per delete, each replicated to N members. */
    @ParameterizedTest
    @ValueSource(ints = {0, 6})
    @Tag("slow")
    void oneMemberTakesOverTheDeletesWhicheverIsAbsent(int absent) {
        StateCluster cluster = new StateCluster(7, SETTINGS, 1);
        cluster.checkInvariants = false;
        cluster.detectionDelayNanos = SECOND / 1_000; // a member that returns tells the others directly
        int keys = 500;
        for (int i = 0; i < keys; i++) {
            StateKey key = StateKey.shared(Namespaces.lwwMap("x"), "k" + i);
            cluster.submit(3, new StateCommand.Write(key, new byte[1], null, true, 1_000));
        }
        cluster.runFor(30 * SECOND);
        cluster.crash(absent);
        cluster.runFor(CHECKPOINT_NANOS);
        cluster.restartFromDisk(absent);

        cluster.runFor(120 * SECOND);

        assertThat(sharedUpdates(cluster).stream().reduce(0L, Long::sum))
                .as("the writes, one purge and one checkpoint")
                .isEqualTo(keys + 2L);
        for (StateReplica node : cluster.nodes)
            assertThat(node.store().entries()).isEmpty();
    }

    /** It has missed the purge, which the others have collected, and its clock will not reach the deadline for an hour. */
    @Test
    void aMemberWithASlowClockThatWasCutOffDropsTheValuesWithoutAnAlarm() {
        StateCluster cluster = new StateCluster(3, SETTINGS, 1);
        cluster.checkInvariants = false;
        cluster.skewMillis[2] = -3_600_000;
        for (String namespace : List.of(Namespaces.lwwMap("x"), Namespaces.set("x")))
            cluster.submit(
                    0,
                    new StateCommand.Write(
                            StateKey.shared(namespace, "k"), new byte[1], null, namespace.startsWith("l"), 5_000));
        cluster.runFor(2 * SECOND);
        cluster.partition(0, 0, 1);
        cluster.runFor(60 * SECOND);
        assertThat(cluster.nodes[2].store().size()).isEqualTo(2);

        cluster.heal();
        cluster.runFor(120 * SECOND);

        assertThat(cluster.nodes[2].store().size()).isZero();
        assertThat(cluster.published)
                .noneMatch(event -> event instanceof StateEvent.Diverged || event instanceof StateEvent.SetAside);
    }

    private static List<Long> sharedUpdates(StateCluster cluster) {
        return Arrays.stream(cluster.nodes)
                .map(each -> each.store().visibleVersion(each.sharedOrigin()))
                .toList();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void oneMemberPurgesAndNothingRemains(boolean writerRestarts) {
        StateCluster cluster = new StateCluster(5, SETTINGS, 1);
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

        assertThat(sharedUpdates(cluster))
                .isEqualTo(writerRestarts ? List.of(1L, 0L, 0L, 0L, 0L) : List.of(0L, 0L, 0L, 3L, 0L));
        for (StateReplica node : cluster.nodes) {
            assertThat(Stores.valueBytes(node.store())).isZero();
            assertThat(node.store().visible.deadlines.isEmpty()).isTrue();
        }

        cluster.runFor(CHECKPOINT_NANOS + 60 * SECOND);
        for (StateReplica node : cluster.nodes)
            assertThat(node.store().entries()).isEmpty();
        for (var disk : cluster.disks)
            assertThat(disk.values())
                    .filteredOn(stored -> stored.key()[0] != StorageCodec.ENTRY || stored.key()[2] != 'h')
                    .extracting(stored -> stored.key()[0])
                    .isSubsetOf(StorageCodec.PROGRESS, StorageCodec.HORIZON);
    }
}
