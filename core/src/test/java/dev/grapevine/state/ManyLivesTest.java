package dev.grapevine.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * A node restarts 10,000 times while another stays, mostly without its disk and sometimes with an old one. Each process
 * writes the same keys.
 */
class ManyLivesTest {
    private static final int LIVES = Integer.getInteger("grapevine.lives", 10_000);
    private static final int EARLY = 1_000;
    private static final long PERIOD = 200_000_000L;

    private final StateCluster cluster = new StateCluster(2, StateCluster.settings(PERIOD), 1);

    @Test
    void nothingGrowsWithTheNumberOfRestarts() {
        cluster.checking = false;
        cluster.restartFromDisk(1);
        long[] disk = new long[2];
        long sent = 0;
        long early = 0;
        for (int life = 1; life <= LIVES; life++) {
            if (life <= 20 || life % 20 == 0) cluster.restartFromDisk(0);
            else cluster.restart(0, new StateStore());
            cluster.runFor(2 * PERIOD);
            long before = cluster.bytes;
            for (int key = 0; key < 4; key++) write(key % 2 == 0 ? "lx" : "mx", "k" + key, life % 10);
            cluster.count(0, "visits", 1);
            cluster.runFor(15 * PERIOD);
            cluster.published.clear();
            cluster.updates.clear();
            sent += cluster.bytes - before;
            if (life == EARLY) {
                early = sent;
                for (int node = 0; node < 2; node++) disk[node] = sizeBytes(node);
            }
            if (life == LIVES)
                for (int node = 0; node < 2; node++) {
                    assertThat(sizeBytes(node)).isLessThan(disk[node] + 200);
                    assertThat(cluster.nodes[node].store().logs.all()).hasSizeLessThan(60);
                }
            if (life != 20 && life != LIVES) continue;
            assertThat(CounterState.value(cluster.nodes[1].store(), "visits")).isEqualTo(life);
            assertCheapWrites(life);
        }
        assertThat(sent / LIVES).as("bytes sent in a life").isLessThan(early / EARLY * 11 / 10);
    }

    private void write(String kind, String key, int digit) {
        if (kind.equals("counter")) cluster.count(0, key, 1);
        else {
            StateKey where = kind.equals("fact") ? cluster.fact(0, key) : StateKey.shared(kind, key);
            cluster.put(0, where, new byte[] {'v', (byte) ('0' + digit)});
        }
    }

    private void assertCheapWrites(int lives) {
        for (String kind : List.of("fact", "lx", "mx", "sx", "counter")) {
            long[] before = cluster.storedBytes.clone();
            for (int i = 0; i < 10; i++) {
                write(kind, "k0", i);
                cluster.runFor(2 * PERIOD);
            }
            for (int node = 0; node < 2; node++)
                assertThat((cluster.storedBytes[node] - before[node]) / 10)
                        .as("bytes of a write to %s on disk %d after %d lives", kind, node, lives)
                        .isLessThanOrEqualTo(120);
            long sent = cluster.bytes;
            for (int i = 0; i < 50; i++) write(kind, "n" + i, i % 10);
            cluster.runFor(5 * PERIOD);
            assertThat((cluster.bytes - sent) / 50)
                    .as("bytes of a write to %s on the wire after %d lives", kind, lives)
                    .isLessThanOrEqualTo(120); // many travel twice: at once, and in an exchange
        }
    }

    private long sizeBytes(int node) {
        return cluster.disks[node].values().stream()
                .mapToLong(StateCluster::sizeBytes)
                .sum();
    }
}
