package dev.grapevine.runtime;

import dev.grapevine.core.Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.HashMap;
import java.util.Map;

/**
 * Converts between {@link Address} and the JDK's socket addresses, with a cache. Not thread-safe; one per event loop.
 */
public final class NetAddresses {
    private static final int MAX_CACHED = 16_384;

    private final Map<Address, InetSocketAddress> cache = new HashMap<>();

    InetSocketAddress of(Address address) {
        InetSocketAddress found = cache.get(address);
        if (found != null) return found;
        if (cache.size() == MAX_CACHED) cache.clear(); // bounded, since addresses come from the network
        InetSocketAddress created = socketAddress(address);
        cache.put(address, created);
        return created;
    }

    public static InetSocketAddress socketAddress(Address address) {
        try {
            return new InetSocketAddress(InetAddress.getByAddress(address.ip()), address.port());
        } catch (UnknownHostException e) {
            throw new IllegalStateException("IP addresses have 4 or 16 bytes", e);
        }
    }

    public static Address address(InetSocketAddress from) {
        return Address.of(from.getAddress().getAddress(), from.getPort());
    }
}
