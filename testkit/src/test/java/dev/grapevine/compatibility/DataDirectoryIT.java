package dev.grapevine.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.MultiValueMap;
import dev.grapevine.ReplicatedState;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class DataDirectoryIT {
    private static final Path LOG = Path.of("entries", "log");

    /** Writes one entry of every kind on two members, and keeps the log of one as a crash would leave it. */
    static void record(Path fixture) throws IOException {
        Path directory = Files.createTempDirectory("grapevine-fixture");
        try (Grapevine a = builder("a").dataDirectory(directory).start();
                Grapevine b = builder("b").seeds("127.0.0.1:" + a.port()).start()) {
            b.initialSync(Duration.ofMinutes(1)).join();
            ReplicatedState state = a.state();
            state.nodeState(Codec.STRING).put("role", "web");
            state.lwwMap("map", Codec.STRING).put("kept", "value");
            state.lwwMap("map", Codec.STRING).put("removed", "value");
            state.lwwMap("map", Codec.STRING).remove("removed");
            state.lwwMap("map", Codec.STRING).put("expired", "value", Duration.ofSeconds(1));
            state.lwwMap("map", Codec.BYTES).put("large", large());
            state.set("set", Codec.STRING).add("kept");
            state.set("set", Codec.STRING).add("removed");
            state.set("set", Codec.STRING).remove("removed");
            state.counter("counter").add(5);
            MultiValueMap.Read<String> nothing =
                    state.multiValueMap("siblings", Codec.STRING).get("key");
            state.multiValueMap("siblings", Codec.STRING).put("key", "from a");
            b.state().multiValueMap("siblings", Codec.STRING).put("key", "from b", nothing);
            b.state().counter("counter").add(-2).join().replicatedToAll().join();
            state.flush().join();
            copyLog(directory, fixture);
        }
    }

    @ParameterizedTest
    @MethodSource("dev.grapevine.compatibility.Releases#all")
    void aNodeRecoversEverythingThatTheReleaseWrote(Path release, @TempDir Path directory) throws IOException {
        copyLog(release.resolve("data"), directory);

        recover(directory);
        recover(directory); // and again from what this version has made of it
    }

    private static void recover(Path directory) {
        try (Grapevine a = builder("a")
                .dataDirectory(directory)
                .drainTimeout(Duration.ofMillis(1))
                .start()) {
            ReplicatedState state = a.state();
            assertThat(state.nodeState(Codec.STRING).get("a", "role")).contains("web");
            assertThat(state.lwwMap("map", Codec.STRING).keys()).containsExactlyInAnyOrder("kept", "large");
            assertThat(state.lwwMap("map", Codec.STRING).get("kept")).contains("value");
            assertThat(state.lwwMap("map", Codec.BYTES).get("large")).contains(large());
            assertThat(state.set("set", Codec.STRING).elements()).containsExactly("kept");
            assertThat(state.counter("counter").value()).isEqualTo(3);
            assertThat(state.multiValueMap("siblings", Codec.STRING).get("key").values())
                    .containsExactlyInAnyOrder("from a", "from b");
        }
        assertThat(directory.resolve("entries").resolve("log.damaged")).doesNotExist();
    }

    private static Grapevine.Builder builder(String name) {
        return Grapevine.builder(name).cluster(Releases.CLUSTER).bind("127.0.0.1:0");
    }

    /** Returns a value that 0.1.0 stored apart from its entry. */
    private static byte[] large() {
        byte[] value = new byte[70_000];
        Arrays.fill(value, (byte) 'x');
        return value;
    }

    private static void copyLog(Path from, Path to) throws IOException {
        Files.createDirectories(to.resolve(LOG).getParent());
        Files.copy(from.resolve(LOG), to.resolve(LOG));
    }
}
