package dev.grapevine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.store.MapLogTest;
import dev.grapevine.store.StoredMap;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A long durability test: kills processes, cuts the power of simulated disks and corrupts files, and counts
 * acknowledged writes that were lost.
 * <pre>
 * scripts/maven -Plong verify -pl node -am -Dit.test=DurabilitySoakIT -Dfailsafe.failIfNoSpecifiedTests=false -Dgrapevine.minutes=60
 * </pre>
 */
@Tag("long")
class DurabilitySoakIT {
    private static final int ENTRIES = 1_000;
    private static final int PAGE_BYTES = 4_096;

    private final Map<String, long[]> rows =
            new LinkedHashMap<>(); // by fault: attempts, acknowledged writes, lost writes
    private final long seed = Long.getLong("grapevine.seed", System.nanoTime());
    private final SplittableRandom random = new SplittableRandom(seed);

    @TempDir
    Path directory;

    private final byte[][] values = new byte[ENTRIES][];
    private final int[] ends = new int[ENTRIES + 1]; // where each entry ends in the file
    private byte[] intact = new byte[0];
    private byte[] older = new byte[0];

    @Test
    void noAcknowledgedWriteIsLost() throws Exception {
        run(System.nanoTime()
                + Duration.ofMinutes(Long.getLong("grapevine.minutes", 1)).toNanos());

        assertThat(report()).as("no losses with -Dgrapevine.seed=" + seed).isTrue();
    }

    private void run(long untilNanos) throws Exception {
        older = write();
        intact = write();
        for (int round = 0; round == 0 || System.nanoTime() - untilNanos < 0; round++) {
            kill(directory.resolve("killed-" + round));
            count("power cut, simulated disk", 100, MapLogTest.runCrashes(random.nextInt(1 << 30) * 2L), 0);
            for (int i = 0; i < 20; i++) {
                int at = random.nextInt(intact.length);
                corrupt("file cut at any length", Arrays.copyOf(intact, at), at, intact.length);
                byte[] flipped = intact.clone();
                flipped[at] ^= (byte) (1 << random.nextInt(8));
                corrupt("one bit flipped", flipped, at, at + 1);
                int page = at / PAGE_BYTES * PAGE_BYTES;
                int end = Math.min(page + PAGE_BYTES, intact.length);
                byte[] zeros = intact.clone();
                Arrays.fill(zeros, page, end, (byte) 0);
                corrupt("a page of zeros", zeros, page, end);
                byte[] stale = intact.clone();
                if (page < older.length) System.arraycopy(older, page, stale, page, Math.min(end, older.length) - page);
                corrupt("a page of an older file", stale, page, end);
            }
        }
    }

    private void count(String fault, long attempts, long acknowledged, long lost) {
        long[] row = rows.computeIfAbsent(fault, key -> new long[3]);
        row[0] += attempts;
        row[1] += acknowledged;
        row[2] += lost;
    }

    private void kill(Path dataDirectory) throws Exception {
        int kills = 10;
        long before = NodeKillIT.ACKNOWLEDGED.sum();
        long lost = 0;
        try {
            NodeKillIT.kill(Files.createDirectories(dataDirectory), kills, random);
        } catch (AssertionError e) {
            e.printStackTrace();
            lost = 1;
        }
        count("whole node killed (SIGKILL)", kills, NodeKillIT.ACKNOWLEDGED.sum() - before, lost);
    }

    /** Writes a log file and records the end offset of each entry. */
    private byte[] write() throws Exception {
        Path dataDirectory = Files.createTempDirectory(directory, "whole");
        Path log = dataDirectory.resolve("entries/log");
        try (StoredMap map = new StoredMap(dataDirectory, Duration.ZERO)) {
            for (int i = 0; i < ENTRIES; i++) {
                ends[i] = (int) Files.size(log);
                values[i] = new byte[random.nextInt(random.nextInt(50) == 0 ? 9_000 : 200)];
                random.nextBytes(values[i]);
                map.put(key(i), values[i]);
                map.flush().get();
            }
            ends[ENTRIES] = (int) Files.size(log);
        }
        return Files.readAllBytes(log);
    }

    private static byte[] key(int entry) {
        return new byte[] {(byte) (entry >> 8), (byte) entry};
    }

    /** Checks that all entries outside the corrupt range survive. */
    private void corrupt(String fault, byte[] bytes, int from, int to) throws IOException {
        Path dataDirectory = directory.resolve("damaged");
        Files.createDirectories(dataDirectory.resolve("entries"));
        Files.write(dataDirectory.resolve("entries/log"), bytes);
        long acknowledged = 0;
        long lost = 0;
        try (StoredMap map = new StoredMap(dataDirectory, Duration.ofDays(1))) {
            for (int i = 0; i < ENTRIES; i++) {
                byte[] found = map.get(key(i));
                boolean isIntact = ends[i + 1] <= from || ends[i] >= to;
                if (isIntact) acknowledged++;
                if (found == null ? isIntact : !Arrays.equals(found, values[i])) lost++;
            }
        }
        count(fault, 1, acknowledged, lost);
    }

    private boolean report() {
        System.out.println("| fault | attempts | acknowledged | lost |\n|---|---:|---:|---:|");
        rows.forEach((fault, row) -> System.out.printf("| %s | %,d | %,d | %,d |%n", fault, row[0], row[1], row[2]));
        return rows.values().stream().allMatch(row -> row[2] == 0);
    }
}
