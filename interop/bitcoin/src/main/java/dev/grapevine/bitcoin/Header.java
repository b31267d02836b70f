package dev.grapevine.bitcoin;

import java.math.BigInteger;

/**
 * An 80-byte block header: version i32, previous hash 32, merkle root 32, time u32, bits u32, nonce u32.
 *
 * @param time unsigned seconds since the epoch
 * @param bits the compact target: an exponent byte, a sign bit and a 23-bit mantissa
 * @param hash the hash of these 80 bytes
 */
public record Header(int version, Hash previous, Hash merkleRoot, long time, int bits, int nonce, Hash hash) {
    /** The length of an encoded header. */
    public static final int SIZE_BYTES = 80;

    private static final BigInteger TWO_POW_256 = BigInteger.ONE.shiftLeft(256);

    /** Creates a header and computes its hash. */
    public static Header of(int version, Hash previous, Hash merkleRoot, long time, int bits, int nonce) {
        Header unhashed = new Header(version, previous, merkleRoot, time, bits, nonce, Hash.ZERO);
        return new Header(version, previous, merkleRoot, time, bits, nonce, Hash.of(unhashed.bytes()));
    }

    static Header read(Reader in) {
        return of(in.i32(), in.hash(), in.hash(), in.u32(), in.i32(), in.i32());
    }

    public byte[] bytes() {
        return new Writer()
                .i32(version)
                .hash(previous)
                .hash(merkleRoot)
                .i32(time)
                .i32(bits)
                .i32(nonce)
                .toBytes();
    }

    /** Returns the target encoded by {@code bits}; 0 if it is negative or overflows. */
    public static BigInteger target(int bits) {
        int exponent = bits >>> 24;
        int mantissa = bits & 0x7F_FFFF;
        if ((bits & 0x80_0000) != 0 || exponent > 34) return BigInteger.ZERO;
        BigInteger target = BigInteger.valueOf(mantissa);
        target = exponent <= 3 ? target.shiftRight(8 * (3 - exponent)) : target.shiftLeft(8 * (exponent - 3));
        return target.bitLength() > 256 ? BigInteger.ZERO : target;
    }

    /** Returns the compact form of a target, truncated to the mantissa. */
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

    /** Returns whether the hash meets the target of {@link #bits}. */
    public boolean hasProofOfWork() {
        BigInteger target = target(bits);
        return target.signum() > 0 && hash.toBigInteger().compareTo(target) <= 0;
    }

    /** Returns the expected number of hashes needed to find such a block. */
    public BigInteger work() {
        return TWO_POW_256.divide(target(bits).add(BigInteger.ONE));
    }
}
