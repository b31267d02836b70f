package dev.grapevine.transfer;

/**
 * Bytes with the hashes of their chunks, so that peers can fetch and check each chunk. Create it with {@link #of}. Do
 * not change the arrays.
 *
 * @param hashes SHA-256 of each chunk, one after another
 */
public record Content(ContentId id, byte[] bytes, byte[] hashes) {
    /**
     * Hashes {@code bytes}. This takes some 50 ms for the largest content, so call it on the application's thread.
     *
     * @throws IllegalArgumentException if there are more than {@link ContentId#MAX_BYTES}
     */
    public static Content of(byte[] bytes) {
        if (bytes.length > ContentId.MAX_BYTES)
            throw new IllegalArgumentException(
                    bytes.length + " bytes are refused: the limit is " + ContentId.MAX_BYTES);
        int chunks = Math.max(1, (bytes.length + ContentId.CHUNK_BYTES - 1) / ContentId.CHUNK_BYTES);
        byte[] hashes = new byte[ContentId.HASH_BYTES * chunks];
        for (int i = 0; i < chunks; i++) {
            int from = i * ContentId.CHUNK_BYTES;
            byte[] hash = ContentId.sha256(bytes, from, Math.min(ContentId.CHUNK_BYTES, bytes.length - from));
            System.arraycopy(hash, 0, hashes, ContentId.HASH_BYTES * i, hash.length);
        }
        return new Content(ContentId.of(bytes.length, hashes), bytes, hashes);
    }

    @Override
    public String toString() {
        return id.toString();
    }
}
