package dev.grapevine;

import dev.grapevine.core.Address;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Validates seed addresses eagerly. Seeds are retried indefinitely, so a typo would otherwise leave the node alone
 * without an error.
 */
final class Seeds {
    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9_]([A-Za-z0-9_.-]*[A-Za-z0-9_.])?");
    private static final Pattern ADDRESS_LIKE = Pattern.compile("[0-9.]+");

    private Seeds() {}

    /**
     * Parses a comma-separated list of seeds.
     *
     * @param text {@code host:port}, {@code 10.0.0.5:7946} or {@code [::1]:7946}; the port is optional
     * @throws IllegalArgumentException if an element is malformed
     */
    static List<String> parse(String text) {
        List<String> seeds = new ArrayList<>();
        for (String part : text.split(",", -1)) {
            String seed = part.strip();
            String fault = fault(seed);
            if (fault != null) throw new IllegalArgumentException("the seed \"" + part + "\" " + fault);
            seeds.add(seed);
        }
        return seeds;
    }

    /**
     * Adds the seeds of all valid lists to {@code valid}. Returns the error for the invalid ones; null if there are
     * none.
     */
    static @Nullable IllegalArgumentException parseAll(String[] texts, List<String> good) {
        IllegalArgumentException malformed = null;
        for (String text : texts) {
            try {
                good.addAll(parse(text));
            } catch (IllegalArgumentException bad) {
                if (malformed == null) malformed = bad;
                else malformed.addSuppressed(bad);
            }
        }
        return malformed;
    }

    /** Returns whether a valid seed includes a port. */
    static boolean hasPort(String seed) {
        return seed.indexOf(':', seed.indexOf(']') + 1) >= 0;
    }

    /** Validates a host or address. Returns what is wrong with it; null if it is valid. */
    static @Nullable String fault(String seed) {
        if (seed.isEmpty()) return "is empty: name a member as HOST:PORT, or leave the seeds out";
        if (seed.startsWith("[")) {
            Address address = Address.parse(seed, 1);
            return address == null || address.port() == 0 ? "is not [IPV6]:PORT with a port from 1 to 65535" : null;
        }
        int colon = seed.indexOf(':');
        if (colon >= 0 && Address.parse(seed, 1) != null && seed.indexOf(':', colon + 1) >= 0)
            return "is an IPv6 address without brackets: write [IPV6]:PORT";
        String host = colon < 0 ? seed : seed.substring(0, colon);
        if (colon >= 0 && !isPort(seed.substring(colon + 1))) return "is not HOST:PORT with a port from 1 to 65535";
        if (!NAME.matcher(host).matches()) return "is not HOST:PORT: \"" + host + "\" cannot be the name of a host";
        if (ADDRESS_LIKE.matcher(host).matches() && Address.parse(host, 1) == null)
            return "is not HOST:PORT: " + host + " is no IPv4 address";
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
