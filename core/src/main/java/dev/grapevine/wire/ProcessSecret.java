package dev.grapevine.wire;

import java.nio.ByteBuffer;
import java.security.DigestException;
import java.security.MessageDigest;

/**
 * Derives numbers that nobody can guess without this secret's 64 random bits: SHA-256 over these bits and the purpose
 * of the number.
 */
public final class ProcessSecret {
    /** The purpose of a number. Equal arguments give different numbers for different purposes. */
    public enum Purpose {
        /** Identifies one process of a sender in its packets. */
        SALT,
        /** Seals one packet. */
        NONCE,
        /** Proves that a node receives packets at its address. */
        COOKIE,
        /** Makes each connection unique. */
        HELLO
    }

    private final MessageDigest sha = Hash.sha256();
    private final byte[] digest = new byte[32];
    private final ByteBuffer input = ByteBuffer.allocate(33);

    /** @param bits random and new for every process */
    public ProcessSecret(long bits) {
        input.putLong(bits);
    }

    /** The number for this purpose and these arguments. */
    public long derive(Purpose purpose, long first, long second, long third) {
        input.position(8)
                .put((byte) purpose.ordinal())
                .putLong(first)
                .putLong(second)
                .putLong(third);
        sha.update(input.array(), 0, input.capacity());
        try {
            sha.digest(digest, 0, digest.length);
        } catch (DigestException e) {
            throw new IllegalStateException("SHA-256 has 32 bytes", e);
        }
        return ByteBuffer.wrap(digest).getLong();
    }
}
