package dev.grapevine.sim.replay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.core.Command;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Input;
import dev.grapevine.core.Machine;
import dev.grapevine.internal.Invariant;
import dev.grapevine.recording.EntryEncoder;
import dev.grapevine.recording.KeyFinder;
import dev.grapevine.recording.RecordingEntry;
import dev.grapevine.recording.RecordingException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests each way a replay can fail, using hand-built recordings of a summing machine. */
class ReplayTest {
    record Settings(int first) {}

    record Add(long number) implements Command {}

    record Run(Runnable action) implements Command {}

    /** Returns the running sum and throws on negative numbers. A {@code step} other than 1 simulates a bug. */
    private static final class Sum implements Machine {
        private final long step;
        private long sum;

        Sum(long step) {
            this.step = step;
        }

        @Override
        public void handle(Input input, long nowNanos, Effects effects) {
            if (!(input instanceof Input.CommandReceived(long id, Command command))) return;
            if (!(command instanceof Add(long number))) throw new IllegalStateException("a " + command);
            if (number < 0 || number == 13) effects.add(new Effect.Complete(id, number * step));
            if (number < 0) throw new IllegalArgumentException("negative");
            Invariant.check(number != 13, "no number is unlucky");
            sum += number * step;
            effects.add(new Effect.Complete(id, sum));
        }

        @Override
        public long nextDeadlineNanos() {
            return sum;
        }
    }

    @TempDir
    Path folder;

    private final EntryEncoder encoder = new EntryEncoder();
    private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    private final Sum recorded = new Sum(1);
    private long inputs;

    private void header(int segment, long firstInput) {
        bytes.writeBytes(ByteBuffer.allocate(8).putLong(EntryEncoder.MAGIC).array());
        byte[] settings = EntryEncoder.settings(new Settings(1));
        put(encoder.header(new RecordingEntry.Header("sum", "it", 77, segment, firstInput, 5, 6, settings)));
    }

    private void put(ByteBuffer record) {
        bytes.write(record.array(), record.arrayOffset() + record.position(), record.remaining());
    }

    private void record(Command command) {
        Input input = new Input.CommandReceived(inputs, command);
        long now = 10 * inputs++;
        Effects effects = new Effects();
        Throwable thrown = null;
        encoder.input(input, now);
        try {
            recorded.handle(input, now, effects);
        } catch (RuntimeException | AssertionError exception) {
            thrown = exception;
        }
        put(encoder.result(effects, recorded.nextDeadlineNanos(), thrown));
    }

    private void writeSegment(int segment) throws IOException {
        Files.write(folder.resolve("00000" + segment + ".gvr"), bytes.toByteArray());
        bytes.reset();
    }

    private Replay replay(long step) throws IOException {
        Replay replay = new Replay(Recording.open(folder, KeyFinder.NONE), new Sum(step));
        replay.runUntil(Long.MAX_VALUE - 1);
        return replay;
    }

    @Test
    void exceptionsAndSeveralFilesAreReplayedToo() throws IOException {
        header(0, 0);
        record(new Add(5));
        record(new Add(-1));
        writeSegment(0);
        header(1, 2);
        record(new Add(7));
        put(encoder.end(3));
        writeSegment(1);
        Replay replay = replay(1);
        assertThat(replay.state()).isEqualTo(Replay.State.SAME);
        assertThat(replay.inputs()).isEqualTo(3);
        assertThat(replay.nowNanos()).isEqualTo(20);
    }

    /** The driver performs them, so a replay that says that every effect matches must have compared them. */
    @Test
    void theEffectsOfAnInputThatThrewAreComparedToo() throws IOException {
        header(0, 0);
        record(new Add(-1));
        writeSegment(0);
        assertThat(replay(1).state()).isEqualTo(Replay.State.SAME);
        Replay changed = replay(2);
        assertThat(changed.state()).isEqualTo(Replay.State.DIFFERENT);
        assertThat(changed.divergence().detail()).isEqualTo("effect 1 of 1 differs: complete command 0");
    }

