package dev.grapevine.serf.agent;

import dev.grapevine.core.Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.regex.Pattern;

/** Splits, resolves and formats {@code host:port} with the same syntax rules as Go. */
final class HostPort {
    private static final Pattern SHORT_IP = Pattern.compile("\\d+(\\.\\d+){0,2}");

    private HostPort() {}

    /**
     * Resolves an address that must include a port.
     *
     * @param errorPrefix a prefix for the error message, such as {@code "listen tcp: "}
     */
    static InetSocketAddress parse(String text, String errorPrefix) throws UserError {
        try {
            String[] parts = split(text);
            return resolve(parts[0], parts[1]);
        } catch (IllegalArgumentException e) {
            throw new UserError(errorPrefix + e.getMessage());
        }
    }

    /**
     * Splits {@code host:port} or {@code [v6]:port}.
     *
     * @throws IllegalArgumentException if the syntax is invalid
     */
    static String[] split(String text) {
        int colon = text.lastIndexOf(':');
        if (colon < 0) throw new IllegalArgumentException("address " + text + ": missing port in address");
        if (text.startsWith("[")) {
            int end = text.indexOf(']');
            if (end < 0) throw new IllegalArgumentException("address " + text + ": missing ']' in address");
            if (end + 1 == text.length())
                throw new IllegalArgumentException("address " + text + ": missing port in address");
            if (end + 1 != colon)
                throw new IllegalArgumentException("address " + text + ": too many colons in address");
            return new String[] {text.substring(1, end), text.substring(colon + 1)};
        }
        if (text.indexOf(':') != colon)
            throw new IllegalArgumentException("address " + text + ": too many colons in address");
        return new String[] {text.substring(0, colon), text.substring(colon + 1)};
    }

    /**
     * Resolves a host to its first address. An empty host is the wildcard address.
     *
     * @throws IllegalArgumentException if the host is unknown or the port is invalid
     */
    private static InetSocketAddress resolve(String host, String port) {
        int number;
        try {
            number = port.isEmpty() ? 0 : Integer.parseInt(port);
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException("address tcp/" + port + ": unknown port");
        }
        if (number < 0 || number > 0xFFFF) throw new IllegalArgumentException("address " + port + ": invalid port");
        try {
            // Java reads 1.2.3 as 1.2.0.3.
            if (SHORT_IP.matcher(host).matches()) throw new UnknownHostException(host);
            return new InetSocketAddress(InetAddress.getByName(host.isEmpty() ? "0.0.0.0" : host), number);
        } catch (UnknownHostException e) {
            throw new IllegalArgumentException("lookup " + host + ": no such host");
        }
    }

    /** Returns whether the address is public: not wildcard, loopback, link-local or private. */
    static boolean isPublic(Address address) {
        byte[] ip = address.ip();
        int first = ip[0] & 0xFF;
        int second = ip[1] & 0xFF;
        if (address.isWildcard() || address.isLoopback()) return false;
        if (ip.length == 16) return (first & 0xFE) != 0xFC && !(first == 0xFE && (second & 0xC0) == 0x80);
        return !(first == 10
                || first == 172 && (second & 0xF0) == 16
                || first == 192 && second == 168
                || first == 169 && second == 254
                || first == 100 && (second & 0xC0) == 64); // carrier-grade NAT
    }

    /** Returns {@code 127.0.0.1:7373} or {@code [::1]:7373}. */
    static String format(InetSocketAddress address) {
        return Address.of(address.getAddress().getAddress(), address.getPort()).toString();
    }
}
