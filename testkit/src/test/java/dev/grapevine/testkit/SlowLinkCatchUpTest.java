package dev.grapevine.testkit;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.sim.Latency;
import dev.grapevine.sim.Link;
import java.time.Duration;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A member returns after its tombstones were collected, across a link that is 2.5 times as fast as the writes. */
class SlowLinkCatchUpTest {
    private static final int KEYS = 15_000;
    private static final String PADDING = "x".repeat(20);

    private enum Type {
        SET,
        LWW_MAP;

        void replace(Grapevine node, String old, String key) {
            if (this == SET) {
                node.state().set("jobs", Codec.STRING).add(key);
                node.state().set("jobs", Codec.STRING).remove(old);
            } else {
                node.state().lwwMap("jobs", Codec.STRING).put(key, "");
                node.state().lwwMap("jobs", Codec.STRING).remove(old);
            }
        }

        Set<String> keys(Grapevine node) {
            return this == SET
                    ? node.state().set("jobs", Codec.STRING).elements()
                    : node.state().lwwMap("jobs", Codec.STRING).keys();
        }
    }

    private int written;

    /** Makes 3,000 writes and deletes a second. */
    private void write(SimulatedCluster cluster, Type type, int seconds) {
        for (int step = 0; step < 20 * seconds; step++) {
            for (int i = 0; i < 75; i++, written++)
                type.replace(cluster.node(0), PADDING + (written - KEYS), PADDING + written);
            cluster.runFor(ofMillis(50));
        }
    }

    @ParameterizedTest
    @EnumSource
    @Tag("nightly")
    void aMemberCatchesUpWhileWritesAndDeletesGoOn(Type type) {
        try (SimulatedCluster cluster = SimulatedCluster.of(2, 1)) {
            cluster.awaitJoined();
            write(cluster, type, 10);
            long before = cluster.node(0).state().status().sentBytes();
            write(cluster, type, 2);
            long bytesPerSecond = (cluster.node(0).state().status().sentBytes() - before) / 2;
            Fault partition = cluster.partition(1);
            write(cluster, type, 32);
            cluster.link(Link.LAN.latency(new Latency.Constant(ofMillis(50).toNanos())));
            for (int node = 0; node < 2; node++)
                cluster.simulation().bandwidth(cluster.host(node), 5 * bytesPerSecond / 2);
            partition.heal();

            Duration healed = cluster.now();
            for (int current = 0; current < 10; ) {
                assertThat(cluster.now().minus(healed)).isLessThan(ofSeconds(60));
                write(cluster, type, 1);
                current = cluster.node(1).health().isCurrent() ? current + 1 : 0;
            }
            cluster.runFor(ofSeconds(5));
            assertThat(type.keys(cluster.node(1))).isEqualTo(type.keys(cluster.node(0)));
        }
    }
}
