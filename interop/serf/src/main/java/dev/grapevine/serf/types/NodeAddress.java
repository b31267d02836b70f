package dev.grapevine.serf.types;

import dev.grapevine.core.Address;
import org.jspecify.annotations.Nullable;

/**
 * A node's address exactly as advertised. Peers compare addresses byte for byte, so an IPv4 address advertised in the
 * 16-byte IPv4-mapped form must be repeated in that form; {@link #address()} treats both forms as equal.
 *
 * @param address the node's socket address
 * @param ipLength the length of the IP address on the wire: {@code 4} or {@code 16}
 */
public record NodeAddress(Address address, int ipLength) {
    /** Validates the length. */
    public NodeAddress {
        if (ipLength != 16 && (ipLength != 4 || address.v6()))
            throw new IllegalArgumentException("invalid ipLength for " + address + ": " + ipLength);
    }

    /** Returns the usual form: 4 bytes for IPv4, 16 for IPv6. */
    public static NodeAddress of(Address address) {
        return new NodeAddress(address, address.v6() ? 16 : 4);
    }

    /**
     * Decodes an address. Returns null if {@code ip} is null or not 4 or 16 bytes long, or {@code port} is out of
     * range.
     */
    public static @Nullable NodeAddress of(@Nullable Bytes ip, int port) {
        if (ip == null || (ip.size() != 4 && ip.size() != 16) || port < 0 || port > 0xFFFF) return null;
        return new NodeAddress(Address.of(ip.array(), port), ip.size());
    }

    /** Returns the IP address as advertised, 4 or 16 bytes. */
    public Bytes ip() {
        byte[] ip = address.ip();
        if (ip.length == ipLength) return Bytes.of(ip);
        byte[] mapped = new byte[16];
        mapped[10] = (byte) 0xFF;
        mapped[11] = (byte) 0xFF;
        System.arraycopy(ip, 0, mapped, 12, 4);
        return Bytes.of(mapped);
    }

    public int port() {
        return address.port();
    }

    /** Returns {@code 127.0.0.1:7946} or {@code [::1]:7946}. */
    @Override
    public String toString() {
        return address.toString();
    }
}
