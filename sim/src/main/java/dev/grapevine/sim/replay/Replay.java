package dev.grapevine.sim.replay;

import dev.grapevine.core.Address;
import dev.grapevine.core.Command;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Input;
import dev.grapevine.core.Machine;
import dev.grapevine.recording.EffectHash;
import dev.grapevine.recording.InputResult;
import dev.grapevine.recording.RecordingEntry;
import dev.grapevine.recording.Unrecordable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Feeds recorded inputs to a machine with their original order and timestamps, and compares each effect's hash and the
 * next deadline with the recording. Stops at the first divergence. Not thread-safe.
 */
public final class Replay {
    /** The state of a replay. */
    public enum State {
        /** There may be more inputs. */
        RUNNING,
        /** Every recorded input was replayed, and every effect was the same. */
        SAME,
        /** The machine diverged: see {@link #divergence}. */
        DIFFERENT,
        /** A gap, a command that could not be recorded, or a violated invariant: see {@link #incompleteReason}. */
        INCOMPLETE
    }

    private final Recording recording;
    private final Machine machine;
    private final Effects effects = new Effects();
    private final EffectHash hash = new EffectHash();
    private State state = State.RUNNING;
    private @Nullable Divergence divergence;
    private @Nullable String incompleteReason;
    private RecordingEntry.@Nullable Handled next;
    private RecordingEntry.@Nullable Handled last;
    private @Nullable Throwable thrown;
    private long inputs;

    /**
     * @param machine created from the recording's seed and settings
     * @throws IOException if the recording cannot be read
     */
    public Replay(Recording recording, Machine machine) throws IOException {
        this.recording = recording;
        this.machine = machine;
        if (!recording.canBeReplayed())
            stop("the beginning was overwritten: inputs 0 to "
                    + (recording.header().firstInput() - 1) + " are gone");
        else advance();
    }

    /** Returns the machine. Callers may inspect it but must not call {@code handle}. */
    public Machine machine() {
        return machine;
    }

    /** Returns the state of this replay. */
    public State state() {
        return state;
    }

    /** Returns the first divergence, or null. */
    public @Nullable Divergence divergence() {
        return divergence;
    }

    /** Returns why the replay cannot go on; null if it can. */
    public @Nullable String incompleteReason() {
        return incompleteReason;
    }

    /** Returns how many inputs were replayed. */
    public long inputs() {
        return inputs;
    }

    /** Returns the machine's time at the last input. */
    public long nowNanos() {
        return last == null ? 0 : last.nowNanos();
    }

    /** Returns the machine's time at the next input; {@link Long#MAX_VALUE} if there is none. */
    public long nextNanos() {
        return next == null || state != State.RUNNING ? Long.MAX_VALUE : next.nowNanos();
    }

    /**
     * Replays the next input. {@link #effects} then holds the machine's effects, until the next call.
     *
     * @return the input; null if the replay has ended
     */
    public @Nullable Input step() throws IOException {
        effects.clear();
        thrown = null;
        RecordingEntry.Handled current = next;
        if (current == null || state != State.RUNNING) return null;
        if (current.input() instanceof Input.CommandReceived(long id, Command command)
                && command instanceof Unrecordable(String type, String reason)) {
            stop("input " + inputs + " was a command that cannot be serialized, " + type + ": " + reason);
            return null;
        }
        last = current;
        try {
            machine.handle(current.input(), current.nowNanos(), effects);
        } catch (RuntimeException | AssertionError exception) {
            thrown = exception;
        }
        rewind(current.input());
        if (thrown instanceof AssertionError) effects.clear(); // as the driver did
        compare(current);
        if (state == State.RUNNING && thrown instanceof AssertionError violation)
            stop("input " + inputs + " violates an invariant, as it did when it was recorded: "
                    + violation.getMessage());
        inputs++;
        if (state == State.RUNNING) advance();
        return current.input();
    }

    /** Replays all inputs up to and including the given machine time. Returns false once the replay has ended. */
    public boolean runUntil(long nowNanos) throws IOException {
        while (nextNanos() <= nowNanos) step();
        return state == State.RUNNING;
    }

    /** Returns the machine's effects at the last {@link #step}. Buffers are valid until the next one. */
    public List<Effect> effects() {
        return effects.list();
    }

    /** Returns what the machine threw at the last {@link #step}, or null. */
    public @Nullable Throwable thrown() {
        return thrown;
    }

