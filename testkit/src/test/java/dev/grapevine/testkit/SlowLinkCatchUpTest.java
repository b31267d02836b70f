package dev.grapevine.testkit;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Codec;
import dev.grapevine.MultiValueMap;
import java.time.Duration;
import org.junit.jupiter.api.Tag;

class SlowLinkCatchUpTest {
    private static final int KEYS = 2_000;
    private static final byte[] VALUE = new byte[10_000];

    private int written;

    /** Writes 400 KB a second, and deletes as much. */
    private void write(SimulatedCluster cluster, Duration time) {
        MultiValueMap<byte[]> map = cluster.node(0).state().multiValueMap("jobs", Codec.BYTES);
        for (long step = 0; step < time.toMillis() / 100; step++) {
            for (int i = 0; i < 4; i++) {
                map.remove("k" + (written - KEYS));
                map.put("k" + written++, VALUE);
            }
            cluster.runFor(ofMillis(100));
        }
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    @Tag("slow")
    void aMemberCatchesUpAlthoughItsTransferOutlastsTheTombstones(SimulatedCluster cluster) {
        cluster.awaitJoined();
        Fault partition = cluster.partition(1);
        write(cluster, ofSeconds(60));
        cluster.simulation().bandwidth(cluster.host(0), 700_000);
        partition.heal();
        write(cluster, ofSeconds(90));

        assertThat(cluster.node(1).health().staleness()).isLessThan(ofSeconds(3));
        assertThat(cluster.node(1).state().multiValueMap("jobs", Codec.BYTES).keys())
                .contains("k" + (written - 40))
                .doesNotContain("k" + (written - KEYS - 40));
    }
}
