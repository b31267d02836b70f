package dev.grapevine.core;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * An IP address and port. A node receives UDP and TCP on the same address.
 *
 * @param high the first eight bytes of an IPv6 address, {@code 0} for IPv4
 * @param low the last eight bytes of an IPv6 address; for IPv4 the four bytes, unsigned
 * @param port {@code 0..65535}
 * @param v6 whether this is an IPv6 address
 */
public record Address(long high, long low, int port, boolean v6) implements Comparable<Address> {
    public Address {
        if (port < 0 || port > 0xFFFF) throw new IllegalArgumentException("port must be in 0..65535: " + port);
        if (!v6 && (high != 0 || low >>> 32 != 0))
            throw new IllegalArgumentException("an IPv4 address must fit in four bytes");
    }

    // Hot path: addresses are compared for every packet, and the generated method is slow until JIT-compiled.
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Address address
                && low == address.low
                && port == address.port
                && high == address.high
                && v6 == address.v6;
    }

    /** Returns an IPv4 address from its four bytes in network order, for example {@code 0x7F000001} for 127.0.0.1. */
    public static Address ipv4(int bytes, int port) {
        return new Address(0, bytes & 0xFFFF_FFFFL, port, false);
    }

    /** Returns 127.0.0.1 with the given port. */
    public static Address loopback(int port) {
        return ipv4(0x7F00_0001, port);
    }

    /**
     * Returns an address from four or sixteen bytes in network order. IPv4-mapped IPv6 (::ffff:a.b.c.d) becomes IPv4.
     *
     * @throws IllegalArgumentException if {@code ip} has another length
     */
    public static Address of(byte[] ip, int port) {
        ByteBuffer bytes = ByteBuffer.wrap(ip);
        if (ip.length == 4) return ipv4(bytes.getInt(), port);
        if (ip.length != 16) throw new IllegalArgumentException("ip must be 4 or 16 bytes: " + ip.length + " bytes");
        long high = bytes.getLong();
        long low = bytes.getLong();
        if (high == 0 && low >>> 32 == 0xFFFF) return ipv4((int) low, port);
        return new Address(high, low, port, true);
    }

    /**
     * Parses {@code 127.0.0.1:7946}, {@code [::1]:7946}, or the same without a port. Host names must be resolved first.
     *
     * @param defaultPort used if {@code text} has no port
     * @return null if {@code text} is not a literal address; it may be a host name
     */
    public static @Nullable Address parse(String text, int defaultPort) {
        return AddressFormat.parse(text, defaultPort);
    }

    /** Returns the IP address as four or sixteen bytes in network order. */
    public byte[] ip() {
        ByteBuffer ip = ByteBuffer.allocate(v6 ? 16 : 4);
        return (v6 ? ip.putLong(high).putLong(low) : ip.putInt((int) low)).array();
    }

    /** Returns the same host with a different port. */
    public Address withPort(int port) {
        return new Address(high, low, port, v6);
    }

    /** Returns whether this is in 127.0.0.0/8 or is ::1. */
    public boolean isLoopback() {
        return v6 ? high == 0 && low == 1 : low >>> 24 == 127;
    }

    /** Returns whether this is 0.0.0.0 or ::. */
    public boolean isWildcard() {
        return high == 0 && low == 0;
    }

    /** Returns the IP address alone: {@code 127.0.0.1} or {@code ::1} (RFC 5952). */
    public String host() {
        return AddressFormat.host(this);
    }

    /** Returns {@code 127.0.0.1:7946} or {@code [::1]:7946}. */
    @Override
    public String toString() {
        return v6 ? "[" + host() + "]:" + port : host() + ":" + port;
    }

    @Override
    public int compareTo(Address other) {
        int order = Boolean.compare(v6, other.v6);
        if (order == 0) order = Long.compareUnsigned(high, other.high);
        if (order == 0) order = Long.compareUnsigned(low, other.low);
        return order == 0 ? Integer.compare(port, other.port) : order;
    }

    // Mixes the fields, because a record's generated hash clusters for small numbers. Stable across JVMs.
    @Override
    public int hashCode() {
        long mixed = (low * 31 + high) * 0x9E37_79B9_7F4A_7C15L + port * 0xC2B2_AE3D_27D4_EB4FL;
        return (int) (mixed ^ mixed >>> 32);
    }
}
