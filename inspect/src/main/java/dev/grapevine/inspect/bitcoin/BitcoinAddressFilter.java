package dev.grapevine.inspect.bitcoin;

import dev.grapevine.bitcoin.PeerAddress;
import dev.grapevine.core.Address;
import dev.grapevine.runtime.NetAddresses;
import java.net.InetAddress;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Decides which advertised addresses the inspector may connect to, and counts the others. Not thread-safe. */
final class BitcoinAddressFilter {
    private static final int FIRST_UNPRIVILEGED_PORT = 1_024;
    private static final int MAX_COUNTED = 100_000;

    private final Set<String> skipped = new HashSet<>();
    private final Map<String, Integer> countsByReason = new TreeMap<>();

    /** Returns the address to connect to, or null if there is a reason not to. */
    @Nullable
    Address admit(PeerAddress advertised, Address from) {
        Address ip = advertised.ip();
        String reason = ip == null ? "on Tor, I2P or another overlay network" : objection(ip, from);
        if (reason == null) return ip;
        skip(advertised.toString(), reason);
        return null;
    }

    /** Counts an address that is not contacted, once. */
    void skip(String address, String reason) {
        if (skipped.size() < MAX_COUNTED && skipped.add(address)) countsByReason.merge(reason, 1, Integer::sum);
    }

    private static @Nullable String objection(Address address, Address from) {
        if (address.isWildcard()
                || NetAddresses.socketAddress(address).getAddress().isMulticastAddress()) return "not of a single host";
        // Anyone can advertise any address, such as that of a mail server.
        if (address.port() < FIRST_UNPRIVILEGED_PORT) return "with a port below 1024";
        if (address.isLoopback() && !from.isLoopback()) return "on the loopback interface of another host";
        // A public node must not be able to direct us into a private network. The reverse is the normal case.
        return isPublic(from) && !isPublic(address) ? "private but advertised by a public node" : null;
    }

    static boolean isPublic(Address address) {
        // The JDK does not treat these as local: fc00::/7 (RFC 4193) and 100.64.0.0/10 (RFC 6598).
        if (address.v6() ? address.high() >>> 57 == 0xFC >> 1 : address.low() >>> 22 == 0x6440 >> 6) return false;
        InetAddress ip = NetAddresses.socketAddress(address).getAddress();
        return !ip.isLoopbackAddress()
                && !ip.isSiteLocalAddress()
                && !ip.isLinkLocalAddress()
                && !ip.isAnyLocalAddress()
                && !ip.isMulticastAddress();
    }

    /** Returns a sentence on the skipped addresses, if there are any. */
    List<String> notes() {
        if (skipped.isEmpty()) return List.of();
        return List.of("Advertised addresses skipped" + (skipped.size() == MAX_COUNTED ? ", at least: " : ": ")
                + countsByReason.entrySet().stream()
                        .map(entry -> entry.getValue() + " " + entry.getKey())
                        .collect(Collectors.joining("; "))
                + ".");
    }
}
