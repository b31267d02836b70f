package dev.grapevine.runtime;

import dev.grapevine.core.Address;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramSocket;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InterfaceAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An address of this host, with what the routing table says about it.
 *
 * @param device the name of its interface
 * @param prefixLength the subnet's prefix length
 * @param onDefaultRoute whether the default route of its family uses this interface
 */
public record LocalAddress(InetAddress ip, String device, int prefixLength, boolean onDefaultRoute) {
    // Arbitrary public addresses, used only for route lookups; nothing is sent to them.
    private static final Address PUBLIC_IPV4 = Address.ipv4(0x0808_0808, 53);
    private static final Address PUBLIC_IPV6 = new Address(0x2001_4860_4860_0000L, 0x8888, 53, true);

    /** Returns the addresses of all interfaces that are up, in the order of the interfaces. */
    static List<LocalAddress> all() {
        List<InetAddress> routed = sources(List.of(PUBLIC_IPV4, PUBLIC_IPV6));
        List<LocalAddress> all = new ArrayList<>();
        try {
            for (NetworkInterface device : NetworkInterface.networkInterfaces()
                    .sorted(Comparator.comparingInt(NetworkInterface::getIndex))
                    .toList()) {
                if (!device.isUp()) continue;
                for (InterfaceAddress address : device.getInterfaceAddresses()) {
                    InetAddress ip = address.getAddress();
                    boolean onDefaultRoute = device.inetAddresses()
                            .anyMatch(other -> other.getClass() == ip.getClass() && routed.contains(other));
                    all.add(new LocalAddress(ip, device.getName(), address.getNetworkPrefixLength(), onDefaultRoute));
                }
            }
        } catch (SocketException e) {
            // Also thrown if no interface has an address yet.
            RuntimeLog.LOG.debug("cannot list the network interfaces: {}", e.toString());
        }
        return all;
    }

    /** Returns the source address that the kernel picks for each destination that it has a route to. Sends nothing. */
    static List<InetAddress> sources(List<Address> destinations) {
        return destinations.stream()
                .map(LocalAddress::source)
                .filter(Objects::nonNull)
                .distinct()
                .toList();
    }

    private static @Nullable InetAddress source(Address destination) {
        try (DatagramSocket route = new DatagramSocket()) {
            route.connect(NetAddresses.socketAddress(destination));
            return route.getLocalAddress();
        } catch (IOException | UncheckedIOException | IllegalArgumentException e) {
            return null;
        }
    }

    /**
     * Returns the address that other members most likely reach, followed by one of the other family if that is plausible
     * too; empty if there are no candidates. The source address toward a seed is best. Next is the interface of the default
     * route, which avoids container bridges.
     *
     * @param towardSeeds the {@link #sources} for the seeds
     */
    static List<LocalAddress> preferred(List<LocalAddress> candidates, List<InetAddress> towardSeeds) {
        List<LocalAddress> ranked = candidates.stream()
                .sorted(Comparator.comparing(
                                (LocalAddress local) -> towardSeeds.indexOf(local.ip), Integer::compareUnsigned)
                        .thenComparing(local -> !local.onDefaultRoute)
                        .thenComparing(local -> !local.isIpv4())
                        .thenComparing(local -> !local.isPrivateIpv4())
                        .thenComparingInt(LocalAddress::prefixLength))
                .toList();
        if (ranked.isEmpty()) return ranked;
        LocalAddress best = ranked.getFirst();
        Stream<LocalAddress> alternates = ranked.stream()
                .filter(local -> local.isIpv4() != best.isIpv4())
                .filter(local ->
                        towardSeeds.contains(local.ip) || local.onDefaultRoute || local.device.equals(best.device))
                .sorted(Comparator.comparing(
                        local -> !towardSeeds.contains(local.ip) && !local.device.equals(best.device)));
        return Stream.concat(Stream.of(best), alternates.limit(1)).toList();
    }

    /** Returns the address that memberlist advertises for a wildcard bind; null if there is no private IPv4 address. */
    public static @Nullable Address chooseLikeMemberlist(int port) {
        LocalAddress best = chooseLikeMemberlist(all());
        return best == null ? null : best.withPort(port);
    }

    static @Nullable LocalAddress chooseLikeMemberlist(List<LocalAddress> all) {
        return all.stream()
                .filter(LocalAddress::isPrivateIpv4)
                .min(Comparator.comparing((LocalAddress local) -> !local.onDefaultRoute)
                        .thenComparingInt(LocalAddress::prefixLength))
                .orElse(null);
    }

    Address withPort(int port) {
        return Address.of(ip.getAddress(), port);
    }

    boolean isIpv4() {
        return ip instanceof Inet4Address;
    }

    private boolean isPrivateIpv4() {
        byte[] bytes = ip.getAddress();
        // 100.64.0.0/10 is carrier-grade NAT space (RFC 6598).
        return isIpv4() && (ip.isSiteLocalAddress() || bytes[0] == 100 && (bytes[1] & 0xC0) == 64);
    }
}
