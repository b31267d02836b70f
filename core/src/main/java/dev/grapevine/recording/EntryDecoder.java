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
    private final String place;
    private final ValueReader values;
    private final CRC32C crc = new CRC32C();
    private int offset;
    private int tornBytes;
    private ByteBuffer found = ByteBuffer.allocate(0);

    /**
     * @param segment the whole segment, between position and limit
     * @param place its name in error messages, such as the file's name
     * @param keys the keys that commands refer to
     * @throws RecordingException if it does not begin like a segment
     */
    public EntryDecoder(ByteBuffer segment, String place, KeyFinder keys) {
        this.segment = segment.slice();
        this.place = place;
        this.values = new ValueReader(keys);
        // A segment that was torn at its very beginning has only a part of the eight bytes.
        for (int i = 0; i < 8 && i < this.segment.limit(); i++) {
            if (this.segment.get(i) == (byte) (EntryEncoder.MAGIC >>> (56 - 8 * i))) continue;
            throw new RecordingException(
                    i < 7 ? place + " is no recording" : place + " is a recording in another version of the format");
        }
        offset = Math.min(8, this.segment.limit());
    }

    /**
     * The next record; null at the end, which may be torn: see {@link #tornBytes}.
     *
     * @throws RecordingException if a byte was changed; the message names the place
     * @throws MissingKeyException if a command needs a key that was not given
     */
    public @Nullable Entry next() {
        int left = segment.limit() - offset;
        if (left < EntryEncoder.FRAME_BYTES) return torn(left);
        int frame = segment.getInt(offset);
        int length = frame >>> 8;
        if (frame == 0 && isZero(offset)) return torn(left); // the file was extended but not written
        if ((frame & 0xFF) != EntryEncoder.check(length) || length == 0) throw damaged("a length", offset);
        if (left < EntryEncoder.FRAME_BYTES + length) return torn(left);
        int body = offset + EntryEncoder.FRAME_BYTES;
        crc.reset();
        crc.update(segment.slice(body, length));
        if ((int) crc.getValue() != segment.getInt(offset + 4)) throw damaged("a record", offset);
        Entry entry;
        try {
            entry = entry(segment.slice(body, length));
        } catch (MalformedPacketException | IllegalArgumentException | ArithmeticException wrong) {
            throw new RecordingException(
                    place + ": the record at byte " + offset + " holds what was never written: " + wrong.getMessage(),
                    wrong);
        } catch (RecordingException wrong) {
            throw new RecordingException(place + ", byte " + offset + ": " + wrong.getMessage(), wrong);
        }
        offset = body + length;
        return entry;
    }

    /**
     * The membership events that the machine published for the last input from {@link #next}, in order.
     *
     * @throws RecordingException if another version of the program recorded them
     */
    public List<MembershipEvent> membershipEvents() {
        ByteBuffer from = found.duplicate();
        List<MembershipEvent> events = new ArrayList<>();
        while (from.hasRemaining()) events.add(values.read(from, MembershipEvent.class));
        return events;
    }

    /** Offset of the next record from the start of the segment, bytes. */
    public int offset() {
        return offset;
    }

    /** Bytes of an incomplete record at the end; {@code 0} until the end is reached. */
    public int tornBytes() {
        return tornBytes;
    }

    /**
     * Reads the settings in a header.
     *
     * @throws RecordingException if they do not fit this type in this version of the program
     * @throws MissingKeyException if they need a key that was not given
     */
    public static <T extends Record> T settings(Entry.Header header, Class<T> type, KeyFinder keys) {
        return new ValueReader(keys).read(ByteBuffer.wrap(header.settings()), type);
    }

    /** Reads a record without keys that {@link EntryEncoder#settings} wrote; throws as above. */
    public static <T extends Record> T settings(byte[] written, Class<T> type) {
        return new ValueReader(KeyFinder.NONE).read(ByteBuffer.wrap(written), type);
    }

    private @Nullable Entry torn(int left) {
        tornBytes = left;
        return null;
    }

    private boolean isZero(int from) {
        for (int i = from; i < segment.limit(); i++) if (segment.get(i) != 0) return false;
        return true;
    }

    private RecordingException damaged(String what, int at) {
        return new RecordingException(place + " is damaged: " + what + " at byte " + at + " is not what was written");
    }

    private Entry entry(ByteBuffer from) {
        int kind = Wire.u8(from);
        Entry entry = switch (kind) {
            case EntryEncoder.HEADER -> Entry.Header.EXAMPLE.visitFields(Fields.reader(from));
            case EntryEncoder.GAP -> new Entry.Gap(Wire.varint(from));
            case EntryEncoder.END -> new Entry.End(Wire.varint(from));
            default -> {
                long nowNanos = Wire.varint(from);
                Input input = input(kind, from);
                InputResult outcome = outcome(from);
                found = from.slice(); // decoded only on demand
                from.position(from.limit());
                yield new Entry.Handled(nowNanos, input, outcome);
            }
        };
        if (from.hasRemaining()) throw new RecordingException("a record is longer than what it holds");
        return entry;
    }

    private Input input(int kind, ByteBuffer from) {
        return switch (kind) {
            case EntryEncoder.DATAGRAM -> new Input.Datagram(Wire.address(from), bytes(from));
            case EntryEncoder.STREAM_BYTES -> new Input.StreamBytes(signed(from), bytes(from));
            case EntryEncoder.COMMANDED ->
                new Input.CommandReceived(Wire.varint(from), values.read(from, Command.class));
            case EntryEncoder.WALL_CLOCK -> new Input.WallClock(signed(from));
            case EntryEncoder.TICK -> new Input.Tick();
            case EntryEncoder.OTHER_INPUT -> values.read(from, Input.class);
            default -> throw new RecordingException("no kind of record is called " + kind);
        };
    }

    private static InputResult outcome(ByteBuffer from) {
        long count = Wire.varint(from, Integer.MAX_VALUE);
        String thrown = count == 1 ? Wire.string(from, ValueWriter.MAX_NAME) : null;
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
