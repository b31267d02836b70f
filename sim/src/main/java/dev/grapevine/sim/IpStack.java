package dev.grapevine.sim;

import dev.grapevine.core.Address;
import java.util.List;

/** The address families of a simulated host. Two hosts can exchange packets only if they share one. */
public enum IpStack {
    /** An address from 10.0.0.1 upward. */
    IPV4,
    /** An address in 2001:db8::/64, which is outside the private ranges. */
    IPV6,
    /** One address of each family. */
    DUAL;

    private static final int PORT = 7946;

    /** Returns the stack that a host has now. */
    public static IpStack of(Host host) {
        return host.secondAddress != null ? DUAL : host.address.v6() ? IPV6 : IPV4;
    }

    /**
     * Returns the addresses of a host with this stack, IPv4 first.
     *
     * @param number distinguishes the host from all others, {@code >= 0}
     */
    public List<Address> addresses(int number) {
        Address v4 = Address.ipv4(0x0A00_0001 + number, PORT);
        Address v6 = new Address(0x2001_0DB8_0000_0000L, 1L + number, PORT, true);
        return switch (this) {
            case IPV4 -> List.of(v4);
            case IPV6 -> List.of(v6);
            case DUAL -> List.of(v4, v6);
        };
    }
}
