package dev.grapevine.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Limit;
import dev.grapevine.core.Limits;
import dev.grapevine.core.TestRuns;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Measures the bytes of a full reconciliation between two replicas, and prints them. Set {@code
 * -Dgrapevine.entries=1000000} for large stores.
 */
class ReconciliationCostTest {
    private static final long INTERVAL = 200_000_000L;
    private static final long SECOND = StateCluster.SECOND;
    private static final int ENTRIES = Integer.getInteger("grapevine.entries", 10_000);

    private static StateKey key(int i) {
        return StateKey.shared(Namespaces.multiValueMap("x"), "key" + i);
    }

    private static KeyedEntry saved(StateKey key, Entry entry) {
        return new KeyedEntry(key, entry);
    }

    /**
     * Returns a snapshot of entries written by three nodes that have left. With {@code tombstonesCollected}, some
     * entries were deleted and their tombstones collected.
     */
    static Snapshot snapshot(int entries, boolean tombstonesCollected) {
        Origin[] writers = {new Origin("w1", 1, true), new Origin("w2", 1, true), new Origin("w3", 1, true)};
        List<KeyedEntry> items = new ArrayList<>(entries);
        for (int i = 0; i < entries; i++) {
            Origin writer = writers[i % 3];
            long version = 2L + i / 3; // version 1 of each writer was deleted
            byte[] value = ByteBuffer.allocate(8).putInt(i).array();
            items.add(saved(
                    key(i),
                    new Entry(
                            VersionVector.of(writer, version),
                            List.of(new Sibling(writer, version, 0, Value.of(value))))));
        }
        long last = 2L + (entries - 1) / 3;
        VersionVector completed = VersionVector.EMPTY;
        VersionVector collected = VersionVector.EMPTY;
        for (Origin origin : writers) {
            completed = completed.with(origin, last);
            if (tombstonesCollected) collected = collected.with(origin, 1);
        }
        return new Snapshot(items, completed, collected);
    }

    private static StateStore store(Snapshot snapshot) {
        StateStore store = Stores.empty();
        snapshot.fill(store);
        return store;
    }

    static StateCluster pair(Snapshot first, Snapshot second) {
        StateCluster cluster =
                new StateCluster(StateCluster.settings(INTERVAL), 1, List.of(store(first), store(second)));
        cluster.checkInvariants = false;
        return cluster;
    }

    private static long entryBytes(StateStore store) {
        long bytes = 0;
        for (var entry : store.entries().entrySet())
            bytes += StorageCodec.key(entry.getKey()).length
                    + StorageCodec.value(new KeyedEntry(entry.getKey(), entry.getValue())).length
                    - 8; // minus the record's origin table
        return bytes;
    }

    @ParameterizedTest(name = "tombstones collected: {0}")
    @CsvSource({"false", "true"})
    void anEmptyJoinerReceivesEveryEntryOnce(boolean tombstonesCollected) {
        long startNanos = System.nanoTime();
        StateCluster cluster = pair(
                snapshot(ENTRIES, tombstonesCollected),
                new Snapshot(List.of(), VersionVector.EMPTY, VersionVector.EMPTY));
        long setupMillis = (System.nanoTime() - startNanos) / 1_000_000;
        long elapsed = cluster.runUntilConverged(1200 * SECOND);
        assertThat(elapsed).isGreaterThanOrEqualTo(0);
        long bytes = cluster.bytes;
        double bytesPerItem = (double) bytes / ENTRIES;
        System.out.printf(
                "joiner to %d entries%s: %.1f s, %d bytes in all, %.1f an entry (an entry alone %.1f); %d ms to make,"
                        + " %d ms in all%n",
                ENTRIES,
                tombstonesCollected ? ", tombstones collected" : "",
                elapsed / 1e9,
                bytes,
                bytesPerItem,
                (double) entryBytes(cluster.nodes[0].store()) / ENTRIES,
                setupMillis,
                (System.nanoTime() - startNanos) / 1_000_000);
        assertThat(bytesPerItem).isLessThan(48);
    }

