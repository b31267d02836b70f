package dev.grapevine.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.TestRuns;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * A node restarts thousands of times while another stays up, mostly without its disk and sometimes with a stale one.
 * Each process writes the same keys.
 */
class ManyRestartsTest {
    private static final int RESTARTS = TestRuns.size(1_500, 10_000);
    private static final int BASELINE_RESTARTS = 1_000;
    // Bytes are compared over this many restarts. During the first so many, the history that each process fetches fills
    // up.
    private static final int WINDOW = 500;
    private static final long INTERVAL = 200_000_000L;

    private final StateCluster cluster =
            new StateCluster(2, StateCluster.settings(INTERVAL).withMaxSeparationNanos(WINDOW * 17 * INTERVAL / 2), 1);

    @Test
    @Tag("nightly")
    void nothingGrowsWithTheNumberOfRestarts() {
        cluster.checkInvariants = false;
        cluster.restartFromDisk(1);
        long[] baselineDiskBytes = new long[2];
        long[] peakDiskBytes = new long[2]; // they grow until a checkpoint is forgotten, and then drop
        long bytesSent = 0;
        long baselineBytesSent = 0;
        for (int restart = 1; restart <= RESTARTS; restart++) {
            if (restart <= 20 || restart % 20 == 0) cluster.restartFromDisk(0);
            else cluster.restart(0, Stores.empty());
            cluster.runFor(2 * INTERVAL);
            long before = cluster.bytes;
            for (int key = 0; key < 4; key++) write(key % 2 == 0 ? "lx" : "mx", "k" + key, restart % 10);
            cluster.increment(0, "visits", 1);
            cluster.runFor(15 * INTERVAL);
            cluster.published.clear();
            cluster.updates.clear();
            if (restart % WINDOW == 1) {
                bytesSent = 0;
                peakDiskBytes = new long[2];
            }
            for (int node = 0; node < 2; node++) peakDiskBytes[node] = Math.max(peakDiskBytes[node], diskBytes(node));
            bytesSent += cluster.bytes - before;
            if (restart == BASELINE_RESTARTS) {
                baselineBytesSent = bytesSent;
                baselineDiskBytes = peakDiskBytes;
            }
            if (restart == RESTARTS)
                for (int node = 0; node < 2; node++) {
                    assertThat(peakDiskBytes[node]).isLessThan(baselineDiskBytes[node] + 200);
                    assertThat(cluster.nodes[node].store().logs.all()).hasSizeLessThan(WINDOW * 6 / 10);
                }
            if (restart != 20 && restart != RESTARTS) continue;
            assertThat(CounterState.value(cluster.nodes[1].store(), "visits")).isEqualTo(restart);
            assertCheapWrites(restart);
        }
        assertThat(bytesSent / WINDOW).as("bytes sent per process").isLessThan(baselineBytesSent / WINDOW * 11 / 10);
    }

    private void write(String kind, String key, int digit) {
        if (kind.equals("counter")) cluster.increment(0, key, 1);
        else {
            StateKey stateKey = kind.equals("node state") ? cluster.nodeStateKey(0, key) : StateKey.shared(kind, key);
            cluster.put(0, stateKey, new byte[] {'v', (byte) ('0' + digit)});
        }
    }

    private void assertCheapWrites(int restarts) {
        for (String kind : List.of("node state", "lx", "mx", "sx", "counter")) {
            long[][] stored = new long[2][10];
            for (int i = 0; i < 10; i++) {
                long[] before = cluster.storedBytes.clone();
                write(kind, "k0", i);
                cluster.runFor(2 * INTERVAL);
                for (int node = 0; node < 2; node++) stored[node][i] = cluster.storedBytes[node] - before[node];
            }
            // The median, because a checkpoint and the counter's ledger may be written in between.
            for (int node = 0; node < 2; node++)
                assertThat(Arrays.stream(stored[node]).sorted().toArray()[5])
                        .as("bytes of a write to %s on disk %d after %d restarts", kind, node, restarts)
                        .isLessThanOrEqualTo(120);
            long bytesSent = cluster.bytes;
            for (int i = 0; i < 50; i++) write(kind, "n" + i, i % 10);
            cluster.runFor(5 * INTERVAL);
            assertThat((cluster.bytes - bytesSent) / 50)
                    .as("bytes of a write to %s on the wire after %d restarts", kind, restarts)
                    .isLessThanOrEqualTo(120); // many are sent twice: by eager push and by anti-entropy
        }
    }

    private long diskBytes(int node) {
        return cluster.disks[node].values().stream()
                .mapToLong(StateCluster::sizeBytes)
                .sum();
    }
}
