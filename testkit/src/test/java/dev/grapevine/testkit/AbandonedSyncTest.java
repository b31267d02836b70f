package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.LwwMap;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Transfers that nobody waits for any longer do not starve the one that somebody does wait for. */
class AbandonedSyncTest {
    private static final int KEYS = 1000;

    @ParameterizedTest(name = "seed {0}")
    @ValueSource(longs = {1, 2, 3})
    @Tag("slow")
    void aMemberCatchesUpAfterACrashLoop(long seed) {
        try (SimulatedCluster cluster = SimulatedCluster.of(2, seed)) {
            cluster.settings(index -> Grapevine.builder("node-" + index).stateBytesPerSecond(64 << 10));
            cluster.awaitJoined();
            LwwMap<byte[]> map = cluster.node(0).state().lwwMap("map", Codec.BYTES);
            for (int i = 0; i < KEYS; i++) map.put("key" + i, new byte[900]);
            cluster.node(0).state().set("set", Codec.STRING).add("gone").join();
            cluster.node(0).state().set("set", Codec.STRING).remove("gone").join();
            cluster.runFor(Duration.ofMinutes(3)); // once the tombstone is collected, a newcomer must reconcile

            for (int i = 0; i < 12; i++) {
                cluster.runFor(Duration.ofSeconds(2));
                cluster.restart(1);
            }

            cluster.node(1).initialSync(Duration.ofSeconds(30)).join(); // the transfer itself takes 15 s
            assertThat(cluster.node(1).state().lwwMap("map", Codec.BYTES).keys())
                    .hasSize(KEYS);
        }
    }
}
