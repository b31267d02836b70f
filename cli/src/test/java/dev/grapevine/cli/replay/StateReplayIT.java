package dev.grapevine.cli.replay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.RingOptions;
import dev.grapevine.membership.Profile;
import dev.grapevine.recording.KeyFinder;
import dev.grapevine.runtime.DatagramFilter;
import dev.grapevine.runtime.EventLoop;
import dev.grapevine.runtime.SocketEnvironment;
import dev.grapevine.sim.replay.NodeReplay;
import dev.grapevine.sim.replay.Recording;
import dev.grapevine.sim.replay.Replay;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Replays of replicated state and rings repeat every effect, byte for byte, including those of state restored from disk. */
class StateReplayIT {
    private static final KeyFinder KEYS = KeyFinder.among(List.of());

    private static void assertReplays(Path directory, int nodes) throws IOException {
        List<Path> recordings = Recording.find(directory);
        assertThat(recordings).hasSize(nodes);
        for (Path path : recordings) {
            Recording recording = Recording.open(path, KEYS);
            Replay replay = new Replay(recording, NodeReplay.machine(recording.header(), KEYS));
            replay.runUntil(Long.MAX_VALUE - 1);
            assertThat(replay.divergence()).isNull();
            assertThat(replay.state()).isEqualTo(Replay.State.SAME);
        }
    }

    @Test
    void concurrentWritesToEveryTypeReplay(@TempDir Path directory) throws Exception {
        List<Grapevine> nodes = new ArrayList<>();
        EventLoop loop = EventLoop.start("test");
        try {
            for (int i = 0; i < 4; i++) {
                Grapevine.Builder builder =
                        Grapevine.builder("node-" + i).profile(Profile.LOCAL).record(directory);
                if (i > 0) builder.seeds(nodes.getFirst().address().toString());
                // Packet loss makes the recordings contain repairs as well.
                nodes.add(SocketEnvironment.on(loop)
                        .withFilter(DatagramFilter.loss(0.1, new SplittableRandom(i)))
                        .start(builder::start));
            }
            for (int round = 0; round < 12; round++) for (Grapevine node : nodes) write(node, round);
            await().atMost(Duration.ofMinutes(1))
                    .until(() -> nodes.stream()
                            .allMatch(node -> node.state().counter("visits").value() == 48));
        } finally {
            nodes.forEach(Grapevine::kill);
            loop.close();
        }
        assertReplays(directory, 4);
    }

    @Test
    void ringsReplayThroughAHandOff(@TempDir Path directory) throws IOException {
        List<Grapevine> nodes = new ArrayList<>();
        try {
            for (int i = 0; i < 3; i++) {
                Grapevine.Builder builder = Grapevine.builder("node-" + i)
                        .dataDirectory(directory.resolve("disk-" + i))
                        .record(directory.resolve("rec"));
                if (i > 0) builder.seeds(nodes.getFirst().address().toString());
                nodes.add(builder.start(node -> {
                    node.ring("available");
                    node.ring("exclusive", RingOptions.exclusive(3));
                }));
            }
            await().atMost(Duration.ofMinutes(1))
                    .until(() -> nodes.stream()
                            .allMatch(node -> node.ring("exclusive", RingOptions.exclusive(3))
                                    .isStable()));
            nodes.getLast().close();
        } finally {
            nodes.forEach(Grapevine::kill);
        }
        assertReplays(directory.resolve("rec"), 3);
    }

    private static void write(Grapevine node, int round) {
        String value = node.name() + "-" + round;
        node.state().nodeState(Codec.STRING).put("load", value).join();
        node.state().lwwMap("config", Codec.STRING).put("mode", value).join();
        var carts = node.state().multiValueMap("carts", Codec.STRING);
        (round % 4 == 3 ? carts.remove("cart", carts.get("cart")) : carts.put("cart", value, carts.get("cart"))).join();
        var drained = node.state().set("drained", Codec.STRING);
        (round % 3 == 2 ? drained.remove("rack") : drained.add("rack")).join();
        node.state().counter("visits").add(1).join();
    }

    @Test
    void aNodeThatRecoveredItsStateReplays(@TempDir Path directory) throws Exception {
        for (int run = 0; run < 2; run++) {
            try (Grapevine node = Grapevine.builder("a")
                    .profile(Profile.LOCAL)
                    .dataDirectory(directory.resolve("disk"))
                    .record(directory.resolve("rec"))
                    .start()) {
                node.state().counter("visits").add(1).get(10, TimeUnit.SECONDS);
                node.state()
                        .multiValueMap("carts", Codec.STRING)
                        .put("alice", "large ".repeat(1000))
                        .get(10, TimeUnit.SECONDS);
                assertThat(node.state().counter("visits").value()).isEqualTo(run + 1L);
            }
        }
        assertReplays(directory.resolve("rec"), 2);
    }
}
