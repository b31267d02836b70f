package dev.grapevine.runtime;

import dev.grapevine.core.Address;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.InterfaceAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the address to advertise for a node bound to the wildcard address. Like memberlist, it picks a private
 * address. It prefers the interface of the default route, which avoids unreachable container bridges, and then the
 * largest subnet.
 *
 * @param networkBits the subnet's prefix length
 * @param outward whether the default route uses this interface
 */
public record OwnAddress(InetAddress ip, int networkBits, boolean outward) {
    /** An arbitrary public address, used only for a route lookup; nothing is sent to it. */
    private static final int FAR = 0x08080808;

    /** Returns the best local address with {@code port}; null if there is no private address. */
    public static @Nullable Address choose(int port) {
        OwnAddress best = best(all());
        return best == null ? null : Address.of(best.ip.getAddress(), port);
    }

    /** Returns all non-loopback addresses of this host. */
    public static List<Address> all(int port) {
        return all().stream()
                .map(each -> Address.of(each.ip.getAddress(), port))
                .toList();
    }

    private static List<OwnAddress> all() {
        NetworkInterface outward = leadingOut();
        List<OwnAddress> all = new ArrayList<>();
        try {
            for (NetworkInterface each : NetworkInterface.networkInterfaces()
                    .sorted(Comparator.comparingInt(NetworkInterface::getIndex))
                    .toList()) {
                if (!each.isUp() || each.isLoopback()) continue;
                for (InterfaceAddress of : each.getInterfaceAddresses())
                    all.add(new OwnAddress(of.getAddress(), of.getNetworkPrefixLength(), each.equals(outward)));
            }
        } catch (SocketException failed) {
            throw new UncheckedIOException(failed);
        }
        return all;
    }

    static @Nullable OwnAddress best(List<OwnAddress> all) {
        return all.stream()
                .filter(OwnAddress::isPrivate)
                .min(Comparator.comparing((OwnAddress each) -> !each.outward).thenComparingInt(OwnAddress::networkBits))
                .orElse(null);
    }

    private boolean isPrivate() {
        byte[] bytes = ip.getAddress();
        // 100.64.0.0/10 is carrier-grade NAT space (RFC 6598).
        return bytes.length == 4 && (ip.isSiteLocalAddress() || bytes[0] == 100 && (bytes[1] & 0xC0) == 64);
    }

    private static @Nullable NetworkInterface leadingOut() {
        try (DatagramSocket route = new DatagramSocket()) {
            route.connect(new InetSocketAddress(
                    InetAddress.getByAddress(Address.ipv4(FAR, 0).ip()), 53));
            return NetworkInterface.getByInetAddress(route.getLocalAddress());
        } catch (IOException | UncheckedIOException noRoute) {
            return null;
        }
    }
}
