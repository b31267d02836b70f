package dev.grapevine.wire;

import java.nio.ByteBuffer;
import java.security.DigestException;
import java.security.MessageDigest;
import java.util.random.RandomGenerator;

/** Derives unpredictable values from 256 secret random bits, by SHA-256 over the secret, a purpose and arguments. */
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
    private final ByteBuffer input;

    /** @param secret from {@link #generate}, new for every process */
    public ProcessSecret(byte[] secret) {
        input = ByteBuffer.allocate(secret.length + 1 + 3 * Long.BYTES)
                .put(secret)
                .mark();
    }

    /** Draws a secret of 256 bits from a cryptographically secure generator. */
    public static byte[] generate(RandomGenerator random) {
        byte[] secret = new byte[32];
        random.nextBytes(secret);
        return secret;
    }

    /** Returns a guessable secret for a simulation or a test. */
    public static byte[] simulated(long seed) {
        return ByteBuffer.allocate(Long.BYTES).putLong(seed).array();
    }

    /** Derives the value for this purpose and these arguments. */
    public long derive(Purpose purpose, long first, long second, long third) {
        input.reset()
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
