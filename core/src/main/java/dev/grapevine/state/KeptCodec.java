package dev.grapevine.state;

import dev.grapevine.state.Snapshot.Saved;
import dev.grapevine.transfer.ContentId;
import dev.grapevine.wire.Fields;
import dev.grapevine.wire.MalformedPacketException;
import dev.grapevine.wire.MalformedPacketException.Reason;
import dev.grapevine.wire.Wire;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.function.Consumer;

/**
 * Encodes replicated state for the disk. The first byte of a key gives its kind:
 *
 * <ul>
 *   <li>{@code e}: a shared entry; then its space and its name as texts. The value is the known entry, as on the wire.
 *       If bytes of a large value are missing, the entry visible until then follows, with the bytes of its own large
 *       values. Most entries are one small write, and have a shorter form that is fast to read: a zero, the 8 bytes of
 *       the origin, its version, the stamp, and the bytes of the value.
 *   <li>{@code f}: a fact of this node; then its name in UTF-8. The value is the fact's.
 *   <li>{@code c}: the bytes of a large value of shared entries; then its id.
 *   <li>{@code p}: progress in an origin's updates of shared entries; then the 8 bytes of the origin. The value has two
 *       versions: all updates up to the first are known, and removals up to the second are forgotten.
 * </ul>
 */
final class KeptCodec {
    static final byte ENTRY = 'e';
    static final byte FACT = 'f';
    static final byte CONTENT = 'c';
    static final byte PROGRESS = 'p';

    private KeptCodec() {}

    static byte[] key(StateKey key) {
        if (key.isShared()) return bytes(ENTRY, out -> key.pass(out, ""));
        byte[] name = key.name().getBytes(StandardCharsets.UTF_8);
        return bytes(FACT, out -> out.raw(name, name.length));
    }

    static byte[] key(ContentId id) {
        return bytes(CONTENT, id::pass);
    }

    static byte[] key(Origin origin) {
        return bytes(PROGRESS, out -> out.i64(origin.runId()));
    }

    private static byte[] bytes(byte kind, Consumer<Fields> rest) {
        Fields out = Fields.growingWriter();
        out.u8(kind);
        rest.accept(out);
        return out.toByteArray();
    }

    private static Fields after(byte[] key) {
        return Fields.reader(ByteBuffer.wrap(key).position(1));
    }

    static String fact(byte[] key) {
        return new String(key, 1, key.length - 1, StandardCharsets.UTF_8);
    }

    static ContentId content(byte[] key) {
        return ContentId.NONE.pass(after(key));
    }

    static Origin origin(byte[] key) {
        return Origin.writer(after(key).i64(0));
    }

    static byte[] progress(OriginLog log) {
        Fields out = Fields.growingWriter();
        for (long each : new long[] {log.complete, log.collected}) out.varint(each, 0, Origin.MAX_VERSION);
        return out.toByteArray();
    }

    static long[] progress(byte[] value) {
        Fields in = Fields.reader(ByteBuffer.wrap(value));
        return new long[] {in.varint(0L, 0, Origin.MAX_VERSION), in.varint(0L, 0, Origin.MAX_VERSION)};
    }

    static byte[] value(Saved item) {
        Sibling only = item.known().only();
        if (only != null && only.value().isSmall()) return written(only);
        Fields out = Fields.growingWriter();
        item.known().pass(out, item.key());
        if (item.known().isWhole() || item.shown().equals(Entry.ABSENT)) return out.toByteArray();
        Fields until = Fields.growingWriter(); // origins are numbered anew
        item.shown().pass(until, item.key());
        for (Sibling each : item.shown().siblings())
            if (each.value().id() != null) until.bytes(each.value().bytes(), Value.MAX_BYTES);
        out.raw(until.toByteArray(), until.position());
        return out.toByteArray();
    }

