package dev.grapevine.inspect;

import java.net.InetSocketAddress;

/** Reads an address as a user writes it: {@code host}, {@code host:port} or {@code [v6]:port}. */
public final class HostPort {
    private HostPort() {}

    /** @throws IllegalArgumentException if the text is not an address, or the host is unknown */
    public static InetSocketAddress resolve(String text, int defaultPort) {
        InetSocketAddress name = parse(text, defaultPort);
        InetSocketAddress address = new InetSocketAddress(name.getHostString(), name.getPort());
        if (address.isUnresolved()) throw new IllegalArgumentException("unknown host '" + name.getHostString() + "'");
        return address;
    }

    /** Like {@link #resolve}, without resolving the host. */
    public static InetSocketAddress parse(String text, int defaultPort) {
        if (text.contains("@") || text.contains("://")) // never repeated, since it may hold a password
        throw new IllegalArgumentException("give the address as HOST:PORT, without a scheme, user or password");
        int colon = text.lastIndexOf(':');
        // Several colons without brackets mean an IPv6 address without a port.
        boolean hasPort = text.startsWith("[") ? colon > text.indexOf(']') : colon >= 0 && text.indexOf(':') == colon;
        String host = hasPort ? text.substring(0, colon) : text;
        try {
            int port = hasPort ? Integer.parseInt(text.substring(colon + 1)) : defaultPort;
            if (!host.isEmpty()) return InetSocketAddress.createUnresolved(host, port);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(text + " is not an address like 10.0.0.5:" + defaultPort);
        }
        throw new IllegalArgumentException("unknown host '' in " + text);
    }
}
