package dev.grapevine.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class AwaitedCheckpointsTest {
    private static final Origin CHECKPOINTER = Origin.writer(9);
    private static final int WRITERS = 3;
    private static final int CHECKPOINTS = 10;
    private static final int MAX_VERSION = 8;

    /** An update skips its scan if nothing that it waits for has happened. It must never skip one that would pass a checkpoint. */
    @Test
    void anUpdateLeavesNoCheckpointAwaitedThatCouldBePassed() {
        for (long seed = 0; seed < 300; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            StateStore store = Stores.empty();
            for (int step = 0; step < 60; step++) {
                change(store, random);
                store.checkpoints.update();

                List<Long> ids =
                        store.checkpoints.awaited().stream().map(Checkpoint::id).toList();
                assertThat(store.checkpoints.awaited())
                        .as("seed %d, step %d", seed, step)
                        .noneMatch(checkpoint -> hasVersionsOf(store, checkpoint)
                                && checkpoint.parents().stream().noneMatch(ids::contains));
                assertThat(store.checkpoints.passed().values())
                        .allMatch(checkpoint -> hasVersionsOf(store, checkpoint));
            }
        }
    }

    private static boolean hasVersionsOf(StateStore store, Checkpoint checkpoint) {
        return store.hasSeen(checkpoint.completed()) && store.hasSeen(checkpoint.retired());
    }

    private static void change(StateStore store, SplittableRandom random) {
        Checkpoint checkpoint = randomCheckpoint(random);
        switch (random.nextInt(8)) {
            case 0, 1, 2 -> store.put(CHECKPOINTER, checkpoint.key(), null, checkpoint.toValue(), 0);
            case 3 -> store.remove(CHECKPOINTER, checkpoint.key(), null);
            case 4 -> {
                if (checkpoint.id() == store.checkpoints.horizon().checkpoint() + 1)
                    store.checkpoints.setHorizon(checkpoint.asHorizon());
            }
            default -> store.put(randomWriter(random), StateKey.shared("m", "k"), null, Value.of(new byte[1]), 0);
        }
    }

    private static Checkpoint randomCheckpoint(SplittableRandom random) {
        long id = 1L + random.nextInt(CHECKPOINTS);
        return new Checkpoint(
                id,
                1,
                1,
                List.of(random.nextLong(id)),
                randomVersion(random).join(randomVersion(random)),
                randomVersion(random),
                VersionVector.EMPTY,
                PackedDeletes.of(new TreeMap<>()));
    }

    private static VersionVector randomVersion(SplittableRandom random) {
        return VersionVector.of(randomWriter(random), 1 + random.nextInt(MAX_VERSION));
    }

    private static Origin randomWriter(SplittableRandom random) {
        return Origin.writer(1 + random.nextInt(WRITERS));
    }
}