    /** The peer has replaced most entries and collected its tombstones. Not all ids of the stale replica fit into a message. */
    @Test
    void aReplicaWithMoreIdsThanItCanListCatchesUp() {
        int entries = Integer.getInteger("grapevine.entries", 300);
        Snapshot stale = snapshot(entries, false);
        Origin writer = new Origin("n100", 1, true);
        List<KeyedEntry> items = new ArrayList<>(stale.items().subList(0, entries / 3));
        for (int i = 1; i <= entries; i++) {
            Sibling sibling = new Sibling(writer, 1 + i, 0, Value.of(new byte[8]));
            items.add(saved(key(entries + i), new Entry(VersionVector.of(writer, 1 + i), List.of(sibling))));
        }
        Snapshot current =
                new Snapshot(items, stale.completed().with(writer, 1 + entries), VersionVector.of(writer, 1));
        Limits limits = new Limits(Map.of(Limit.LISTED_IDS, Math.min(entries / 2, Limit.LISTED_IDS.defaultValue())));
        StateCluster cluster = new StateCluster(
                StateCluster.settings(INTERVAL).withLimits(limits), 1, List.of(store(current), store(stale)));
        cluster.checkInvariants = false;
        long crossings = Limit.LISTED_IDS.crossings();

        assertThat(cluster.runUntilConverged(1200 * SECOND)).isNotNegative();

        assertThat(Limit.LISTED_IDS.crossings()).isGreaterThan(crossings);
        for (int node = 0; node < 2; node++)
            assertThat(cluster.nodes[node].store().entries()).hasSameSizeAs(items);
    }

    /** Checks the reconciliation overhead, excluding entries and 32 bytes per exchange, averaged over seeds. */
    @ParameterizedTest(name = "{0} differ, changed: {2}")
    @CsvSource({
        "1, 40, false",
        "8, 20, false",
        "64, 10, false",
        "500, 3, false",
        "3000, 1, false",
        "8, 20, true",
        "64, 10, true"
    })
    @Tag("slow")
    void theCostOfMissedDeletesIsProportionalToTheDifference(int differences, int nightlyRuns, boolean changed) {
        int runs = TestRuns.size(Math.ceilDiv(nightlyRuns, 3), nightlyRuns);
        Snapshot all = snapshot(ENTRIES, false);
        long comparisonBytes = 0;
        long totalBytes = 0;
        for (int run = 0; run < runs; run++) {
            SplittableRandom random = new SplittableRandom(run * 1000L + differences);
            // While the other replica was unreachable, this one deleted and collected some entries, and wrote or
            // changed others. A changed entry counts as two differences, the old id and the new one.
            List<KeyedEntry> items = new ArrayList<>(all.items());
            Origin writer = new Origin("n100", 1, true);
            VersionVector completed = all.completed();
            VersionVector collected = VersionVector.EMPTY;
            for (int i = 0; i < differences; i++) {
                int index = random.nextInt(items.size());
                Sibling sibling = new Sibling(writer, i + 1, 0, Value.of(new byte[8]));
                KeyedEntry old = items.get(index);
                if (i % 2 == 0) items.remove(index);
                else if (changed)
                    items.set(
                            index,
                            saved(old.key(), old.entry().afterWrite(old.entry().context(), sibling)));
                else items.add(saved(key(ENTRIES + i), new Entry(VersionVector.of(writer, i + 1), List.of(sibling))));
                completed = completed.with(writer, i + 1);
                if (i % 2 == 0) collected = collected.with(writer, i + 1);
            }
            StateCluster cluster = pair(new Snapshot(items, completed, collected), all);
            assertThat(cluster.runUntilConverged(200 * SECOND)).isGreaterThanOrEqualTo(0);
            cluster.runFor(10 * INTERVAL);
            assertThat(cluster.nodes[1].store().visibleVersion(writer)).isEqualTo(differences);
            comparisonBytes += cluster.reconciliationBytes;
            totalBytes += cluster.bytes;
        }
        int ids = changed ? differences + differences / 2 : differences;
        double bytesPerItem = ((double) comparisonBytes / runs - 32) / ids;
        System.out.printf(
                "%d keys (%d ids) of %d differ: %.1f bytes of comparison, %.1f an id beyond 32; %.0f bytes in all%n",
                differences, ids, ENTRIES, (double) comparisonBytes / runs, bytesPerItem, (double) totalBytes / runs);
        assertThat(bytesPerItem).isLessThanOrEqualTo(ids < 64 ? 35 : 28);
    }
}
