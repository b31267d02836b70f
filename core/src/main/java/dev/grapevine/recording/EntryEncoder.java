package dev.grapevine.recording;

import dev.grapevine.core.Address;
import dev.grapevine.core.Command;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Event;
import dev.grapevine.core.Input;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.wire.Fields;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Writes the records of a recording ({@code docs/reference/recording-format.md}). Datagrams, streams and ticks allocate only the returned
 * view. Not thread-safe.
 *
 * <pre>
 * 0..2: length of the body   3: these three XOR 0xA5   4..7: CRC-32C of the body   8: kind   9..: fields of that kind
 * </pre>
 */
public final class EntryEncoder {
    /** The first eight bytes of every segment: a name and the version of the format. */
    public static final long MAGIC = 0x4752_4156_5245_4302L; // "GRAVREC", 2

    /** Maximum size in bytes of one record's body: 16 MiB less one. */
    public static final int MAX_BYTES = (1 << 24) - 1;

    static final int FRAME_BYTES = 8;
    static final int HEADER = 0;
    static final int DATAGRAM = 1;
    static final int STREAM_BYTES = 2;
    static final int COMMAND = 3;
    static final int WALL_CLOCK = 4;
    static final int TICK = 5;
    static final int OTHER_INPUT = 6;
    static final int GAP = 7;
    static final int END = 8;

    private static final int MAX_EVENT_BYTES = MAX_BYTES - (1 << 19);
    private static final int MAX_COMMAND_BYTES = MAX_BYTES - (1 << 20); // leaves room for the result

    private final Fields out = Fields.growingWriter();
    private final CRC32C crc = new CRC32C();
    private final ValueWriter values = new ValueWriter();
    private final EffectHash hash = new EffectHash();

    /**
     * Encodes a machine's settings: a record of numbers, strings, lists and other such records. Keys become
     * fingerprints.
     *
     * @throws IllegalArgumentException if a value cannot be encoded
     */
    public static byte[] settings(Record settings) {
        Fields out = Fields.growingWriter();
        try {
            new ValueWriter().write(settings, out);
        } catch (UnsupportedValueException e) {
            throw new IllegalArgumentException("settings cannot be recorded: " + e.getMessage(), e);
        }
        return out.toByteArray();
    }

    /** Returns the record that follows {@link #MAGIC} in every segment. Like all results it is valid until the next call. */
    public ByteBuffer header(RecordingEntry.Header header) {
        begin(HEADER);
        header.visitFields(out);
        return framed();
    }

    /** Begins the record of an input, before the machine handles it. Does not move the input's buffers. */
    public void input(Input input, long nowNanos) {
        switch (input) {
            case Input.Datagram(Address from, ByteBuffer packet) -> {
                begin(DATAGRAM, nowNanos);
                out.address(from);
                content(packet);
            }
            case Input.StreamBytes(long stream, ByteBuffer bytes) -> {
                begin(STREAM_BYTES, nowNanos);
                out.signed(stream);
                content(bytes);
            }
            case Input.CommandReceived(long id, Command command) -> command(id, command, nowNanos);
            case Input.WallClock(long epochMillis) -> {
                begin(WALL_CLOCK, nowNanos);
                out.signed(epochMillis);
            }
            case Input.Tick() -> begin(TICK, nowNanos);
            default -> {
                begin(OTHER_INPUT, nowNanos);
                values.write(input, out);
            }
        }
    }

    private void content(ByteBuffer bytes) {
        out.varint(bytes.remaining(), 0, MAX_BYTES);
        out.copyRemaining(bytes);
    }

    private void command(long id, Command command, long nowNanos) {
        begin(COMMAND, nowNanos);
        out.varint(id);
        String reason;
        try {
            values.write(command, out);
            if (out.position() <= MAX_COMMAND_BYTES) return;
            reason = out.position() + " bytes exceed the maximum record size";
        } catch (UnsupportedValueException e) {
            reason = String.valueOf(e.getMessage());
        }
        begin(COMMAND, nowNanos);
        out.varint(id);
        values.write(new Unrecordable(command.getClass().getName(), reason), out);
    }

    /**
     * Completes the record that {@link #input} began.
     *
     * @param effects the machine's effects, before the driver performs them
     * @param nextDeadlineNanos the machine's next deadline
     * @param thrown the exception that the machine threw; null if there was none
     */
    public ByteBuffer result(Effects effects, long nextDeadlineNanos, @Nullable Throwable thrown) {
        // The driver performs the effects in spite of an exception, but not after a violated invariant.
        List<Effect> performed = thrown instanceof AssertionError ? List.of() : effects.list();
        out.varint(performed.size() * 2L + (thrown == null ? 0 : 1));
        if (thrown != null) out.string(thrown.getClass().getName(), 0, ValueWriter.MAX_NAME);
        for (int i = 0; i < performed.size(); i++) out.i64(hash.of(performed.get(i)));
        out.signed(nextDeadlineNanos);
        for (Effect effect : performed) writeMembershipEvent(effect);
        return framed();
    }

    /**
     * Stores membership events in full. They explain what happened even if the recording cannot be replayed because its
     * beginning was overwritten.
     */
    private void writeMembershipEvent(Effect effect) {
        if (!(effect instanceof Effect.Publish(Event event)) || !(event instanceof MembershipEvent)) return;
        int before = out.position();
        if (before > MAX_EVENT_BYTES)
            return; // reached with about 100,000 events at once; the rest are stored only as hashes
        try {
            values.write(event, out);
        } catch (UnsupportedValueException e) {
            out.truncate(before, 0);
        }
    }

    /** Returns a record for missing inputs. */
    public ByteBuffer gap(long count) {
        begin(GAP);
        out.varint(count);
        return framed();
    }

    /** Returns a record for the normal end of a recording. */
    public ByteBuffer end(long inputs) {
        begin(END);
        out.varint(inputs);
        return framed();
    }

    private void begin(int kind, long nowNanos) {
        begin(kind);
        out.varint(nowNanos);
    }

    private void begin(int kind) {
        out.clear();
        out.i64(0); // the frame, filled in later
        out.u8(kind);
    }

    private ByteBuffer framed() {
        int length = out.position() - FRAME_BYTES;
        if (length > MAX_BYTES) throw new IllegalStateException("record is too large: " + length + " bytes");
        ByteBuffer record = out.asByteBuffer();
        crc.reset();
        crc.update(record.array(), FRAME_BYTES, length);
        record.putInt(0, length << 8 | lengthCheckByte(length)).putInt(4, (int) crc.getValue());
        return record;
    }

    /** Returns a check byte for a length, so that a corrupt length is not mistaken for the end of the file. */
    static int lengthCheckByte(int length) {
        return (length ^ length >>> 8 ^ length >>> 16 ^ 0xA5) & 0xFF;
    }
}
