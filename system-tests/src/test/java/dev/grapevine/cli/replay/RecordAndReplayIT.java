package dev.grapevine.cli.replay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.cli.Main;
import dev.grapevine.recording.KeyFinder;
import dev.grapevine.recording.MissingKeyException;
import dev.grapevine.recording.RecordingException;
import dev.grapevine.sim.replay.Divergence;
import dev.grapevine.sim.replay.NodeReplay;
import dev.grapevine.sim.replay.Recording;
import dev.grapevine.sim.replay.Replay;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Records two clusters on real sockets, one plaintext and one encrypted. Each test replays one of them or corrupts a
 * copy.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class RecordAndReplayIT {
    private static final KeyFinder KEYS = KeyFinder.among(List.of(RecordedCluster.KEY, RecordedCluster.NEW_KEY));

    private Path directory;
    private Path plaintext;
    private Path encrypted;

    @BeforeAll
    void record(@TempDir Path directory) {
        this.directory = directory;
        plaintext = directory.resolve("plaintext");
        encrypted = directory.resolve("encrypted");
        RecordedCluster.run(plaintext, false);
        RecordedCluster.run(encrypted, true);
    }

    private static Replay replay(Path folder) throws IOException {
        Recording recording = Recording.open(folder, KEYS);
        Replay replay = new Replay(recording, NodeReplay.machine(recording.header(), KEYS));
        replay.runUntil(Long.MAX_VALUE - 1);
        return replay;
    }

    private Path copyOfNode0(String name) throws IOException {
        Path copy = Files.createDirectory(directory.resolve(name));
        for (Path file : SegmentEditor.files(Recording.find(plaintext).getFirst()))
            Files.copy(file, copy.resolve(file.getFileName()));
        return copy;
    }

    @ParameterizedTest(name = "encrypted: {0}")
    @ValueSource(booleans = {false, true})
    void everyNodeOfARealClusterReplaysByteForByte(boolean isEncrypted) throws IOException {
        List<Path> recordings = Recording.find(isEncrypted ? encrypted : plaintext);
        assertThat(recordings).hasSize(5);
        for (Path path : recordings) {
            Recording recording = Recording.open(path, KEYS);
            Replay replay = new Replay(recording, NodeReplay.machine(recording.header(), KEYS));
            replay.runUntil(Long.MAX_VALUE - 1);
            assertThat(replay.divergence()).isNull();
            assertThat(replay.state()).isEqualTo(Replay.State.SAME);
            assertThat(recording.closedCleanly()).isTrue();
            assertThat(replay.inputs()).isGreaterThanOrEqualTo(10); // joins take few packets
        }
    }

    @Test
    void anotherJvmReplaysByteForByteToo() throws Exception {
        Path keys = directory.resolve("keys");
        Files.writeString(
                keys,
                "# two keys\n" + HexFormat.of().formatHex(RecordedCluster.KEY) + "\n"
                        + Base64.getEncoder().encodeToString(RecordedCluster.NEW_KEY) + "\n");
        Path folder = Recording.find(encrypted).getFirst();
        Process child = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "@../.mvn/c1.options",
                        "-cp",
                        System.getProperty("surefire.test.class.path", System.getProperty("java.class.path")),
                        "dev.grapevine.cli.Main",
                        "replay",
                        folder.toString(),
                        "--key-file",
                        keys.toString())
                .redirectErrorStream(true)
                .start();
        String output = new String(child.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(child.waitFor(60, TimeUnit.SECONDS)).isTrue();
        assertThat(output).contains("matches the recording byte for byte");
        assertThat(child.exitValue()).isZero();
    }

    @Test
    void aRecordingHoldsNoKeyAndCannotBeReplayedWithoutIt() throws IOException {
        for (Path folder : Recording.find(encrypted))
            for (Path file : SegmentEditor.files(folder)) {
                String bytes = new String(Files.readAllBytes(file), StandardCharsets.ISO_8859_1);
                for (byte[] key : List.of(RecordedCluster.KEY, RecordedCluster.NEW_KEY)) {
                    assertThat(bytes).doesNotContain(new String(key, 0, 16, StandardCharsets.ISO_8859_1));
                    assertThat(bytes).doesNotContain(Base64.getEncoder().encodeToString(key));
                }
            }
        Recording recording = Recording.open(Recording.find(encrypted).getFirst(), KeyFinder.NONE);
        assertThatThrownBy(() -> NodeReplay.machine(recording.header(), KeyFinder.NONE))
                .isInstanceOf(MissingKeyException.class)
                .hasMessageContaining("fingerprint");
        KeyFinder firstKeyOnly = KeyFinder.among(List.of(RecordedCluster.KEY));
        Recording reopened = Recording.open(Recording.find(encrypted).getFirst(), firstKeyOnly);
        Replay replay = new Replay(reopened, NodeReplay.machine(reopened.header(), firstKeyOnly));
        assertThatThrownBy(() -> replay.runUntil(Long.MAX_VALUE - 1)) // at the command that installs the second key
                .isInstanceOf(MissingKeyException.class);
        assertThat(replay.inputs()).isPositive();
    }

    @Test
    void aChangedDatagramIsReportedAtItsInput() throws IOException {
        Path copy = copyOfNode0("changed-datagram");
        long inputIndex = SegmentEditor.corruptDatagramWithEffects(
                SegmentEditor.files(copy).getFirst(), 25);
        Replay replay = replay(copy);
        assertThat(replay.state()).isEqualTo(Replay.State.DIFFERENT);
        Divergence difference = replay.divergence();
        assertThat(difference.input()).isEqualTo(inputIndex);
        assertThat(difference.location()).contains("changed-datagram/000000.gvr, byte ");
        assertThat(difference.inputDescription()).contains("bytes from 127.0.0.1:");
    }

    @Test
    void anotherSeedOrSettingIsReportedEarly() throws IOException {
        Path seed = copyOfNode0("other-seed");
        SegmentEditor.changeSeed(SegmentEditor.files(seed).getFirst());
        Replay replay = replay(seed);
        assertThat(replay.state()).isEqualTo(Replay.State.DIFFERENT);
        // The seed decides when the first probe goes out, within one probe interval.
        assertThat(replay.divergence().atNanos()).isLessThan(2_000_000_000L);

        Path setting = copyOfNode0("other-setting");
        SegmentEditor.changeName(
                SegmentEditor.files(setting).getFirst()); // "node-0" becomes "node-x" within the settings
        replay = replay(setting);
        assertThat(replay.state()).isEqualTo(Replay.State.DIFFERENT);
        assertThat(replay.divergence().input()).isLessThan(20);
    }

    @Test
    void everyChangedByteIsFoundAndLocated() throws IOException {
        Path copy = copyOfNode0("changed-byte");
        Path file = SegmentEditor.files(copy).getFirst();
        byte[] original = Files.readAllBytes(file);
        TreeSet<Integer> recordStarts = new TreeSet<>(SegmentEditor.recordOffsets(original));
        for (int offset = 0; offset < original.length; offset += original.length / 120) {
            byte[] corrupted = original.clone();
            corrupted[offset] ^= (byte) (1 << offset % 8);
            Files.write(file, corrupted);
            int corruptOffset = offset;
            assertThatThrownBy(() -> replay(copy))
                    .as("byte " + offset)
                    .isInstanceOf(RecordingException.class)
                    .hasMessageContaining("changed-byte/000000.gvr")
                    .satisfies(error -> {
                        if (corruptOffset < 8) return;
                        int reportedOffset =
                                Integer.parseInt(error.getMessage().replaceAll(".*at byte (\\d+).*", "$1"));
                        assertThat(reportedOffset).isEqualTo(recordStarts.floor(corruptOffset));
                    });
        }
    }

    @Test
    void aTornLastRecordIsIgnored() throws IOException {
        Path copy = copyOfNode0("torn");
        Path file = SegmentEditor.files(copy).getLast();
        byte[] original = Files.readAllBytes(file);
        List<Integer> starts = SegmentEditor.recordOffsets(original);
        long inputs = replay(copy).inputs();
        int end = starts.getLast(); // start of the clean-shutdown record
        int last = starts.get(starts.size() - 2);
        for (int length = last; length < original.length; length++) {
            Files.write(file, Arrays.copyOf(original, length));
            Recording recording = Recording.open(copy, KEYS);
            Replay replay = new Replay(recording, NodeReplay.machine(recording.header(), KEYS));
            replay.runUntil(Long.MAX_VALUE - 1);
            assertThat(replay.state()).isEqualTo(Replay.State.SAME);
            assertThat(replay.inputs()).isEqualTo(length < end ? inputs - 1 : inputs);
            assertThat(recording.tornBytes()).isEqualTo(length < end ? length - last : length - end);
            assertThat(recording.closedCleanly()).isFalse();
        }
    }

    @Test
    void aRecordingWithoutItsBeginningCannotBeReplayed() throws IOException {
        Path copy = copyOfNode0("no-beginning");
        Path file = SegmentEditor.files(copy).getFirst();
        SegmentEditor.changeFirstInput(file, 1_000);
        Replay replay = replay(copy);
        assertThat(replay.state()).isEqualTo(Replay.State.INCOMPLETE);
        assertThat(replay.incompleteReason())
                .contains("the beginning was overwritten")
                .contains("0 to 999");
        assertFailureEvidenceIsReadable(copy);
    }

    /** Asserts that membership changes and their evidence can be read even though replay is impossible. */
    private static void assertFailureEvidenceIsReadable(Path recording) {
        StringWriter output = new StringWriter();
        PrintWriter out = new PrintWriter(output);
        assertThat(Main.run(out, out, "replay", recording.toString(), "--break", "failed:node-2"))
                .isEqualTo(1);
        assertThat(output.toString())
                .contains("Not replayed: ", "node-2 failed, incarnation ", " suspect: ", "; reported by node-")
                .containsPattern("node-2 +failed");
    }
}
