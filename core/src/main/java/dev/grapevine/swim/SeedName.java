package dev.grapevine.swim;

import dev.grapevine.core.Address;
import java.util.List;

/**
 * A parsed seed.
 *
 * @param literal its address; empty if the host is a name
 */
record SeedName(String host, int port, List<Address> literal) {
    /** Parses {@code host:port}, a host or a literal address. */
    static SeedName parse(String text, int defaultPort) {
        Address literal = Address.parse(text, defaultPort);
        if (literal != null) return new SeedName(literal.host(), literal.port(), List.of(literal));
        int colon = text.lastIndexOf(':');
        return colon < 0
                ? new SeedName(text, defaultPort, List.of())
                : new SeedName(text.substring(0, colon), port(text, colon), List.of());
    }

    private static int port(String text, int colon) {
        try {
            int port = Integer.parseInt(text.substring(colon + 1));
            if (port > 0 && port <= 0xFFFF) return port;
        } catch (NumberFormatException e) {
            // reported below
        }
        throw new IllegalArgumentException("seed must be HOST:PORT: " + text);
    }

    boolean needsResolving() {
        return literal.isEmpty();
    }
}
