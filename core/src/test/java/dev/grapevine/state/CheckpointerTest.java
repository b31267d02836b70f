package dev.grapevine.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Limits;
import org.junit.jupiter.api.Test;

class CheckpointerTest {
    private static final long SEPARATION_NANOS = 30 * StateCluster.SECOND;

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
