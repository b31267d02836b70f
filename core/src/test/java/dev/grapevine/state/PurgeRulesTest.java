package dev.grapevine.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.state.StateMessage.Delta;
import java.util.Arrays;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** How a replica applies the purges of others. Its own clock reaches no deadline here. */
class PurgeRulesTest {
    private static final Origin WRITER = DrivenReplica.REMOTE;
    private static final Origin STAND_IN = new Origin("n2", 1000, true);
    private static final long DEADLINE = 1_000_000;

    private final DrivenReplica node = new DrivenReplica(1 << 20);
    private final StateStore store = node.replica.store();

    private static StateKey key(long version) {
        return StateKey.shared(Namespaces.set("s"), "e" + version);
    }

    private void receive(StateKey key, Sibling write) {
        long version = write.version();
        var item = new Segment.Item(version, key, Entry.ofSingleWrite(write));
        node.receive(
                1, new Delta(List.of(new Segment(write.origin(), version - 1, version, 0, 0, List.of(item))), false));
    }

    private void add(long version, long deadlineMillis) {
        receive(key(version), new Sibling(WRITER, version, 0, Value.of(new byte[0]), deadlineMillis, false));
    }

    private void purge(long version, Value value) {
        receive(Purge.key(STAND_IN, version), new Sibling(STAND_IN, version, 0, value));
    }

    private long[] present() {
        return LongStream.rangeClosed(1, 9)
                .filter(version -> store.entryOf(key(version)).hasValue())
                .toArray();
    }

    @Test
    void itTakesOnlyTheListedSlotsAndNoValueThatLivesLonger() {
        for (int version = 1; version <= 4; version++) add(version, DEADLINE);
        add(5, DEADLINE + 1);
        add(6, 0);

        purge(1, Purge.of(WRITER, DEADLINE, new long[] {1, 2, 2, 4, 5, 6}).toValue());

        assertThat(present()).containsExactly(3, 5, 6);
        assertThat(store.visibleVersion(node.replica.sharedOrigin()))
                .as("its own updates")
                .isZero();
    }

    @Test
    void oneThatHasOvertakenAValueIsKeptUntilThatArrives() {
        add(1, DEADLINE);
        purge(1, Purge.of(WRITER, DEADLINE, new long[] {1, 2}).toValue());
        assertThat(present()).isEmpty();
        store.collector.collect(store.collector.requiredVersions(9));

        add(2, DEADLINE);
        assertThat(present()).isEmpty();

        store.collector.collect(store.collector.requiredVersions(9));
        assertThat(store.visible.table.isEmpty()).isTrue();
    }

    @Test
    void oneThatIsCutShortOrDamagedEndsNoPermanentValue() {
        add(1, 0);
        byte[] valid = Purge.of(WRITER, DEADLINE, new long[] {1, Origin.MAX_VERSION})
                .toValue()
                .bytes();
        for (int at = 0; at < valid.length; at++) {
            byte[] damaged = valid.clone();
            damaged[at] ^= (byte) 0xFF;
            purge(2L * at + 1, Value.of(damaged));
            purge(2L * at + 2, Value.of(Arrays.copyOf(valid, at)));
        }

        assertThat(present()).containsExactly(1);
    }
}
