package dev.grapevine.runtime;

import dev.grapevine.core.Address;
import dev.grapevine.core.CloseReason;
import dev.grapevine.core.Input;
import dev.grapevine.internal.DeadlineHeap;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.NoRouteToHostException;
import java.net.StandardProtocolFamily;
import java.net.StandardSocketOptions;
import java.nio.channels.SelectionKey;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The TCP listener and connections of one machine. Used only on the event loop. */
final class TcpSockets implements LoopHandler {
    private static final int ACCEPT_BATCH = 64;
    private static final long ACCEPT_PAUSE_NANOS = 100_000_000;

    final MachineRunner runner;

    private final DeadlineHeap.Alarm<LoopHandler> alarm = new DeadlineHeap.Alarm<>(this);
    private final Map<Long, Connection> connections = new HashMap<>();
    private @Nullable ServerSocketChannel listener;
    private @Nullable SelectionKey key;
    private int inbound;
    private int outbound;
    private long lastAccepted;

    TcpSockets(MachineRunner runner, @Nullable ServerSocketChannel listener) {
        this.runner = runner;
        this.listener = listener;
    }

    void start() throws IOException {
        if (listener != null) key = runner.loop.register(listener, SelectionKey.OP_ACCEPT, this);
    }

    /** Goes on after {@link #close}. Stream ids are not reused. */
    void restart(@Nullable ServerSocketChannel next) throws IOException {
        listener = next;
        start();
    }

    /** Closes all connections, and tells the machine. */
    void resetAll() {
        for (Connection connection : new ArrayList<>(connections.values())) connection.reset();
    }

    @Nullable
    Connection find(long stream) {
        return connections.get(stream);
    }

    @Override
    public void onReady(int operations) {
        for (int i = 0; i < ACCEPT_BATCH && listener != null && listener.isOpen(); i++) {
            SocketChannel channel;
            try {
                channel = listener.accept();
            } catch (IOException e) {
                // Out of file descriptors. Back off, since the key stays ready and the event loop would spin.
                if (key != null && key.isValid()) key.interestOps(0);
                runner.loop.deadlines.set(alarm, System.nanoTime() + ACCEPT_PAUSE_NANOS);
                runner.counters.add(Counter.TCP_CONNECTIONS_REJECTED, 1);
                return;
            }
            if (channel == null) return;
            accept(channel);
        }
    }

    @Override
    public void onDeadline(long nowNanos) {
        runner.loop.deadlines.set(alarm, Long.MAX_VALUE);
        if (key != null && key.isValid()) key.interestOps(SelectionKey.OP_ACCEPT);
    }

    private void accept(SocketChannel channel) {
        try {
            if (inbound >= runner.settings.maxInboundStreams) {
                runner.counters.add(Counter.TCP_CONNECTIONS_REJECTED, 1);
                channel.setOption(StandardSocketOptions.SO_LINGER, 0);
                channel.close();
                return;
            }
            Address from = NetAddresses.address((InetSocketAddress) channel.getRemoteAddress());
            configure(channel);
            long id = --lastAccepted;
            Connection connection = new Connection(this, id, channel, from, false);
            connection.register();
            connections.put(id, connection);
            inbound++;
            runner.counters.add(Counter.TCP_CONNECTIONS_ACCEPTED, 1);
            runner.deliver(new Input.StreamAccepted(id, from));
        } catch (IOException e) {
            closeQuietly(channel);
        }
    }

    void open(long id, Address to, long timeoutNanos) {
        if (id <= 0 || connections.containsKey(id))
            throw new IllegalStateException("stream " + id + ": id is already in use");
        runner.counters.add(Counter.TCP_CONNECTIONS_OPENED, 1);
        if (outbound >= runner.settings.maxOutboundStreams || runner.isSuspended()) {
            failOpen(id, CloseReason.OVERLOADED);
            return;
        }
        SocketChannel channel = null;
        try {
            channel = SocketChannel.open(to.v6() ? StandardProtocolFamily.INET6 : StandardProtocolFamily.INET);
            configure(channel);
            boolean connected = channel.connect(runner.loop.addresses.of(to));
            Connection connection = new Connection(this, id, channel, to, !connected);
            connection.register();
            connections.put(id, connection);
            outbound++;
            if (connected) runner.loop.defer(connection::onConnected);
            else connection.connectWithin(timeoutNanos);
        } catch (IOException | IllegalArgumentException | UnsupportedOperationException e) {
            if (channel != null) closeQuietly(channel);
            failOpen(id, reason(e));
        }
    }

    private void failOpen(long id, CloseReason reason) {
        runner.counters.add(Counter.TCP_CONNECTIONS_FAILED, 1);
        runner.deliverLater(new Input.StreamClosed(id, reason));
    }

    /** Classifies a connect failure. The JDK exposes no errno, only exception types and messages. */
    static CloseReason reason(Exception e) {
        if (e instanceof NoRouteToHostException) return CloseReason.UNREACHABLE;
        String message = String.valueOf(e.getMessage());
        if (message.contains("unreachable") || message.contains("No route")) return CloseReason.UNREACHABLE;
        if (message.contains("timed out")) return CloseReason.TIMED_OUT;
        if (e instanceof ConnectException) return CloseReason.REFUSED;
        // Unchecked exceptions stand for an address that this JVM cannot use, such as IPv6 on an IPv4 stack.
        return e instanceof RuntimeException ? CloseReason.UNREACHABLE : CloseReason.RESET;
    }

    private static void configure(SocketChannel channel) throws IOException {
        channel.configureBlocking(false);
        channel.setOption(StandardSocketOptions.TCP_NODELAY, true); // messages are small and latency-sensitive
    }

    /** Removes a connection whose socket is closed. */
    void remove(long id) {
        if (connections.remove(id) == null) return;
        if (id < 0) inbound--;
        else outbound--;
    }

    void close() throws IOException {
        runner.loop.deadlines.remove(alarm);
        for (Connection connection : new ArrayList<>(connections.values())) connection.abandon();
        if (listener != null) listener.close();
    }

    static void closeQuietly(SocketChannel channel) {
        try {
            channel.close();
        } catch (IOException e) {
            // The connection is being discarded anyway.
        }
    }
}
