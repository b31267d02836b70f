package dev.grapevine.bitcoin.wire;

import static dev.grapevine.bitcoin.wire.MalformedMessageException.message;

import dev.grapevine.core.Address;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/**
 * Where a node can be reached, as nodes pass it on. The form of BIP 155 has networks beyond IP.
 *
 * @param time when the node was last known to run, seconds since 1970
 * @param services a bit for each service: 1 all blocks, 8 witnesses, 1024 recent blocks
 * @param network 1 IPv4, 2 IPv6, 4 Tor, 5 I2P, 6 CJDNS, 7 Yggdrasil
 * @param host the address in that network, in hexadecimal digits
 */
public record PeerAddress(long time, long services, int network, String host, int port) {
    private static final int MAX_HOST_BYTES = 512;
    private static final int[] HOST_BYTES = {-1, 4, 16, 10, 32, 32, 16, 16}; // by network
    private static final byte[] NONE = new byte[16];

    /** The address of an IP node. */
    public static PeerAddress of(long time, long services, Address address) {
        return new PeerAddress(
                time, services, address.v6() ? 2 : 1, HexFormat.of().formatHex(address.ip()), address.port());
    }

    /** The IP address; null for other networks. */
    public @Nullable Address ip() {
        return network == 1 || network == 2 ? Address.of(HexFormat.of().parseHex(host), port) : null;
    }

    /** Whether the network is known and still in use. */
    public boolean isKnown() {
        return network > 0 && network < HOST_BYTES.length && network != 3;
    }

    /** The form of {@code addr}: time u32, services u64, IP 16, port u16 with the highest byte first. */
    static PeerAddress read(Reader in) {
        return readBare(in.u32(), in);
    }

    /** The same without a time, as in {@code version}. */
    static PeerAddress readBare(long time, Reader in) {
        return of(time, in.i64(), Address.of(in.bytes(16), in.port()));
    }

    static void write(Writer out, PeerAddress each) {
        out.i32(each.time);
        each.writeBare(out);
    }

    void writeBare(Writer out) {
        out.i64(services);
        byte[] ip = HexFormat.of().parseHex(host);
        if (ip.length == 4) out.bytes(NONE, 0, 10).u8(0xFF).u8(0xFF);
        out.bytes(ip);
        out.port(port);
    }

    /** The form of {@code addrv2}: time u32, services, network u8, address, port. */
    static PeerAddress readAny(Reader in) {
        long time = in.u32();
        long services = in.compact();
        int network = in.u8();
        byte[] host = in.bytes(in.count(MAX_HOST_BYTES, 1));
        if (network > 0 && network < HOST_BYTES.length && host.length != HOST_BYTES[network])
            throw message("an address of " + host.length + " bytes in network " + network);
        return new PeerAddress(time, services, network, HexFormat.of().formatHex(host), in.port());
    }

    static void writeAny(Writer out, PeerAddress each) {
        byte[] host = HexFormat.of().parseHex(each.host);
        out.i32(each.time)
                .compact(each.services)
                .u8(each.network)
                .compact(host.length)
                .bytes(host)
                .port(each.port);
    }

    @Override
    public String toString() {
        Address ip = ip();
        return ip == null ? "network " + network + " " + host + ":" + port : ip.toString();
    }
}
