package dev.grapevine.state;

import dev.grapevine.wire.Fields;
import dev.grapevine.wire.MalformedPacketException;
import dev.grapevine.wire.MalformedPacketException.Reason;
import dev.grapevine.wire.Wire;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.function.Consumer;

/**
 * Encodes replicated state for storage. The first byte of a key is its type:
 * <ul>
 * <li>{@code e}: a shared entry, followed by namespace and name as strings. The value is the entry in wire format. The
 *     common case of one write has a compact form: a zero, the 8-byte origin, version, timestamp and value.
 * <li>{@code f}: a key of this node's node state, followed by its name in UTF-8. The value is stored as is.
 * <li>{@code t}: the same for a value with a deadline, whose 8 bytes precede it. A name has one of the two records.
 * <li>{@code p}: the progress of a shared origin, followed by the 8-byte origin. The value has two numbers: updates
 *     are complete up to the first, and tombstones were collected up to the second. An origin that an entry
 *     lists has this record until it is forgotten.
 * <li>{@code h}: the {@link Horizon} in wire format, followed by the list of {@linkplain Checkpoints#inherited inherited} checkpoints if there are any.
 * </ul>
 *
 * <p>A later release may add types, and append fields to the values that do not end with the application's bytes.
 */
final class StorageCodec {
    static final byte ENTRY = 'e';
    static final byte NODE_STATE = 'f';
    static final byte EXPIRING_NODE_STATE = 't';
    static final byte PROGRESS = 'p';
    static final byte HORIZON = 'h';

    private StorageCodec() {}

    static byte[] key(StateKey key) {
        if (key.isShared()) return bytes(ENTRY, out -> key.visitFields(out, ""));
        return nodeStateKey(NODE_STATE, key);
    }

    static byte[] nodeStateKey(byte type, StateKey key) {
        byte[] name = key.name().getBytes(StandardCharsets.UTF_8);
        return bytes(type, out -> out.raw(name, name.length));
    }

    static byte[] expiringValue(Sibling sibling) {
        byte[] value = sibling.value().bytes();
        return ByteBuffer.allocate(Long.BYTES + value.length)
                .putLong(sibling.deadlineMillis())
                .put(value)
                .array();
    }

    /** Decodes a value of node state, which has no dot on disk. */
    static Sibling nodeState(byte type, byte[] value) {
        if (type == NODE_STATE) return new Sibling(Sibling.PROTOTYPE.origin(), 1, 0, Value.of(value));
        long deadline = value.length < Long.BYTES ? 0 : ByteBuffer.wrap(value).getLong();
        if (deadline <= 0 || deadline > Sibling.MAX_DEADLINE_MILLIS)
            throw new MalformedPacketException(Reason.BAD_VALUE, 0);
        Value bytes = Value.of(Arrays.copyOfRange(value, Long.BYTES, value.length));
        return new Sibling(Sibling.PROTOTYPE.origin(), 1, 0, bytes, deadline, false);
    }

    static byte[] key(Origin origin) {
        return bytes(PROGRESS, out -> out.i64(origin.runId()));
    }

    private static byte[] bytes(byte kind, Consumer<Fields> body) {
        Fields out = Fields.growingWriter();
        out.u8(kind);
        body.accept(out);
        return out.toByteArray();
    }

    private static Fields keyReader(byte[] key) {
        return Fields.reader(ByteBuffer.wrap(key).position(1));
    }

    static String nodeStateName(byte[] key) {
        return new String(key, 1, key.length - 1, StandardCharsets.UTF_8);
    }

    static Origin origin(byte[] key) {
        return Origin.writer(keyReader(key).i64(0));
    }

    static byte[] progress(OriginLog log) {
        Fields out = Fields.growingWriter();
        for (long version : new long[] {log.complete, log.collected}) out.varint(version, 0, Origin.MAX_VERSION);
        return out.toByteArray();
    }

    static long[] progress(byte[] value) {
        Fields in = Fields.reader(ByteBuffer.wrap(value));
        return new long[] {in.varint(0L, 0, Origin.MAX_VERSION), in.varint(0L, 0, Origin.MAX_VERSION)};
    }

