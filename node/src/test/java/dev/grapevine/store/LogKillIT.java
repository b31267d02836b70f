package dev.grapevine.store;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Kills processes that write a real log (SIGKILL) at random moments. For a long run: {@code -Dgrapevine.kills=5000}.
 */
class LogKillIT {
    @TempDir
    Path directory;

    @Test
    void flushedEntriesSurviveAKill() throws Exception {
        ChildProcess.kill(10, directory, LogKillIT::kill);
    }

    private static void kill(Path directory, int kills, SplittableRandom random)
            throws IOException, InterruptedException {
        int step = 0;
        for (int kill = 0; kill < kills; kill++) {
            int stored = step;
            try (ChildProcess child = ChildProcess.start(LogWriter.class, directory, step)) {
                // Kill after a random number of flushes rather than after a delay.
                for (int lines = random.nextInt(kill % 10 == 0 ? 200 : 40); lines > 0; lines--)
                    stored = Integer.parseInt(child.line());
                for (String line : child.kill(random)) stored = Integer.parseInt(line);
            }
            int newest = 0;
            try (StoredMap map = new StoredMap(new DirectoryDisk(directory), 100_000)) {
                for (int back = Math.max(0, stored - 50); back < stored; back++) {
                    byte[] value = map.get(LogWriter.key(back));
                    assertThat(value).as("step " + back + " of " + stored).isNotNull();
                    int found = ByteBuffer.wrap(value).getInt();
                    assertThat(found).isGreaterThanOrEqualTo(back);
                    assertThat(value).isEqualTo(LogWriter.value(found));
                    newest = Math.max(newest, found);
                }
            }
            step = Math.max(stored, newest + 1);
        }
    }
}
