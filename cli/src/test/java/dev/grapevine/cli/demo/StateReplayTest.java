package dev.grapevine.cli.demo;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.cli.Main;
import dev.grapevine.membership.MembershipSettings.Profile;
import dev.grapevine.recording.KeyFinder;
import dev.grapevine.sim.replay.NodeReplay;
import dev.grapevine.sim.replay.Recording;
import dev.grapevine.sim.replay.Replay;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Replays of replicated state repeat every effect, byte for byte, including those of state restored from disk. */
class StateReplayTest {
    private static final KeyFinder KEYS = KeyFinder.among(List.of());

    private static void replayed(Path directory, int nodes) throws IOException {
        List<Path> recordings = Recording.find(directory);
        assertThat(recordings).hasSize(nodes);
        for (Path each : recordings) {
            Recording recording = Recording.open(each, KEYS);
            Replay replay = new Replay(recording, NodeReplay.machine(recording.header(), KEYS));
            replay.runUntil(Long.MAX_VALUE - 1);
            assertThat(replay.difference()).isNull();
            assertThat(replay.state()).isEqualTo(Replay.State.SAME);
        }
    }

    @Test
    void theDemonstrationOfStateReplays(@TempDir Path directory) throws Exception {
        PrintWriter out = new PrintWriter(new StringWriter());
        assertThat(Main.run(out, out, "demo", "state", "--nodes=4", "--seed=7", "--record=" + directory))
                .isZero();
        replayed(directory, 4);
    }

    @Test
    void aNodeThatRecoveredItsStateReplays(@TempDir Path directory) throws Exception {
        for (int life = 0; life < 2; life++) {
            try (Grapevine node = Grapevine.builder("a")
                    .profile(Profile.LOCAL)
                    .dataDirectory(directory.resolve("disk"))
                    .record(directory.resolve("rec"))
                    .start()) {
                node.state().counter("visits").add(1).get(10, TimeUnit.SECONDS);
                node.state()
                        .multiValueMap("carts")
                        .put("alice", "large ".repeat(1000))
                        .get(10, TimeUnit.SECONDS);
                assertThat(node.state().counter("visits").value()).isEqualTo(life + 1L);
            }
        }
        replayed(directory.resolve("rec"), 2);
    }
}