    /**
     * Reads a shared entry without the bytes of its large values, which are under {@link #CONTENT}.
     *
     * @param before any entry, with which the result shares equal objects
     * @return the entry, and what is visible until these bytes are here; {@link Entry#ABSENT} for nothing
     * @throws MalformedPacketException if this class did not write these bytes
     */
    static Saved entry(byte[] key, byte[] value, Saved before) {
        StateKey name = name(key, before.key().namespace());
        if (value.length > 0 && value[0] == 0) {
            Entry only = Entry.of(written(value, before.known().context()));
            return new Saved(name, only, only);
        }
        ByteBuffer from = ByteBuffer.wrap(value);
        Entry known = before.known().pass(Fields.reader(from), name);
        Entry shown = known.isWhole() ? known : Entry.ABSENT;
        if (from.hasRemaining() && !known.isWhole())
            shown = Entry.ABSENT
                    .pass(Fields.reader(from), name)
                    .filled(id -> Value.stored(id, Wire.bytes(from, Value.MAX_BYTES)));
        if (from.hasRemaining() || !shown.isWhole())
            throw new MalformedPacketException(Reason.BAD_VALUE, from.position());
        return new Saved(name, known, shown);
    }

    private static byte[] written(Sibling only) {
        byte[] value = only.value().bytes();
        int size = 1 + Long.BYTES + Wire.varintSize(only.version()) + Wire.varintSize(only.timestamp()) + value.length;
        ByteBuffer out =
                ByteBuffer.allocate(size).put((byte) 0).putLong(only.origin().runId());
        Wire.putVarint(out, only.version());
        Wire.putVarint(out, only.timestamp());
        return out.put(value).array();
    }

    // The next four methods read most of what there is while the JVM is cold. Without a buffer, that is twice as fast.

    private static StateKey name(byte[] key, String spaceBefore) {
        try {
            int spaceAt = end(key, 1);
            int nameLength = spaceAt + (int) number(key, 1, spaceAt);
            int nameAt = end(key, nameLength);
            if (nameAt + number(key, nameLength, nameAt) == key.length) {
                String space = new String(key, spaceAt, nameLength - spaceAt, StandardCharsets.UTF_8);
                String name = new String(key, nameAt, key.length - nameAt, StandardCharsets.UTF_8);
                return StateKey.shared(space.equals(spaceBefore) ? spaceBefore : space, name); // share equal texts
            }
        } catch (IndexOutOfBoundsException | IllegalArgumentException e) {
            // the same
        }
        throw new MalformedPacketException(Reason.BAD_VALUE, 0);
    }

    private static Sibling written(byte[] value, VersionVector before) {
        int versionAt = 1 + Long.BYTES;
        int stampAt = end(value, versionAt);
        int bytesAt = end(value, stampAt);
        long version = number(value, versionAt, stampAt);
        if (version <= 0 || version > Origin.MAX_VERSION || value.length - bytesAt > Value.INLINE_BYTES)
            throw new MalformedPacketException(Reason.BAD_VALUE, versionAt);
        long life = 0;
        for (int i = 1; i < versionAt; i++) life = life << 8 | value[i] & 0xFF;
        Origin by = before.size() > 0 && before.origin(0).runId() == life ? before.origin(0) : Origin.writer(life);
        byte[] bytes = Arrays.copyOfRange(value, bytesAt, value.length);
        return new Sibling(by, version, number(value, stampAt, bytesAt), Value.of(bytes));
    }

    /** The end of a varint. */
    private static int end(byte[] bytes, int from) {
        int at = from;
        while (at < bytes.length && bytes[at] < 0) at++;
        if (at >= bytes.length) throw new MalformedPacketException(Reason.TRUNCATED, from);
        return at + 1;
    }

    private static long number(byte[] bytes, int from, int end) {
        long number = 0;
        for (int at = end - 1; at >= from; at--) number = number << 7 | bytes[at] & 0x7F;
        return number;
    }
}
