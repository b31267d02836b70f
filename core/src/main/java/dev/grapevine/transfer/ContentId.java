package dev.grapevine.transfer;

import dev.grapevine.wire.Fields;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.HexFormat;

/**
 * A content address: the size, and the SHA-256 of the list of chunk hashes. With that list a peer can verify every
 * chunk.
 *
 * @param sizeBytes {@code 0..MAX_BYTES}
 */
public record ContentId(int sizeBytes, long first, long second, long third, long fourth) {
    /** A placeholder id. */
    public static final ContentId NONE = new ContentId(0, 0, 0, 0, 0);

    /** Bytes of every chunk but the last. */
    public static final int CHUNK_BYTES = 64 << 10;

    /** Largest content, bytes. */
    public static final int MAX_BYTES = 64 << 20;

    static final int HASH_BYTES = 32;

    /** Returns the id of content with this size and these concatenated chunk hashes. */
    static ContentId of(int sizeBytes, byte[] hashes) {
        ByteBuffer hash = ByteBuffer.wrap(sha256(hashes, 0, hashes.length));
        return new ContentId(sizeBytes, hash.getLong(), hash.getLong(), hash.getLong(), hash.getLong());
    }

    static byte[] sha256(byte[] bytes, int from, int length) {
        try {
            MessageDigest digest = MessageDigest.getInstance("SHA-256");
            digest.update(bytes, from, length);
            return digest.digest();
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("SHA-256 is not available", e);
        }
    }

    /** Returns the number of chunks, {@code >= 1}. */
    public int chunks() {
        return Math.max(1, (sizeBytes + CHUNK_BYTES - 1) / CHUNK_BYTES);
    }

    /** Returns the size of the chunk at {@code index}, bytes. */
    public int chunkBytes(int index) {
        return Math.min(CHUNK_BYTES, sizeBytes - index * CHUNK_BYTES);
    }

    /** Returns a copy of the chunk at {@code index} of this content's bytes. */
    byte[] chunk(byte[] bytes, int index) {
        return Arrays.copyOfRange(bytes, index * CHUNK_BYTES, index * CHUNK_BYTES + chunkBytes(index));
    }

    /** Visits the size as a varint, then the 32-byte hash. */
    public ContentId visitFields(Fields f) {
        return visitFields(f, f.varint(sizeBytes, 0, MAX_BYTES));
    }

    /** Visits only the hash. */
    public ContentId visitFields(Fields f, int size) {
        return new ContentId(size, f.i64(first), f.i64(second), f.i64(third), f.i64(fourth));
    }

    /** Returns the size and 64 hexadecimal digits. */
    @Override
    public String toString() {
        ByteBuffer hash = ByteBuffer.allocate(HASH_BYTES);
        hash.putLong(first).putLong(second).putLong(third).putLong(fourth);
        return sizeBytes + "/" + HexFormat.of().formatHex(hash.array());
    }
}