    /** Returns the only record of a type. */
    static StorageRecord singleton(byte type, Consumer<Fields> value) {
        Fields out = Fields.growingWriter();
        value.accept(out);
        return new StorageRecord(new byte[] {type}, out.toByteArray());
    }

    static byte[] value(KeyedEntry item) {
        Sibling single = item.entry().singleWrite();
        if (single != null && !single.value().isDelete()) return singleWrite(single);
        Fields out = Fields.growingWriter();
        item.entry().visitStoredFields(out, item.key());
        return out.toByteArray();
    }

    /**
     * Decodes a shared entry.
     *
     * @param previous any entry; the result shares equal objects with it
     * @throws MalformedPacketException if the bytes are corrupt
     */
    static KeyedEntry entry(byte[] key, byte[] value, KeyedEntry previous) {

        StateKey name = decodeKey(key, previous.key().namespace());
        if (value.length > 0 && value[0] == 0) {
            Entry single =
                    Entry.ofSingleWrite(singleWrite(value, previous.entry().context()));
            return new KeyedEntry(name, single);
        }
        return new KeyedEntry(name, previous.entry().visitStoredFields(Fields.reader(ByteBuffer.wrap(value)), name));
    }

    private static byte[] singleWrite(Sibling single) {
        byte[] value = single.value().bytes();
        int size =
                1 + Long.BYTES + Wire.varintSize(single.version()) + Wire.varintSize(single.timestamp()) + value.length;
        ByteBuffer out =
                ByteBuffer.allocate(size).put((byte) 0).putLong(single.origin().runId());
        Wire.putVarint(out, single.version());
        Wire.putVarint(out, single.timestamp());
        return out.put(value).array();
    }

    // Decodes a key. This and the next three methods dominate load time while the JVM is cold; avoiding a buffer makes
    // them twice as fast.

    private static StateKey decodeKey(byte[] key, String previousNamespace) {
        try {
            int namespaceAt = varintEnd(key, 1);
            int nameLength = namespaceAt + (int) varint(key, 1, namespaceAt);
            int nameAt = varintEnd(key, nameLength);
            if (nameAt + varint(key, nameLength, nameAt) == key.length) {
                String namespace = new String(key, namespaceAt, nameLength - namespaceAt, StandardCharsets.UTF_8);
                String name = new String(key, nameAt, key.length - nameAt, StandardCharsets.UTF_8);
                return StateKey.shared(
                        namespace.equals(previousNamespace) ? previousNamespace : namespace,
                        name); // share equal strings
            }
        } catch (IndexOutOfBoundsException | IllegalArgumentException e) {
            // reported below
        }
        throw new MalformedPacketException(Reason.BAD_VALUE, 0);
    }

    private static Sibling singleWrite(byte[] value, VersionVector previous) {
        int versionAt = 1 + Long.BYTES;
        int timestampAt = varintEnd(value, versionAt);
        int bytesAt = varintEnd(value, timestampAt);
        long version = varint(value, versionAt, timestampAt);
        if (version <= 0 || version > Origin.MAX_VERSION)
            throw new MalformedPacketException(Reason.BAD_VALUE, versionAt);
        long runId = 0;
        for (int i = 1; i < versionAt; i++) runId = runId << 8 | value[i] & 0xFF;
        Origin origin =
                previous.size() > 0 && previous.origin(0).runId() == runId ? previous.origin(0) : Origin.writer(runId);
        byte[] bytes = Arrays.copyOfRange(value, bytesAt, value.length);
        return new Sibling(origin, version, varint(value, timestampAt, bytesAt), Value.of(bytes));
    }

    /** Returns the offset after the varint at {@code from}. */
    private static int varintEnd(byte[] bytes, int from) {
        int offset = from;
        while (offset < bytes.length && bytes[offset] < 0) offset++;
        if (offset >= bytes.length) throw new MalformedPacketException(Reason.TRUNCATED, from);
        return offset + 1;
    }

    private static long varint(byte[] bytes, int from, int end) {
        long number = 0;
        for (int offset = end - 1; offset >= from; offset--) number = number << 7 | bytes[offset] & 0x7F;
        return number;
    }
}
