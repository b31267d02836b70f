package dev.grapevine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.state.Origin;
import dev.grapevine.state.StateKey;
import dev.grapevine.store.ChildProcess;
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
 * Crash consistency of replicated state: after a crash at any point, all flushed writes are present, and the version
 * vector covers only writes that are. For more cases: {@code -Dgrapevine.cuts=} and {@code -Dgrapevine.kills=}.
 */
class CrashConsistencyIT {
    @TempDir
    Path directory;

    /** Checks what a new generation recovered against what the previous one may have written. */
    private static void check(
            ReplicaWriter now, Map<StateKey, Integer> before, Origin earlier, int first, int flushed, int maxStep) {
        int counted = first
                + (int) now.replica
                        .store()
                        .visibleVersion(earlier); // the first step that the version vector does not cover
        assertThat(counted).isGreaterThanOrEqualTo(flushed).isLessThanOrEqualTo(maxStep);
        Map<StateKey, Integer> visible = now.visible();
        TreeMap<StateKey, Integer> all = new TreeMap<>(before);
        for (int step = first; step < maxStep; step++) all.putIfAbsent(ReplicaWriter.key(step), 0);
        assertThat(all.keySet()).containsAll(visible.keySet());
        all.forEach((key, old) -> {
            int found = visible.getOrDefault(key, 0);
            for (int last = counted - 1; last < maxStep; last++)
                if (ReplicaWriter.visible(key, old, first, last) == found) return;
            throw new AssertionError(key + " shows " + found + " although steps below " + counted + " count as seen");
        });
    }

    @Test
    void aTruncatedLogKeepsTheEntriesBeforeTheCut() throws Exception {
        SplittableRandom random = new SplittableRandom(Long.getLong("grapevine.seed", 3));
        Path intact = directory.resolve("whole");
        int steps = 600;
        List<Long> lengths = new ArrayList<>();
        Origin origin;
        try (ReplicaWriter writer = new ReplicaWriter(intact, 1, 1)) {
            origin = writer.replica.sharedOrigin();
            for (int step = 1; step <= steps; step++) {
                writer.step(step);
                // Sometimes several steps share a batch.
                if (random.nextInt(3) == 0) writer.flush();
                lengths.add(random.nextInt(3) == 0 ? flushed(writer, intact) : -1L);
            }
        }
        Path log = log(intact);
        int cuts = Integer.getInteger("grapevine.cuts", 1000);
        for (int cut = 0; cut < cuts; cut++) {
            Path copy = directory.resolve("cut");
            Files.createDirectories(copy.resolve("entries"));
            Files.copy(log(intact), log(copy), StandardCopyOption.REPLACE_EXISTING);
            long length = random.nextLong(Files.size(log) + 1);
            try (var file = Files.newByteChannel(log(copy), StandardOpenOption.WRITE)) {
                file.truncate(length);
            }
            int flushed = 1;
            for (int i = 0; i < lengths.size(); i++)
                if (lengths.get(i) >= 0 && lengths.get(i) <= length) flushed = i + 2;
            try (ReplicaWriter recovered = new ReplicaWriter(copy, 2, steps + 1)) {
                check(recovered, Map.of(), origin, 1, flushed, steps + 1);
            }
        }
    }

    private static long flushed(ReplicaWriter writer, Path intact)
            throws IOException, ExecutionException, InterruptedException {
        writer.flush();
        return Files.size(log(intact));
    }

    private static Path log(Path in) {
        return in.resolve("entries/log");
    }

    @Test
    void aKilledProcessReturnsWithItsStoredEntries() throws Exception {
        ChildProcess.kill(12, directory, CrashConsistencyIT::kill);
    }

    private static void kill(Path directory, int kills, SplittableRandom random)
            throws IOException, InterruptedException {
        Map<StateKey, Integer> before = new TreeMap<>();
        int first = 1;
        for (int kill = 1; kill <= kills; kill++) {
            int flushed = first;
            try (ChildProcess child = ChildProcess.start(ReplicaWriter.class, directory, 2L * kill, first)) {
                for (int lines = random.nextInt(kill % 10 == 0 ? 300 : 40); lines > 0; lines--)
                    flushed = Integer.parseInt(child.line());
                for (String line : child.kill(random)) flushed = Integer.parseInt(line);
            }
            int maxStep = flushed + 1000;
            try (ReplicaWriter recovered = new ReplicaWriter(directory, 2L * kill + 1, maxStep)) {
                check(recovered, before, new Origin("a", 2L * kill, true), first, flushed, maxStep);
                before = recovered.visible();
            }
            first = (maxStep / 4 + 1) * 4; // so that a delete step follows its write
        }
    }
}
