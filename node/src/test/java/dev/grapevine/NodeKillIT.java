package dev.grapevine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.store.ChildProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.LongAdder;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Kills nodes with a data directory (SIGKILL) at random moments. For a long run: {@code -Dgrapevine.kills=1000}. */
class NodeKillIT {
    /** The number of writes acknowledged as durable. */
    static final LongAdder ACKNOWLEDGED = new LongAdder();

    @TempDir
    Path directory;

    @Test
    void aKilledNodeReturnsInANewerGenerationWithItsStoredEntries() throws Exception {
        ChildProcess.kill(6, directory, NodeKillIT::kill);
    }

    static void kill(Path directory, int kills, SplittableRandom random) throws IOException, InterruptedException {
        long generation = 0;
        long[] durable =
                new long[2 + NodeWriter.KEYS]; // lower bounds for the node state entry, the counter, and each map key
        for (int kill = 0; kill <= kills; kill++) { // the last process only reports what it restored
            try (ChildProcess child = ChildProcess.start(NodeWriter.class, directory)) {
                long[] found = numbers(child.line());
                assertThat(found[0]).as("generation").isGreaterThan(generation);
                generation = found[0];
                found = Arrays.copyOfRange(found, 1, found.length);
                check(found, durable);
                durable = found;
                if (kill == kills) return;
                for (int lines = random.nextInt(12); lines > 0; lines--) onFlushed(child.line(), durable);
                for (String line : child.kill(random)) onFlushed(line, durable);
            }
        }
    }

    private static void onFlushed(String line, long[] durable) {
        long[] reported = numbers(line);
        ACKNOWLEDGED.add(3 * (reported[0] - durable[0])); // each step writes node state, a map entry and a counter
        durable[0] = reported[0];
        durable[1] = reported[1];
        for (int key = 0; key < NodeWriter.KEYS; key++) {
            long last = reported[0] - Math.floorMod(reported[0] - key, NodeWriter.KEYS); // the last step that wrote it
            durable[2 + key] = Math.max(durable[2 + key], last);
        }
    }

    /** Checks that all acknowledged writes survived; some later ones may have too. */
    private static void check(long[] found, long[] durable) {
        int maxUnflushed = 2 * NodeWriter.STEPS_PER_FLUSH + 2;
        long newest = Arrays.stream(durable).skip(2).reduce(durable[0], Math::max) + maxUnflushed;
        assertThat(found[0]).as("node state").isBetween(durable[0], newest);
        assertThat(found[1]).as("the counter").isBetween(durable[1], durable[1] + maxUnflushed);
        for (int key = 0; key < NodeWriter.KEYS; key++) {
            assertThat(found[2 + key]).as("k" + key).isBetween(durable[2 + key], newest);
            assertThat(found[2 + key] % NodeWriter.KEYS).isIn(0L, (long) key);
        }
    }

    private static long[] numbers(String line) {
        return Arrays.stream(line.split(" ")).mapToLong(Long::parseLong).toArray();
    }
}
