package dev.grapevine.transfer;

/**
 * A byte array with the hashes of its chunks, so that peers can fetch and verify each chunk. Create it with {@link
 * #of}. The arrays must not be modified.
 *
 * @param hashes the concatenated SHA-256 of each chunk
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
                    "payload is " + bytes.length + " bytes, the limit is " + ContentId.MAX_BYTES + " bytes");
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
