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
 * @param prefixLength the subnet's prefix length
 * @param onDefaultRoute whether the default route uses this interface
 */
public record AddressSelector(InetAddress ip, int prefixLength, boolean onDefaultRoute) {
    /** An arbitrary public address, used only for a route lookup; nothing is sent to it. */
    private static final int PUBLIC_ADDRESS = 0x08080808;

    /** Returns the best local address with {@code port}; null if there is no private address. */
    public static @Nullable Address choose(int port) {
        AddressSelector best = best(all());
        return best == null ? null : Address.of(best.ip.getAddress(), port);
    }

    /** Returns all non-loopback addresses of this host. */
    public static List<Address> all(int port) {
        return all().stream()
                .map(candidate -> Address.of(candidate.ip.getAddress(), port))
                .toList();
    }

    private static List<AddressSelector> all() {
        NetworkInterface onDefaultRoute = defaultRouteInterface();
        List<AddressSelector> all = new ArrayList<>();
        try {
            for (NetworkInterface candidate : NetworkInterface.networkInterfaces()
                    .sorted(Comparator.comparingInt(NetworkInterface::getIndex))
                    .toList()) {
                if (!candidate.isUp() || candidate.isLoopback()) continue;
                for (InterfaceAddress address : candidate.getInterfaceAddresses())
                    all.add(new AddressSelector(
                            address.getAddress(), address.getNetworkPrefixLength(), candidate.equals(onDefaultRoute)));
            }
        } catch (SocketException e) {
            throw new UncheckedIOException(e);
        }
        return all;
    }

    static @Nullable AddressSelector best(List<AddressSelector> all) {
        return all.stream()
                .filter(AddressSelector::isPrivate)
                .min(Comparator.comparing((AddressSelector candidate) -> !candidate.onDefaultRoute)
                        .thenComparingInt(AddressSelector::prefixLength))
                .orElse(null);
    }

    private boolean isPrivate() {
        byte[] bytes = ip.getAddress();
        // 100.64.0.0/10 is carrier-grade NAT space (RFC 6598).
        return bytes.length == 4 && (ip.isSiteLocalAddress() || bytes[0] == 100 && (bytes[1] & 0xC0) == 64);
    }

    private static @Nullable NetworkInterface defaultRouteInterface() {
        try (DatagramSocket route = new DatagramSocket()) {
            route.connect(new InetSocketAddress(
                    InetAddress.getByAddress(Address.ipv4(PUBLIC_ADDRESS, 0).ip()), 53));
            return NetworkInterface.getByInetAddress(route.getLocalAddress());
        } catch (IOException | UncheckedIOException e) {
            return null;
        }
    }
}
