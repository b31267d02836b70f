package dev.grapevine.recorder;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Grapevine;
import dev.grapevine.core.Address;
import dev.grapevine.core.Command;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Input;
import dev.grapevine.core.Machine;
import dev.grapevine.recording.EntryDecoder;
import dev.grapevine.recording.KeyFinder;
import dev.grapevine.recording.RecordingEntry;
import dev.grapevine.recording.Unrecordable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

class RecorderTest {
    record Settings(String word, int number) {}

    record Ask(Object what) implements Command {}

    /** Echoes packets, and throws on a command with a string. */
    private static final class Echo implements Machine {
        @Override
        public void handle(Input input, long nowNanos, Effects effects) {
            if (input instanceof Input.Datagram(Address from, ByteBuffer packet)) {
                ByteBuffer answer = effects.buffer(packet.remaining());
                effects.add(new Effect.SendDatagram(from, answer.put(packet).flip()));
            }
            if (input instanceof Input.CommandReceived(long id, Ask(Object what))) {
                if (what instanceof String) throw new IllegalArgumentException("no texts");
                effects.add(new Effect.Complete(id, 1));
            }
        }

        @Override
        public long nextDeadlineNanos() {
            return 7;
        }
    }

    private static final Address PEER = Address.loopback(9);

    @TempDir
    Path directory;

    private final Effects effects = new Effects();

    /** A file in the place of an old recording stands in for a full disk. */
    @Test
    void onlyAWrongDirectoryKeepsANodeFromStarting() throws IOException {
        Path file = Files.createFile(directory.resolve("a-0000000000000"));
        try (Grapevine node =
                Grapevine.builder("a").bind("127.0.0.1:0").record(directory).start()) {
            assertThat(node.liveMembers()).isOne();
        }
        assertThatThrownBy(() ->
                        Grapevine.builder("a").bind("127.0.0.1:0").record(file).start())
                .hasMessageContaining("cannot record in " + file);
    }

    private Recorder open(RecorderSettings settings) {
        return Recorder.open(settings, "echo", "a node/ü", 42, new Settings("word", 3));
    }

    private void datagrams(Machine machine, int count, int sizeBytes) {
        byte[] bytes = new byte[sizeBytes];
        for (int i = 0; i < count; i++) {
            bytes[0] = (byte) i;
            deliver(machine, new Input.Datagram(PEER, ByteBuffer.wrap(bytes)), i);
        }
    }

    private void deliver(Machine machine, Input input, long nowNanos) {
        machine.handle(input, nowNanos, effects);
        effects.clear();
    }

    private static List<Path> segments(Path folder) throws IOException {
        try (Stream<Path> files = Files.list(folder)) {
            return files.sorted().toList();
        }
    }

    private static List<RecordingEntry> read(Path folder) throws IOException {
        List<RecordingEntry> entries = new ArrayList<>();
        for (Path file : segments(folder)) {
            EntryDecoder decoder =
                    new EntryDecoder(ByteBuffer.wrap(Files.readAllBytes(file)), file.toString(), KeyFinder.NONE);
            for (RecordingEntry entry; (entry = decoder.next()) != null; ) entries.add(entry);
            assertThat(decoder.tornBytes()).isZero();
        }
        return entries;
    }

    @Test
    void aRecordingHoldsEveryInputWithItsOutcome() throws IOException {
        Recorder recorder = open(RecorderSettings.in(directory));
        Machine machine = recorder.wrap(new Echo());
        datagrams(machine, 3, 5);
        deliver(machine, new Input.Paused(17), 100);
        recorder.close();
        List<RecordingEntry> entries = read(recorder.folder());
        assertThat(entries).hasSize(6);
        RecordingEntry.Header header = (RecordingEntry.Header) entries.getFirst();
        assertThat(header.name()).isEqualTo("a node/ü");
        assertThat(header.seed()).isEqualTo(42);
        assertThat(EntryDecoder.settings(header, Settings.class, KeyFinder.NONE))
                .isEqualTo(new Settings("word", 3));
        RecordingEntry.Handled second = (RecordingEntry.Handled) entries.get(2);
        assertThat(second.nowNanos()).isEqualTo(1);
        assertThat(second.input()).isEqualTo(new Input.Datagram(PEER, ByteBuffer.wrap(new byte[] {1, 0, 0, 0, 0})));
        assertThat(second.result().effects()).hasSize(1);
        assertThat(second.result().nextDeadlineNanos()).isEqualTo(7);
        assertThat(((RecordingEntry.Handled) entries.get(4)).input()).isEqualTo(new Input.Paused(17));
        assertThat(entries.getLast()).isEqualTo(new RecordingEntry.End(4));
        assertThat(recorder.lostInputs()).isZero();
    }

    @Test
    void aCommandThatCannotBeRecordedIsNamedAndTheNextOneIsRecorded() throws IOException {
        Recorder recorder = open(RecorderSettings.in(directory));
        Machine machine = recorder.wrap(new Echo());
        deliver(machine, new Input.CommandReceived(1, new Ask(new Thread())), 0);
        deliver(machine, new Input.CommandReceived(2, new Ask(List.of(1L, 2L))), 1);
        recorder.close();
        List<RecordingEntry> entries = read(recorder.folder());
        RecordingEntry.Handled first = (RecordingEntry.Handled) entries.get(1);
        assertThat(((Input.CommandReceived) first.input()).command())
                .isEqualTo(new Unrecordable(Ask.class.getName(), "unsupported type: java.lang.Thread"));
        assertThat(first.result().effects()).hasSize(1);
    }

