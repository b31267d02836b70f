package dev.grapevine.recording;

import dev.grapevine.core.Command;
import dev.grapevine.core.Input;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.wire.Fields;
import dev.grapevine.wire.MalformedPacketException;
import dev.grapevine.wire.Wire;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** Reads one segment of a recording, record by record. It checks every length before it allocates memory. */
public final class EntryDecoder {

    private final ByteBuffer segment;
    private final String location;
    private final ValueReader values;
    private final CRC32C crc = new CRC32C();
    private int offset;
    private int tornBytes;
    private ByteBuffer eventBytes = ByteBuffer.allocate(0);

    /**
     * Creates a decoder.
     *
     * @param segment the whole segment, between position and limit
     * @param location its name in error messages, such as the file name
     * @param keys the keys that commands refer to
     * @throws RecordingException if it does not start with the magic bytes
     */
    public EntryDecoder(ByteBuffer segment, String location, KeyFinder keys) {
        this.segment = segment.slice();
        this.location = location;
        this.values = new ValueReader(keys);
        // A segment that was torn at its very beginning has only a part of the eight bytes.
        for (int i = 0; i < 8 && i < this.segment.limit(); i++) {
            if (this.segment.get(i) == (byte) (EntryEncoder.MAGIC >>> (56 - 8 * i))) continue;
            throw new RecordingException(
                    i < 7
                            ? location + " is not a recording"
                            : location + " has an unsupported recording format version");
        }
        offset = Math.min(8, this.segment.limit());
    }

    /**
     * Returns the next record; null at the end, which may be a torn write: see {@link #tornBytes}.
     *
     * @throws RecordingException if the segment is corrupt; the message gives the offset
     * @throws MissingKeyException if a command needs a key that was not given
     */
    public @Nullable RecordingEntry next() {
        int remaining = segment.limit() - offset;
        if (remaining < EntryEncoder.FRAME_BYTES) return torn(remaining);
        int frame = segment.getInt(offset);
        int length = frame >>> 8;
        if (frame == 0 && isZero(offset)) return torn(remaining); // the file was extended but not written
        if ((frame & 0xFF) != EntryEncoder.lengthCheckByte(length) || length == 0) throw corrupt("length", offset);
        if (remaining < EntryEncoder.FRAME_BYTES + length) return torn(remaining);
        int body = offset + EntryEncoder.FRAME_BYTES;
        crc.reset();
        crc.update(segment.slice(body, length));
        if ((int) crc.getValue() != segment.getInt(offset + 4)) throw corrupt("record", offset);
        RecordingEntry entry;
        try {
            entry = entry(segment.slice(body, length));
        } catch (MalformedPacketException | IllegalArgumentException | ArithmeticException e) {
            throw new RecordingException(
                    location + ": the record at byte " + offset + " is invalid: " + e.getMessage(), e);
        } catch (RecordingException e) {
            throw new RecordingException(location + ", byte " + offset + ": " + e.getMessage(), e);
        }
        offset = body + length;
        return entry;
    }

    /**
     * Returns the membership events that the machine published for the last input from {@link #next}, in order.
     *
     * @throws RecordingException if another version of the program recorded them
     */
    public List<MembershipEvent> membershipEvents() {
        ByteBuffer from = eventBytes.duplicate();
        List<MembershipEvent> events = new ArrayList<>();
        while (from.hasRemaining()) events.add(values.read(from, MembershipEvent.class));
        return events;
    }

    /** Returns the offset of the next record from the start of the segment, bytes. */
    public int offset() {
        return offset;
    }

    /** Returns the bytes of an incomplete record at the end; {@code 0} until the end is reached. */
    public int tornBytes() {
        return tornBytes;
    }

    /**
     * Reads the settings in a header.
     *
     * @throws RecordingException if they do not fit this type in this version of the program
     * @throws MissingKeyException if they need a key that was not given
     */
    public static <T extends Record> T settings(RecordingEntry.Header header, Class<T> type, KeyFinder keys) {
        return new ValueReader(keys).read(ByteBuffer.wrap(header.settings()), type);
    }

    private @Nullable RecordingEntry torn(int remaining) {
        tornBytes = remaining;
        return null;
    }

    private boolean isZero(int from) {
        for (int i = from; i < segment.limit(); i++) if (segment.get(i) != 0) return false;
        return true;
    }

    private RecordingException corrupt(String part, int at) {
        return new RecordingException(location + " is corrupt: checksum mismatch in the " + part + " at byte " + at);
    }

    private RecordingEntry entry(ByteBuffer from) {
        int kind = Wire.u8(from);
        RecordingEntry entry = switch (kind) {
            case EntryEncoder.HEADER -> RecordingEntry.Header.PROTOTYPE.visitFields(Fields.reader(from));
            case EntryEncoder.GAP -> new RecordingEntry.Gap(Wire.varint(from));
            case EntryEncoder.END -> new RecordingEntry.End(Wire.varint(from));
            default -> {
                long nowNanos = Wire.varint(from);
                Input input = input(kind, from);
                InputResult result = result(from);
                eventBytes = from.slice(); // decoded only on demand
                from.position(from.limit());
                yield new RecordingEntry.Handled(nowNanos, input, result);
            }
        };
        if (from.hasRemaining()) throw new RecordingException("trailing bytes in record");
        return entry;
    }

    private Input input(int kind, ByteBuffer from) {
        return switch (kind) {
            case EntryEncoder.DATAGRAM -> new Input.Datagram(Wire.address(from), bytes(from));
            case EntryEncoder.STREAM_BYTES -> new Input.StreamBytes(signed(from), bytes(from));
            case EntryEncoder.COMMAND -> new Input.CommandReceived(Wire.varint(from), values.read(from, Command.class));
            case EntryEncoder.WALL_CLOCK -> new Input.WallClock(signed(from));
            case EntryEncoder.TICK -> new Input.Tick();
            case EntryEncoder.OTHER_INPUT -> values.read(from, Input.class);
            default -> throw new RecordingException("unknown record type: " + kind);
        };
    }

    private static InputResult result(ByteBuffer from) {
        long count = Wire.varint(from, Integer.MAX_VALUE);
        String thrown = count % 2 == 1 ? Wire.string(from, ValueWriter.MAX_NAME) : null;
        Wire.require(from, count / 2 * 8);
        long[] effects = new long[(int) (count / 2)];
        for (int i = 0; i < effects.length; i++) effects[i] = from.getLong();
        return new InputResult(effects, signed(from), thrown);
    }

    private static long signed(ByteBuffer from) {
        return Fields.reader(from).signed(0);
    }

    private ByteBuffer bytes(ByteBuffer from) {
        int length = (int) Wire.varint(from, from.remaining());
        Wire.require(from, length);
        ByteBuffer bytes = from.slice(from.position(), length);
        from.position(from.position() + length);
        return bytes;
    }
}
