package dev.grapevine.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Limits;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CheckpointerTest {
    private static final long SEPARATION_NANOS = 30 * StateCluster.SECOND;

    /** Otherwise one replica keeps the delete after the others have forgotten it, and it hides their next write. */
    @ParameterizedTest
    @ValueSource(longs = {0, 60_000})
    void aDeleteOrExpiryIsFoundInACheckpointThatArrivedBeforeItWhateverTheClocksSay(long ttlMillis) {
        ThreeReplicas replicas = new ThreeReplicas(Limits.DEFAULT, SEPARATION_NANOS);
        StateStore store = replicas.store(0);
        StateKey key = StateKey.shared(Namespaces.lwwMap("x"), "k");
        replicas.net.run(StateCluster.SECOND);
        Origin origin = replicas.write(0, new StateCommand.Write(key, new byte[1], null, true, ttlMillis))
                .origin();
        Sibling delete = store.entryOf(key).latest(); // only its times matter
        long earlierMillis = HybridClock.millisOf(delete.timestamp()) - 1_000;
        PackedDeletes deletes = PackedDeletes.of(new TreeMap<>(Map.of(key.hash(), delete.timestamp())));
        VersionVector none = VersionVector.EMPTY;
        Checkpoint checkpoint = new Checkpoint(2, 1, earlierMillis, List.of(), none, none, none, deletes);

        store.put(origin, checkpoint.key(), null, checkpoint.toValue(), 0);

        assertThat(store.checkpoints.lists(key.hash(), delete)).isTrue();
    }

    /** A newcomer knows only the remembered checkpoints, and counts as caught up once it has passed them. */
    @Test
    void theRememberedCheckpointsAlwaysListAWriterThatHasLongBeenQuiet() {
        ThreeReplicas replicas = new ThreeReplicas(Limits.DEFAULT, SEPARATION_NANOS);
        replicas.net.run(StateCluster.SECOND);
        StateKey key = StateKey.shared(Namespaces.lwwMap("x"), "old");
        LocalWrite write = replicas.write(2, new StateCommand.Write(key, new byte[1], null, true, 0));
        replicas.net.run(SEPARATION_NANOS / 2);

        replicas.checkAlways(
                node -> assertThat(replicas.store(node).checkpoints.passed().values())
                        .anyMatch(checkpoint -> checkpoint.lists(write.origin())));
        replicas.net.run(3 * SEPARATION_NANOS);

        assertThat(replicas.store(0).checkpoints.horizon().hasForgotten()).isTrue();
    }
}