    @Test
    void anExceptionOfTheMachineIsRecordedAndThrown() throws IOException {
        Recorder recorder = open(RecorderSettings.in(directory));
        Machine machine = recorder.wrap(new Echo());
        assertThatThrownBy(() -> deliver(machine, new Input.CommandReceived(1, new Ask("text")), 0))
                .hasMessage("no texts");
        recorder.close();
        RecordingEntry.Handled handled =
                (RecordingEntry.Handled) read(recorder.folder()).get(1);
        assertThat(handled.input()).isEqualTo(new Input.CommandReceived(1, new Ask("text")));
        assertThat(handled.result().thrown()).isEqualTo(IllegalArgumentException.class.getName());
    }

    @Test
    void theOldestSegmentsAreDeletedAtTheSizeLimit() throws IOException {
        Recorder recorder = open(RecorderSettings.in(directory).withMaxBytes(RecorderSettings.MIN_BYTES));
        Machine machine = recorder.wrap(new Echo());
        for (int i = 0; i < 40; i++) {
            datagrams(machine, 100, 1_000);
            recorder.flush(); // so that even a busy disk keeps up
        }
        recorder.close();
        assertThat(recorder.lostInputs()).isZero();
        assertThat(recorder.writtenBytes()).isGreaterThan(4_000_000);
        long bytes = 0;
        for (Path file : segments(recorder.folder())) bytes += Files.size(file);
        assertThat(bytes).isBetween(RecorderSettings.MIN_BYTES * 3 / 4, RecorderSettings.MIN_BYTES);
        long number = -1;
        long first = -1;
        for (RecordingEntry entry : read(recorder.folder())) {
            switch (entry) {
                case RecordingEntry.Header header -> {
                    if (number < 0) first = number = header.firstInput();
                    assertThat(header.firstInput()).isEqualTo(number);
                }
                case RecordingEntry.Handled handled -> number++;
                case RecordingEntry.Gap(long count) -> number += count;
                case RecordingEntry.End(long inputs) -> assertThat(inputs).isEqualTo(number);
            }
        }
        assertThat(first).isBetween(2_500L, 4_000L);
        assertThat(number).isEqualTo(4_000);
    }

    @Test
    @Timeout(value = 600, threadMode = Timeout.ThreadMode.SEPARATE_THREAD) // ends a hang, and says nothing about speed
    void closingEndsAlthoughTheDiskHangs() {
        var waiting = new ConcurrentLinkedQueue<Runnable>();
        Recorder recorder =
                Recorder.open(RecorderSettings.in(directory), "echo", "hung", 1, new Settings("", 0), waiting::add);
        recorder.close(Duration.ofMillis(50));

        waiting.remove().run(); // the disk works again
        recorder.close();
    }

    @Test
    void aSlowDiskLeavesAGapAndNeverDelaysTheMachine() throws Exception {
        var waiting = new ConcurrentLinkedQueue<Runnable>();
        Consumer<Runnable> stuck = waiting::add;
        Recorder recorder =
                Recorder.open(RecorderSettings.in(directory), "echo", "slow", 1, new Settings("", 0), stuck);
        Machine machine = recorder.wrap(new Echo());
        datagrams(machine, 5_000, 1_000); // 5 MB, against a buffer of 2 MiB
        assertThat(recorder.lostInputs()).isGreaterThan(1_000);
        waiting.remove().run(); // the disk works again
        datagrams(machine, 100, 1_000);
        assertThat(waiting).hasSize(1);
        waiting.remove().run();
        Thread closer = Thread.ofVirtual().start(recorder::close);
        while (waiting.isEmpty() && closer.isAlive()) Thread.onSpinWait();
        if (!waiting.isEmpty()) waiting.remove().run();
        closer.join();
        long number = 0;
        long missing = 0;
        for (RecordingEntry entry : read(recorder.folder())) {
            switch (entry) {
                case RecordingEntry.Header header ->
                    assertThat(header.firstInput()).isEqualTo(number);
                case RecordingEntry.Handled handled -> number++;
                case RecordingEntry.Gap(long count) -> {
                    number += count;
                    missing += count;
                }
                case RecordingEntry.End(long inputs) -> assertThat(inputs).isEqualTo(number);
            }
        }
        assertThat(number).isEqualTo(5_100);
        assertThat(missing).isEqualTo(recorder.lostInputs());
    }

    @Test
    void earlierRecordingsAboveTheLimitAreDeletedOldestFirst() throws IOException {
        RecorderSettings small = RecorderSettings.in(directory).withMaxBytes(RecorderSettings.MIN_BYTES);
        List<Path> folders = new ArrayList<>();
        for (int start = 0; start < 4; start++) {
            Recorder recorder = open(small);
            Machine machine = recorder.wrap(new Echo());
            for (int i = 0; i < 6; i++) {
                datagrams(machine, 100, 1_000);
                recorder.flush();
            }
            recorder.close();
            folders.add(recorder.folder());
        }
        assertThat(folders.get(0)).doesNotExist();
        assertThat(folders.get(1)).doesNotExist();
        assertThat(folders.get(2)).exists();
        assertThat(folders.get(3)).exists();
    }

    @Test
    void aTooSmallSizeLimitIsRejected() {
        assertThatThrownBy(() -> RecorderSettings.in(directory).withMaxBytes(1_000))
                .hasMessageContaining("maxBytes must be at least");
    }
}
