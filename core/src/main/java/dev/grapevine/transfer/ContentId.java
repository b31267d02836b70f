package dev.grapevine.transfer;

import dev.grapevine.wire.Fields;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.HexFormat;

/**
 * Identifies a content by its size and the SHA-256 of its chunks' SHA-256. With the list of these hashes, a peer can
 * check every chunk.
 *
 * @param sizeBytes {@code 0..MAX_BYTES}
 */
public record ContentId(int sizeBytes, long first, long second, long third, long fourth) {
    /** The id of nothing. */
    public static final ContentId NONE = new ContentId(0, 0, 0, 0, 0);

    /** Bytes of every chunk but the last. */
    public static final int CHUNK_BYTES = 64 << 10;

    /** Largest content, bytes. */
    public static final int MAX_BYTES = 64 << 20;

    static final int HASH_BYTES = 32;

    /** The id of a content of this size whose chunks have these hashes, one after another. */
    static ContentId of(int sizeBytes, byte[] hashes) {
        ByteBuffer hash = ByteBuffer.wrap(sha256(hashes, 0, hashes.length));
        return new ContentId(sizeBytes, hash.getLong(), hash.getLong(), hash.getLong(), hash.getLong());
    }

    static byte[] sha256(byte[] bytes, int from, int length) {
        try {
            MessageDigest digest = MessageDigest.getInstance("SHA-256");
            digest.update(bytes, from, length);
            return digest.digest();
        } catch (NoSuchAlgorithmException never) {
            throw new IllegalStateException("every JDK has SHA-256", never);
        }
    }

    /** Number of chunks, {@code >= 1}. */
    public int chunks() {
        return Math.max(1, (sizeBytes + CHUNK_BYTES - 1) / CHUNK_BYTES);
    }

    /** Size of the chunk at {@code index}, bytes. */
    int chunkBytes(int index) {
        return Math.min(CHUNK_BYTES, sizeBytes - index * CHUNK_BYTES);
    }

    /** A copy of the chunk at {@code index} of this content's bytes. */
    byte[] chunk(byte[] bytes, int index) {
        return Arrays.copyOfRange(bytes, index * CHUNK_BYTES, index * CHUNK_BYTES + chunkBytes(index));
    }

    /** Passes the size as a varint and 32 bytes of hash. */
    public ContentId pass(Fields f) {
        return pass(f, f.varint(sizeBytes, 0, MAX_BYTES));
    }

    /** Passes the hash alone. */
    public ContentId pass(Fields f, int size) {
        return new ContentId(size, f.i64(first), f.i64(second), f.i64(third), f.i64(fourth));
    }

    /** The size and 64 hexadecimal digits. */
    @Override
    public String toString() {
        ByteBuffer hash = ByteBuffer.allocate(HASH_BYTES);
        hash.putLong(first).putLong(second).putLong(third).putLong(fourth);
        return sizeBytes + "/" + HexFormat.of().formatHex(hash.array());
    }
}
