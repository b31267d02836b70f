package dev.grapevine.bitcoin.wire;

import java.math.BigInteger;

/**
 * The 80 bytes that name a block: version i32, previous 32, merkle root 32, time u32, bits u32, nonce u32.
 *
 * @param time seconds since 1970, unsigned
 * @param bits the target: an exponent in the first byte, then a mantissa of 23 bits below a sign
 * @param hash of these 80 bytes
 */
public record Header(int version, Hash previous, Hash root, long time, int bits, int nonce, Hash hash) {
    /** The length of an encoded header. */
    public static final int SIZE_BYTES = 80;

    private static final BigInteger ALL = BigInteger.ONE.shiftLeft(256);

    /** A header with its hash. */
    public static Header of(int version, Hash previous, Hash root, long time, int bits, int nonce) {
        Header bare = new Header(version, previous, root, time, bits, nonce, Hash.ZERO);
        return new Header(version, previous, root, time, bits, nonce, Hash.of(bare.bytes()));
    }

    static Header read(Reader in) {
        return of(in.i32(), in.hash(), in.hash(), in.u32(), in.i32(), in.i32());
    }

    /** The encoded header. */
    public byte[] bytes() {
        return new Writer()
                .i32(version)
                .hash(previous)
                .hash(root)
                .i32(time)
                .i32(bits)
                .i32(nonce)
                .toBytes();
    }

    /** The largest hash that {@code bits} allow; 0 for bits that allow none. */
    public static BigInteger target(int bits) {
        int exponent = bits >>> 24;
        int mantissa = bits & 0x7F_FFFF;
        if ((bits & 0x80_0000) != 0 || exponent > 34) return BigInteger.ZERO;
        BigInteger target = BigInteger.valueOf(mantissa);
        target = exponent <= 3 ? target.shiftRight(8 * (3 - exponent)) : target.shiftLeft(8 * (exponent - 3));
        return target.bitLength() > 256 ? BigInteger.ZERO : target;
    }

    /** The bits of a target; what does not fit into the mantissa is cut off. */
    public static int bits(BigInteger target) {
        int exponent = (target.bitLength() + 7) / 8;
        int shift = 8 * (exponent - 3);
        int mantissa = (shift >= 0 ? target.shiftRight(shift) : target.shiftLeft(-shift)).intValue();
        if ((mantissa & 0x80_0000) != 0) {
            mantissa >>= 8;
            exponent++;
        }
        return exponent << 24 | mantissa;
    }

    /** Whether the hash meets the target of {@link #bits}. */
    public boolean hasProofOfWork() {
        BigInteger target = target(bits);
        return target.signum() > 0 && hash.number().compareTo(target) <= 0;
    }

    /** How many hashes it takes on average to find such a block. */
    public BigInteger work() {
        return ALL.divide(target(bits).add(BigInteger.ONE));
    }
}