    @Test
    void aViolatedInvariantIsReproduced() throws IOException {
        header(0, 0);
        record(new Add(5));
        record(new Add(13));
        put(encoder.end(2));
        writeSegment(0);
        assertThat(replay(1).incompleteReason())
                .isEqualTo("input 1 violates an invariant, as it did when it was recorded: no number is unlucky");
    }

    @Test
    void replayStopsAtTheFirstDivergence() throws IOException {
        header(0, 0);
        record(new Add(0));
        record(new Add(5));
        record(new Add(5));
        writeSegment(0);
        Replay replay = replay(2);
        assertThat(replay.state()).isEqualTo(Replay.State.DIFFERENT);
        assertThat(replay.inputs()).isEqualTo(2);
        Divergence divergence = replay.divergence();
        assertThat(divergence.input()).isEqualTo(1);
        assertThat(divergence.atNanos()).isEqualTo(10);
        assertThat(divergence.inputDescription()).isEqualTo("command Add");
        assertThat(divergence.detail()).isEqualTo("effect 1 of 1 differs: complete command 1");
    }

    @Test
    void aDifferentDeadlineIsADivergence() throws IOException {
        header(0, 0);
        encoder.input(new Input.Tick(), 0);
        put(encoder.result(new Effects(), 9, null));
        writeSegment(0);
        assertThat(replay(1).divergence().detail())
                .isEqualTo("the next deadline is 0.000000000 s, recorded: 0.000000009 s");
    }

    @Test
    void theReplayEndsAtAGapAndShowsItsSize() throws IOException {
        header(0, 0);
        record(new Add(1));
        put(encoder.gap(40));
        record(new Add(1));
        writeSegment(0);
        Replay replay = replay(1);
        assertThat(replay.state()).isEqualTo(Replay.State.INCOMPLETE);
        assertThat(replay.inputs()).isEqualTo(1);
        assertThat(replay.incompleteReason()).contains("40 inputs from number 1 on are missing");
    }

    @Test
    void aCommandThatCouldNotBeRecordedEndsTheReplay() throws IOException {
        header(0, 0);
        record(new Add(1));
        record(new Run(() -> {}));
        writeSegment(0);
        Replay replay = replay(1);
        assertThat(replay.state()).isEqualTo(Replay.State.INCOMPLETE);
        assertThat(replay.inputs()).isEqualTo(1);
        assertThat(replay.incompleteReason()).contains("input 1 was a command").contains(Run.class.getName());
    }

    @Test
    void inconsistentSegmentsAreRejected() throws IOException {
        header(0, 0);
        record(new Add(1));
        writeSegment(0);
        header(2, 5);
        writeSegment(2);
        assertThatThrownBy(() -> replay(1))
                .isInstanceOf(RecordingException.class)
                .hasMessageContaining("begins with input 5, expected 1: a segment is missing");
        Files.delete(folder.resolve("000002.gvr"));
        Files.write(folder.resolve("000001.gvr"), new byte[] {'G', 'R', 'A'}); // truncated in its header
        assertThat(replay(1).state()).isEqualTo(Replay.State.SAME);
        header(0, 0);
        put(encoder.end(3));
        writeSegment(0);
        assertThatThrownBy(() -> replay(1)).hasMessageContaining("3 inputs were recorded, but only 0 were read");
    }

    @Test
    void unknownMachineTypeIsRejected() throws IOException {
        header(0, 0);
        writeSegment(0);
        RecordingEntry.Header header = Recording.open(folder, KeyFinder.NONE).header();
        assertThatThrownBy(() -> NodeReplay.machine(header, KeyFinder.NONE))
                .isInstanceOf(RecordingException.class)
                .hasMessageContaining("unsupported machine type in recording: sum");
    }
}
