package dev.grapevine.wire;

import java.nio.ByteBuffer;
import java.security.DigestException;
import java.security.MessageDigest;

/** Derives unpredictable values from 64 secret random bits, by SHA-256 over the secret, a purpose and arguments. */
public final class ProcessSecret {
    /** Provides domain separation: equal arguments give different values for different purposes. */
    public enum Purpose {
        /** Identifies one process of a sender in its packets. */
        SALT,
        /** Encrypts one packet. */
        NONCE,
        /** Proves that a node receives packets at its address. */
        COOKIE,
        /** Makes each connection unique. */
        HELLO,
        /** Identifies a path or channel in acks. */
        TOKEN
    }

    private final MessageDigest sha = Hash.sha256();
    private final byte[] digest = new byte[32];
    private final ByteBuffer input = ByteBuffer.allocate(33);

    /** Creates the secret from bits that are random and new for every process. */
    public ProcessSecret(long bits) {
        input.putLong(bits);
    }

    /** Derives the value for this purpose and these arguments. */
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
            throw new IllegalStateException("unexpected SHA-256 digest length", e);
        }
        return ByteBuffer.wrap(digest).getLong();
    }
}
