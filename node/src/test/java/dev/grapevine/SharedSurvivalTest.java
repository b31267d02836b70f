package dev.grapevine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.state.Origin;
import dev.grapevine.state.StateKey;
import dev.grapevine.store.Victim;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A node's shared entries survive its death at any moment. All stored changes are there and nothing else, and only
 * these count as seen. {@code -Dgrapevine.cuts=} and {@code -Dgrapevine.kills=} run more cases.
 */
class SharedSurvivalTest {
    @TempDir
    Path directory;

    /** Compares what a new process found with what the one before can have written. */
    private static void check(
            SharedLife now, Map<StateKey, Integer> before, Origin earlier, int first, int stored, int most) {
        int counted =
                first + (int) now.replica.store().visibleVersion(earlier); // the first step that does not count as seen
        assertThat(counted).isGreaterThanOrEqualTo(stored).isLessThanOrEqualTo(most);
        Map<StateKey, Integer> shown = now.shown();
        TreeMap<StateKey, Integer> all = new TreeMap<>(before);
        for (int step = first; step < most; step++) all.putIfAbsent(SharedLife.key(step), 0);
        assertThat(all.keySet()).containsAll(shown.keySet());
        all.forEach((key, old) -> {
            int found = shown.getOrDefault(key, 0);
            for (int last = counted - 1; last < most; last++)
                if (SharedLife.shown(key, old, first, last) == found) return;
            throw new AssertionError(key + " shows " + found + " although steps below " + counted + " count as seen");
        });
    }

    @Test
    void aTruncatedLogKeepsTheEntriesBeforeTheCut() throws Exception {
        SplittableRandom random = new SplittableRandom(Long.getLong("grapevine.seed", 3));
        Path whole = directory.resolve("whole");
        int steps = 600;
        List<Long> lengths = new ArrayList<>();
        Origin origin;
        try (SharedLife life = new SharedLife(whole, 1, 1)) {
            origin = life.replica.sharedOrigin();
            for (int step = 1; step <= steps; step++) {
                life.step(step);
                // Sometimes several steps share a batch.
                if (random.nextInt(3) == 0) life.flush();
                lengths.add(random.nextInt(3) == 0 ? flushed(life, whole) : -1L);
            }
        }
        Path log = log(whole);
        int cuts = Integer.getInteger("grapevine.cuts", 1000);
        for (int cut = 0; cut < cuts; cut++) {
            Path copy = directory.resolve("cut");
            Files.createDirectories(copy.resolve("entries"));
            Files.copy(log(whole), log(copy), StandardCopyOption.REPLACE_EXISTING);
            long length = random.nextLong(Files.size(log) + 1);
            try (var file = Files.newByteChannel(log(copy), StandardOpenOption.WRITE)) {
                file.truncate(length);
            }
            int stored = 1;
            for (int i = 0; i < lengths.size(); i++)
                if (lengths.get(i) >= 0 && lengths.get(i) <= length) stored = i + 2;
            try (SharedLife again = new SharedLife(copy, 2, steps + 1)) {
                check(again, Map.of(), origin, 1, stored, steps + 1);
            }
        }
    }

    private static long flushed(SharedLife life, Path whole)
            throws IOException, ExecutionException, InterruptedException {
        life.flush();
        return Files.size(log(whole));
    }

    private static Path log(Path in) {
        return in.resolve("entries/log");
    }

    @Test
    void aKilledProcessReturnsWithItsStoredEntries() throws Exception {
        Victim.kill(12, directory, SharedSurvivalTest::kill);
    }

    private static void kill(Path directory, int kills, SplittableRandom random)
            throws IOException, InterruptedException {
        Map<StateKey, Integer> before = new TreeMap<>();
        int first = 1;
        for (int kill = 1; kill <= kills; kill++) {
            int stored = first;
            try (Victim victim = Victim.start(SharedLife.class, directory, 2L * kill, first)) {
                for (int lines = random.nextInt(kill % 10 == 0 ? 300 : 40); lines > 0; lines--)
                    stored = Integer.parseInt(victim.line());
                for (String line : victim.kill(random)) stored = Integer.parseInt(line);
            }
            int most = stored + 1000;
            try (SharedLife again = new SharedLife(directory, 2L * kill + 1, most)) {
                check(again, before, new Origin("a", 2L * kill, true), first, stored, most);
                before = again.shown();
            }
            first = (most / 4 + 1) * 4; // a removal follows the write that it removes
        }
    }
}
