package dev.grapevine.bitcoin;

import static dev.grapevine.bitcoin.MalformedMessageException.message;

import dev.grapevine.core.Address;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/**
 * A node address as relayed between peers. The BIP 155 form supports non-IP networks.
 *
 * @param time when the node was last seen, in seconds since the epoch
 * @param services service bits: 1 NODE_NETWORK, 8 NODE_WITNESS, 1024 NODE_NETWORK_LIMITED
 * @param network 1 IPv4, 2 IPv6, 4 Tor, 5 I2P, 6 CJDNS, 7 Yggdrasil
 * @param host the address in that network, in hexadecimal
 */
public record PeerAddress(long time, long services, int network, String host, int port) {
    private static final int MAX_HOST_BYTES = 512;
    private static final int[] HOST_BYTES = {-1, 4, 16, 10, 32, 32, 16, 16}; // by network
    private static final byte[] ZEROS = new byte[16];

    /** Creates an IP address entry. */
    public static PeerAddress of(long time, long services, Address address) {
        return new PeerAddress(
                time, services, address.v6() ? 2 : 1, HexFormat.of().formatHex(address.ip()), address.port());
    }

    /** Returns the IP address, or null for other networks. */
    public @Nullable Address ip() {
        return network == 1 || network == 2 ? Address.of(HexFormat.of().parseHex(host), port) : null;
    }

    /** Returns whether the network is known and still in use. */
    public boolean isKnown() {
        return network > 0 && network < HOST_BYTES.length && network != 3;
    }

    /** Reads an {@code addr} entry: time u32, services u64, IP 16, big-endian port u16. */
    static PeerAddress read(Reader in) {
        return readWithoutTime(in.u32(), in);
    }

    /** Reads an entry without a time, as in {@code version}. */
    static PeerAddress readWithoutTime(long time, Reader in) {
        return of(time, in.i64(), Address.of(in.bytes(16), in.port()));
    }

    static void write(Writer out, PeerAddress address) {
        out.i32(address.time);
        address.writeWithoutTime(out);
    }

    void writeWithoutTime(Writer out) {
        out.i64(services);
        byte[] ip = HexFormat.of().parseHex(host);
        if (ip.length == 4) out.bytes(ZEROS, 0, 10).u8(0xFF).u8(0xFF);
        out.bytes(ip);
        out.port(port);
    }

    /** Reads an {@code addrv2} entry: time u32, services, network u8, address, port. */
    static PeerAddress readV2(Reader in) {
        long time = in.u32();
        long services = in.compactSize();
        int network = in.u8();
        byte[] host = in.bytes(in.count(MAX_HOST_BYTES, 1));
        if (network > 0 && network < HOST_BYTES.length && host.length != HOST_BYTES[network])
            throw message("invalid address length " + host.length + " for network " + network);
        return new PeerAddress(time, services, network, HexFormat.of().formatHex(host), in.port());
    }

    static void writeV2(Writer out, PeerAddress address) {
        byte[] host = HexFormat.of().parseHex(address.host);
        out.i32(address.time)
                .compactSize(address.services)
                .u8(address.network)
                .compactSize(host.length)
                .bytes(host)
                .port(address.port);
    }

    @Override
    public String toString() {
        Address ip = ip();
        return ip == null ? "network " + network + " " + host + ":" + port : ip.toString();
    }
}
