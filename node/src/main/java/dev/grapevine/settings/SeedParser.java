package dev.grapevine.settings;

import dev.grapevine.core.Address;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Validates seed addresses eagerly. Seeds are retried indefinitely, so a typo would otherwise leave the node alone
 * without an error.
 */
public final class SeedParser {
    private static final int MAX_HOST_LENGTH = 254; // with a final dot; RFC 1035, §2.3.4
    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9_]([A-Za-z0-9_.-]*[A-Za-z0-9_.])?");
    private static final Pattern ADDRESS_LIKE = Pattern.compile("[0-9.]+");

    private SeedParser() {}

    /**
     * Parses a comma-separated list of seeds.
     *
     * @param text {@code host:port}, {@code 10.0.0.5:7946} or {@code [::1]:7946}; the port is optional
     * @throws IllegalArgumentException if an element is malformed
     */
    public static List<String> parse(String text) {
        List<String> seeds = new ArrayList<>();
        for (String part : text.split(",", -1)) {
            String seed = part.strip();
            String error = validate(seed);
            if (error != null) throw new IllegalArgumentException("invalid seed \"" + part + "\": " + error);
            seeds.add(seed);
        }
        return seeds;
    }

    /** Returns whether a valid seed includes a port. */
    public static boolean hasPort(String seed) {
        return seed.indexOf(':', seed.indexOf(']') + 1) >= 0;
    }

    /** Validates a host or address. Returns what is wrong with it; null if it is valid. */
    public static @Nullable String validate(String seed) {
        if (seed.isEmpty()) return "must not be empty; expected HOST:PORT";
        if (seed.startsWith("[")) {
            Address address = Address.parse(seed, 1);
            return address == null || address.port() == 0 ? "expected [IPV6]:PORT with a port from 1 to 65535" : null;
        }
        int colon = seed.indexOf(':');
        if (colon >= 0 && Address.parse(seed, 1) != null && seed.indexOf(':', colon + 1) >= 0)
            return "IPv6 address without brackets; expected [IPV6]:PORT";
        String host = colon < 0 ? seed : seed.substring(0, colon);
        if (colon >= 0 && !isPort(seed.substring(colon + 1))) return "expected HOST:PORT with a port from 1 to 65535";
        if (host.length() > MAX_HOST_LENGTH) return "the host name is longer than DNS allows";
        if (!NAME.matcher(host).matches()) return "\"" + host + "\" is not a valid host name";
        if (ADDRESS_LIKE.matcher(host).matches() && Address.parse(host, 1) == null)
            return host + " is not a valid IPv4 address";
        return null;
    }

    private static boolean isPort(String text) {
        if (text.isEmpty() || text.length() > 5) return false;
        int port = 0;
        for (char digit : text.toCharArray()) {
            if (digit < '0' || digit > '9') return false;
            port = 10 * port + digit - '0';
        }
        return port > 0 && port <= 0xFFFF;
    }
}
