package dev.grapevine.cassandra;

import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.List;

/** How a cluster gives each partition key a place on the ring. */
public enum Partitioner {
    /** The default since Cassandra 1.2: tokens are 64-bit numbers. */
    MURMUR3("org.apache.cassandra.dht.Murmur3Partitioner") {
        @Override
        public BigInteger token(byte[] key) {
            return BigInteger.valueOf(key.length == 0 ? Long.MIN_VALUE : murmur3(key));
        }
    },
    /** The default before that: tokens are the absolute values of MD5 sums. */
    RANDOM("org.apache.cassandra.dht.RandomPartitioner") {
        @Override
        public BigInteger token(byte[] key) {
            if (key.length == 0) return BigInteger.ONE.negate();
            try {
                return new BigInteger(MessageDigest.getInstance("MD5").digest(key)).abs();
            } catch (NoSuchAlgorithmException impossible) { // every JDK has it
                throw new IllegalStateException(impossible);
            }
        }
    };

    private final String className;

    Partitioner(String className) {
        this.className = className;
    }

    /** The name that nodes compare, a Java class. */
    public String className() {
        return className;
    }

    /** The token of a partition key. */
    public abstract BigInteger token(byte[] key);

    /** Reads the value of TOKENS: each token after its length in four bytes, each byte as one character. */
    static List<BigInteger> tokens(String value) {
        ByteBuffer from = ByteBuffer.wrap(value.getBytes(StandardCharsets.ISO_8859_1));
        List<BigInteger> tokens = new ArrayList<>();
        while (from.remaining() >= 4) {
            int size = from.getInt();
            if (size < 1 || size > from.remaining()) break;
            byte[] token = new byte[size];
            from.get(token);
            tokens.add(new BigInteger(token));
        }
        return tokens;
    }

    /**
     * The first half of MurmurHash3 (x64, 128 bits) with a mistake that Cassandra cannot undo: it extends the sign of
     * the bytes after the last whole block.
     */
    private static long murmur3(byte[] key) {
        long c1 = 0x87c3_7b91_1142_53d5L;
        long c2 = 0x4cf5_ad43_2745_937fL;
        ByteBuffer from = ByteBuffer.wrap(key).order(ByteOrder.LITTLE_ENDIAN);
        long h1 = 0;
        long h2 = 0;
        while (from.remaining() >= 16) {
            h1 ^= Long.rotateLeft(from.getLong() * c1, 31) * c2;
            h1 = (Long.rotateLeft(h1, 27) + h2) * 5 + 0x52dc_e729;
            h2 ^= Long.rotateLeft(from.getLong() * c2, 33) * c1;
            h2 = (Long.rotateLeft(h2, 31) + h1) * 5 + 0x3849_5ab5;
        }
        int tail = from.position();
        long k1 = 0;
        long k2 = 0;
        for (int i = tail; i < key.length; i++) {
            int at = i - tail;
            if (at < 8) k1 ^= (long) key[i] << 8 * at;
            else k2 ^= (long) key[i] << 8 * (at - 8);
        }
        h2 ^= Long.rotateLeft(k2 * c2, 33) * c1;
        h1 ^= Long.rotateLeft(k1 * c1, 31) * c2;
        h1 ^= key.length;
        h2 ^= key.length;
        h1 += h2;
        h2 += h1;
        long token = mix(h1) + mix(h2);
        return token == Long.MIN_VALUE ? Long.MAX_VALUE : token;
    }

    private static long mix(long value) {
        long mixed = (value ^ value >>> 33) * 0xff51_afd7_ed55_8ccdL;
        mixed = (mixed ^ mixed >>> 33) * 0xc4ce_b9fe_1a85_ec53L;
        return mixed ^ mixed >>> 33;
    }
}
