package dev.grapevine.agent.health;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * The server that a check contacts.
 *
 * @param host a name, which stands for all its addresses, or an IP address without brackets
 */
record Target(String host, int port) {
    /** One try at one address. */
    @FunctionalInterface
    interface Attempt<T> {
        /** @param connectMillis this address's share of the remaining time, {@code > 0} */
        T run(InetSocketAddress address, int connectMillis) throws IOException, InterruptedException;
    }

    /** Parses {@code HOST:PORT}. As in Go, an empty host is the local one. */
    static Target parse(String text) throws IOException {
        int colon = text.lastIndexOf(':');
        if (colon < 0) throw new IOException(text + " has no port");
        return of(text.substring(0, colon), Integer.parseInt(text.substring(colon + 1)));
    }

    static Target of(String host, int port) {
        return new Target(host.isEmpty() ? "localhost" : host.replaceAll("^\\[|]$", ""), port);
    }

    /** Returns {@code HOST:PORT} as in a URL. */
    String authority() {
        return (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
    }

    /** Tries the host's addresses in turn until one can be reached. If none can, it throws the first failure. */
    <T> T tryAddresses(long deadlineNanos, Attempt<T> attempt) throws IOException, InterruptedException {
        List<InetAddress> addresses = addresses();
        IOException first = null;
        for (int i = 0; i < addresses.size(); i++)
            try {
                int share = Math.max(1, remainingMillis(deadlineNanos) / (addresses.size() - i));
                return attempt.run(new InetSocketAddress(addresses.get(i), port), share);
            } catch (SocketException | SocketTimeoutException unreachable) {
                if (first == null) first = unreachable;
            }
        throw Objects.requireNonNull(first);
    }

    private List<InetAddress> addresses() throws UnknownHostException {
        List<InetAddress> addresses = new ArrayList<>(List.of(InetAddress.getAllByName(host)));
        // RFC 6761, section 6.3; many hosts files list only one of the two.
        if (host.equalsIgnoreCase("localhost"))
            for (String loopback : List.of("127.0.0.1", "::1")) addresses.add(InetAddress.getByName(loopback));
        return addresses.stream().distinct().toList();
    }

    /** Returns the time until a deadline of {@link System#nanoTime}, {@code > 0}. */
    static int remainingMillis(long deadlineNanos) throws SocketTimeoutException {
        long nanos = deadlineNanos - System.nanoTime();
        if (nanos <= 0) throw new SocketTimeoutException();
        return (int) Math.ceilDiv(nanos, 1_000_000);
    }
}
