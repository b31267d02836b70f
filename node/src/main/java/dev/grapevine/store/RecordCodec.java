package dev.grapevine.store;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The log's file format. All numbers are big-endian.
 *
 * <p>A file starts with a 20-byte header: the magic {@code GVSTORE} and a version digit (8), the file id (8), and the
 * CRC-32C of both (4). Every version must keep this header, or the others take its files for corrupt. Records follow:
 * <pre>
 * body length (4)
 * mark: a 16-bit hash of the length and the file id (2)
 * CRC-32C of the file id, the length and the body (4)
 * body: kind (1), key length (2), key, value
 * </pre>
 *
 * <p>The file id keeps recovery from mistaking stale blocks of an older file for records. The mark lets it
 * resynchronize after corruption without computing a checksum at every offset.
 */
final class RecordCodec {
    static final int FILE_HEADER_BYTES = 20;
    static final int HEADER_BYTES = 10;
    static final int MIN_BODY_BYTES = 3;
    static final int MAX_BODY_BYTES = 128 << 20;
    static final int MAX_KEY_BYTES = 0xFFFF;

    static final byte PUT = 0;
    static final byte REMOVE = 1;
    /** Ends the initial snapshot. Its key is a copy of the file header. */
    static final byte END = 2;
    /** Flag: the next record belongs to the same batch. */
    static final byte MORE = 16;
    /** Flag: everything before this record was fsynced. */
    static final byte SYNCED = 32;

    private static final long MAGIC = 0x4756_5354_4F52_4532L; // GVSTORE2

    private final long id;
    private final CRC32C crc = new CRC32C();
    private final ByteBuffer salt = ByteBuffer.allocate(12); // the file id and a length

    /** Creates the codec for the file with this id. */
    RecordCodec(long id) {
        this.id = id;
        salt.putLong(0, id);
    }

    long id() {
        return id;
    }

    static byte[] fileHeader(long id) {
        ByteBuffer header =
                ByteBuffer.allocate(FILE_HEADER_BYTES).putLong(MAGIC).putLong(id);
        return header.putInt(checksum(header, 0, 16)).array();
    }

    /** Returns whether a valid file header is at this offset; requires {@code at + FILE_HEADER_BYTES <= limit}. */
    static boolean isFileHeader(ByteBuffer bytes, int at) {
        return bytes.getLong(at) == MAGIC && bytes.getInt(at + 16) == checksum(bytes, at, 16);
    }

    /** Returns whether the header has another format version. With a wrong checksum it is corrupt instead. */
    static boolean isOtherVersion(ByteBuffer bytes, int at) {
        long differs = bytes.getLong(at) ^ MAGIC;
        return differs != 0 && differs >>> 8 == 0 && bytes.getInt(at + 16) == checksum(bytes, at, 16);
    }

    private static int checksum(ByteBuffer bytes, int from, int length) {
        CRC32C crc = new CRC32C();
        crc.update(bytes.duplicate().limit(from + length).position(from));
        return (int) crc.getValue();
    }

    /** @throws IllegalArgumentException if a key, or a key and its value together, are too long */
    static void check(byte[] key, byte @Nullable [] value) {
        if (key.length > MAX_KEY_BYTES || sizeBytes(key, value) - HEADER_BYTES > MAX_BODY_BYTES)
            throw new IllegalArgumentException("record too large: key of " + key.length + " bytes, value of "
                    + (value == null ? 0 : value.length) + " bytes");
    }

    static int sizeBytes(byte[] key, byte @Nullable [] value) {
        return HEADER_BYTES + MIN_BODY_BYTES + key.length + (value == null ? 0 : value.length);
    }

    void write(ByteBuffer into, int kind, byte[] key, byte @Nullable [] value) {
        int length = sizeBytes(key, value) - HEADER_BYTES;
        int start = into.position();
        into.putInt(length).putShort(mark(length)).putInt(0);
        into.put((byte) kind).putShort((short) key.length).put(key);
        if (value != null) into.put(value);
        into.putInt(start + 6, checksum(length, into, start + HEADER_BYTES));
    }

    short mark(int length) {
        return (short) ((id ^ length) * 0x9E37_79B9_7F4A_7C15L >>> 48);
    }

    /** @param bytes must be array-backed */
    int checksum(int length, ByteBuffer bytes, int start) {
        crc.reset();
        crc.update(salt.putInt(8, length).array(), 0, 12);
        crc.update(bytes.array(), bytes.arrayOffset() + start, length);
        return (int) crc.getValue();
    }
}
