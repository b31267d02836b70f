package dev.grapevine.cassandra;

import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/** Maps partition keys to tokens on the ring. */
public enum Partitioner {
    /** The default since Cassandra 1.2: tokens are 64-bit integers. */
    MURMUR3("org.apache.cassandra.dht.Murmur3Partitioner") {
        @Override
        public BigInteger token(byte[] key) {
            return BigInteger.valueOf(key.length == 0 ? Long.MIN_VALUE : murmur3(key));
        }
    },
    /** The earlier default: tokens are the absolute values of MD5 hashes. */
    RANDOM("org.apache.cassandra.dht.RandomPartitioner") {
        @Override
        public BigInteger token(byte[] key) {
            if (key.length == 0) return BigInteger.ONE.negate();
            try {
                return new BigInteger(MessageDigest.getInstance("MD5").digest(key)).abs();
            } catch (NoSuchAlgorithmException e) { // every JDK has it
                throw new IllegalStateException(e);
            }
        }
    };

    private final String className;

    Partitioner(String className) {
        this.className = className;
    }

    /** Returns the class name that nodes compare in gossip. */
    public String className() {
        return className;
    }

    /** Returns the token of a partition key. */
    public abstract BigInteger token(byte[] key);

    /**
     * Returns the first half of MurmurHash3 (x64, 128 bits), including Cassandra's sign-extension bug in the tail
     * bytes.
     */
    private static long murmur3(byte[] key) {
        long c1 = 0x87c3_7b91_1142_53d5L;
        long c2 = 0x4cf5_ad43_2745_937fL;
        ByteBuffer in = ByteBuffer.wrap(key).order(ByteOrder.LITTLE_ENDIAN);
        long h1 = 0;
        long h2 = 0;
        while (in.remaining() >= 16) {
            h1 ^= Long.rotateLeft(in.getLong() * c1, 31) * c2;
            h1 = (Long.rotateLeft(h1, 27) + h2) * 5 + 0x52dc_e729;
            h2 ^= Long.rotateLeft(in.getLong() * c2, 33) * c1;
            h2 = (Long.rotateLeft(h2, 31) + h1) * 5 + 0x3849_5ab5;
        }
        int tail = in.position();
        long k1 = 0;
        long k2 = 0;
        for (int i = tail; i < key.length; i++) {
            int offset = i - tail;
            if (offset < 8) k1 ^= (long) key[i] << 8 * offset;
            else k2 ^= (long) key[i] << 8 * (offset - 8);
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
