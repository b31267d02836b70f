package dev.grapevine.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RememberedDeletesTest {
    private static final Origin WRITER = Origin.writer(1);
    private static final int CHECKPOINTS = 12;
    private static final int STEPS = 120;
    private static final int MAX_TIMESTAMP = 20; // few, so that some are equal

    private final Map<Long, SortedMap<Long, Long>> remembered = new TreeMap<>(); // by checkpoint, then by hash

    /** Checkpoints come, go and are overwritten in any order. With few keys, most are in several checkpoints. */
    @ParameterizedTest(name = "seed {0}, {1} keys")
    @CsvSource({"1, 3", "2, 40", "3, 40", "4, 1000"})
    void theIndexFindsWhatAScanOfAllCheckpointsFinds(long seed, int keyCount) {
        SplittableRandom random = new SplittableRandom(seed);
        StateStore store = new StateStore(TombstoneCollector.SPARE_ORIGINS, random.nextLong());
        List<StateKey> keys = IntStream.range(0, keyCount)
                .mapToObj(i -> StateKey.shared(Namespaces.lwwMap("x"), "k" + i))
                .toList();
        for (int round = 0; round < 2; round++) {
            for (int step = 0; step < STEPS; step++) {
                long id = 1L + random.nextInt(CHECKPOINTS);
                if (random.nextInt(3) == 0) forget(store, id);
                else remember(store, id, randomDeletes(keys, random));
                assertSameAsScan(store, keys, random);
            }
            for (long id : List.copyOf(remembered.keySet())) {
                forget(store, id);
                assertSameAsScan(store, keys, random);
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"-1, 1, true", "1, 1, false", "1, -1, false"})
    void aCheckpointIsValidOnlyIfItsHashesAscend(long first, long second, boolean isValid) {
        Checkpoint checkpoint = checkpoint(1, new TreeMap<>(Map.of(1L, 5L, 2L, 5L)));
        byte[] bytes = checkpoint.toValue().bytes();
        ByteBuffer.wrap(bytes)
                .putLong(bytes.length - 4 * Long.BYTES, first)
                .putLong(bytes.length - 2 * Long.BYTES, second);
        StateStore store = Stores.empty();

        store.put(WRITER, checkpoint.key(), null, Value.of(bytes), 0);

        assertThat(store.checkpoints.get(checkpoint.key()) != null).isEqualTo(isValid);
    }

    /** A peer may send timestamps that are not positive. */
    private static SortedMap<Long, Long> randomDeletes(List<StateKey> keys, SplittableRandom random) {
        SortedMap<Long, Long> deletes = new TreeMap<>();
        for (int left = random.nextInt(keys.size()); left > 0; left--)
            deletes.put(keys.get(random.nextInt(keys.size())).hash(), random.nextLong(-1, MAX_TIMESTAMP));
        return deletes;
    }

    private void remember(StateStore store, long id, SortedMap<Long, Long> deletes) {
        Checkpoint checkpoint = checkpoint(id, deletes);
        store.put(WRITER, checkpoint.key(), null, checkpoint.toValue(), 0);
        remembered.put(id, deletes);
    }

    private void forget(StateStore store, long id) {
        store.remove(WRITER, checkpoint(id, new TreeMap<>()).key(), null);
        remembered.remove(id);
    }

    private static Checkpoint checkpoint(long id, SortedMap<Long, Long> deletes) {
        VersionVector none = VersionVector.EMPTY;
        return new Checkpoint(id, 1, 1, List.of(), none, none, none, PackedDeletes.of(deletes));
    }

    private void assertSameAsScan(StateStore store, List<StateKey> keys, SplittableRandom random) {
        for (StateKey key : keys) {
            long hash = key.hash();
            long since = random.nextLong(MAX_TIMESTAMP + 1);
            long last = 0;
            boolean isListed = false;
            for (SortedMap<Long, Long> deletes : remembered.values()) {
                long timestamp = Math.max(0, deletes.getOrDefault(hash, 0L));
                last = Math.max(last, timestamp);
                isListed |= timestamp >= since;
            }
            assertThat(store.checkpoints.deletedSince(key, 1)).isEqualTo(last);
            assertThat(store.checkpoints.deletedSince(key, since)).isEqualTo(last >= since ? last : 0);
            assertThat(store.checkpoints.lists(hash, new Sibling(WRITER, 1, since, Value.DELETED)))
                    .isEqualTo(isListed);
        }
    }
}
