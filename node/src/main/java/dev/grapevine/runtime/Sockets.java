package dev.grapevine.runtime;

import dev.grapevine.core.Address;
import dev.grapevine.transport.TransportMode;
import java.io.IOException;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.net.StandardSocketOptions;
import java.nio.channels.DatagramChannel;
import java.nio.channels.ServerSocketChannel;
import org.jspecify.annotations.Nullable;

/**
 * The UDP socket and TCP listener of one machine. They are bound before the machine is created, since it needs its own
 * address. Ownership passes to the {@link SocketDriver}; until then, {@link #close} releases them.
 *
 * @param datagrams the UDP socket; null with {@link TransportMode#TCP}
 * @param listener the TCP listener; null for {@link #none}
 * @param address the bound address, with the actual port
 */
public record Sockets(
        @Nullable DatagramChannel datagrams, @Nullable ServerSocketChannel listener, Address address)
        implements AutoCloseable {
    // An ephemeral UDP port may be in use for TCP, in which case the bind is retried with another one.
    private static final int ATTEMPTS = 64;
    private static final int BACKLOG = 1_024;
    private static final int BUFFER_BYTES = 1 << 20; // the kernel may cap it

    /**
     * Binds UDP and TCP to the same port.
     *
     * @param at port {@code 0} picks one that is free for both
     * @throws IOException if the address is not local or the port is in use
     */
    public static Sockets bind(Address at) throws IOException {
        return bindBoth(at, false);
    }

    /**
     * Like {@link #bind}, but either wildcard address stands for all address families that the host and the JVM have.
     *
     * @param mode with {@link TransportMode#TCP}, no UDP socket is opened
     */
    public static Sockets bindDualStack(Address at, TransportMode mode) throws IOException {
        if (mode == TransportMode.AUTO) return bindBoth(at, at.isWildcard());
        ServerSocketChannel listener = listener(at, at.isWildcard());
        return new Sockets(null, listener, at.withPort(listener.socket().getLocalPort()));
    }

    /** Binds nothing, for a machine that only opens connections. */
    public static Sockets none() {
        return new Sockets(null, null, Address.loopback(0));
    }

    private static Sockets bindBoth(Address at, boolean allFamilies) throws IOException {
        for (int attempt = 1; ; attempt++) {
            DatagramChannel datagrams = datagrams(at, allFamilies);
            Address bound = at.withPort(((InetSocketAddress) datagrams.getLocalAddress()).getPort());
            try {
                return new Sockets(datagrams, listener(bound, allFamilies), bound);
            } catch (IOException e) {
                datagrams.close();
                if (at.port() != 0 || attempt == ATTEMPTS) throw e;
            }
        }
    }

    @Override
    public void close() throws IOException {
        try {
            if (datagrams != null) datagrams.close();
        } finally {
            if (listener != null) listener.close();
        }
    }

    private static DatagramChannel datagrams(Address at, boolean allFamilies) throws IOException {
        DatagramChannel channel = null;
        try {
            channel = allFamilies ? DatagramChannel.open() : DatagramChannel.open(family(at));
            channel.configureBlocking(false);
            channel.setOption(StandardSocketOptions.SO_RCVBUF, BUFFER_BYTES);
            channel.setOption(StandardSocketOptions.SO_SNDBUF, BUFFER_BYTES);
            channel.bind(local(at, allFamilies));
            return channel;
        } catch (IOException | UnsupportedOperationException e) {
            if (channel != null) channel.close();
            throw withAddress(e, "UDP", at);
        }
    }

    private static ServerSocketChannel listener(Address at, boolean allFamilies) throws IOException {
        ServerSocketChannel channel = null;
        try {
            channel = allFamilies ? ServerSocketChannel.open() : ServerSocketChannel.open(family(at));
            channel.configureBlocking(false);
            channel.bind(local(at, allFamilies), BACKLOG);
            return channel;
        } catch (IOException | UnsupportedOperationException e) {
            if (channel != null) channel.close();
            throw withAddress(e, "TCP", at);
        }
    }

    private static StandardProtocolFamily family(Address at) {
        return at.v6() ? StandardProtocolFamily.INET6 : StandardProtocolFamily.INET;
    }

    private static InetSocketAddress local(Address at, boolean allFamilies) {
        return allFamilies ? new InetSocketAddress(at.port()) : NetAddresses.socketAddress(at);
    }

    private static IOException withAddress(Exception e, String protocol, Address at) {
        IOException described = new BindException("cannot bind " + protocol + " " + at + ": " + e.getMessage());
        described.initCause(e);
        return described;
    }
}