    private void advance() throws IOException {
        next = recording.next();
        if (next == null) state = State.SAME;
        else if (recording.missingInputs() > 0)
            stop("the recording has a gap: " + recording.missingInputs() + " inputs from number " + inputs
                    + " on are missing");
    }

    private void stop(String reason) {
        state = State.INCOMPLETE;
        incompleteReason = reason;
    }

    // Rewinds the buffer that the machine consumed, so that callers can read it.
    private static void rewind(Input input) {
        switch (input) {
            case Input.Datagram(Address from, ByteBuffer packet) -> packet.rewind();
            case Input.StreamBytes(long stream, ByteBuffer bytes) -> bytes.rewind();
            default -> {}
        }
    }

    private void compare(RecordingEntry.Handled current) {
        InputResult recorded = current.result();
        String detail = findMismatch(recorded);
        if (detail == null && recorded.nextDeadlineNanos() != machine.nextDeadlineNanos())
            detail = "the next deadline is " + seconds(machine.nextDeadlineNanos()) + ", recorded: "
                    + seconds(recorded.nextDeadlineNanos());
        if (detail == null) return;
        state = State.DIFFERENT;
        divergence =
                new Divergence(inputs, current.nowNanos(), recording.location(), describe(current.input()), detail);
    }

    private @Nullable String findMismatch(InputResult recorded) {
        String thrownType = thrown == null ? null : thrown.getClass().getName();
        if (!Objects.equals(thrownType, recorded.thrown())) {
            return (thrownType == null ? "it threw nothing" : "it threw " + thrown) + ", recorded: "
                    + (recorded.thrown() == null ? "nothing thrown" : recorded.thrown());
        }
        List<Effect> list = effects.list();
        int common = Math.min(list.size(), recorded.effects().length);
        for (int i = 0; i < common; i++)
            if (hash.of(list.get(i)) != recorded.effects()[i])
                return "effect " + (i + 1) + " of " + list.size() + " differs: " + describe(list.get(i));
        if (list.size() != common) return "unexpected effect " + (common + 1) + ": " + describe(list.get(common));
        if (recorded.effects().length != common)
            return "only " + common + " effects, recorded: " + recorded.effects().length;
        return null;
    }

    private static String seconds(long nanos) {
        return nanos == Long.MAX_VALUE ? "never" : String.format(java.util.Locale.ROOT, "%.9f s", nanos / 1e9);
    }

    /** Returns a short description of an input. */
    public static String describe(Input input) {
        return switch (input) {
            case Input.Datagram(var from, var packet) -> packet.remaining() + " bytes from " + from;
            case Input.StreamAccepted(long stream, var from) -> "stream " + stream + " from " + from;
            case Input.StreamConnected(long stream) -> "stream " + stream + " connected";
            case Input.StreamBytes(long stream, var bytes) -> bytes.remaining() + " bytes on stream " + stream;
            case Input.StreamSecured secured ->
                "stream " + secured.stream() + " has TLS with " + secured.peer().alternativeNames();
            case Input.StreamDrained(long stream) -> "stream " + stream + " has drained";
            case Input.StreamEnded(long stream) -> "the end of stream " + stream;
            case Input.StreamClosed(long stream, var reason) -> "stream " + stream + " closed, " + reason;
            case Input.CommandReceived(long id, var command) ->
                "command " + command.getClass().getSimpleName();
            case Input.WallClock(long epochMillis) -> "wall clock " + epochMillis;
            case Input.Resolved(String host, int port, var addresses) -> host + " resolved to " + addresses;
            case Input.Paused(long lostNanos) -> "a pause of " + seconds(lostNanos);
            case Input.Tick() -> "tick";
        };
    }

    /** Returns a short description of an effect. */
    public static String describe(Effect effect) {
        return switch (effect) {
            case Effect.SendDatagram(var to, var packet) -> packet.remaining() + " bytes to " + to;
            case Effect.OpenStream(long stream, var to, long timeoutNanos) -> "open stream " + stream + " to " + to;
            case Effect.WriteStream(long stream, var bytes) -> bytes.remaining() + " bytes to stream " + stream;
            case Effect.EndStream(long stream) -> "end stream " + stream;
            case Effect.CloseStream(long stream) -> "close stream " + stream;
            case Effect.Publish(var event) -> "publish " + event.getClass().getSimpleName();
            case Effect.Complete(long id, var result) -> "complete command " + id;
            case Effect.Reject reject -> "reject command " + reject.id() + ": " + reject.message();
            case Effect.Resolve(String host, int port) -> "resolve " + host;
        };
    }
}
