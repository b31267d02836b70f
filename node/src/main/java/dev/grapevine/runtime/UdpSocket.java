package dev.grapevine.runtime;

import dev.grapevine.core.Address;
import dev.grapevine.core.Input;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.BufferOverflowException;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.nio.channels.SelectionKey;
import org.jspecify.annotations.Nullable;

/** The UDP socket of one machine. Used only on the event loop. */
final class UdpSocket implements LoopHandler {
    // Packets read per pass, so that one flooded socket cannot starve the others. It is roughly the number of small
    // packets that fit in a socket buffer, so that a seed keeps up with a burst of joins.
    private static final int BATCH = 128;
    private static final int MAX_DATAGRAM_BYTES = 65_507; // over IPv4

    private final MachineRunner runner;
    private final DatagramChannel channel;
    private final DatagramFilter filter;
    private @Nullable InetSocketAddress lastFrom; // the JDK returns the same object for consecutive packets of one peer
    private @Nullable Address lastAddress;

    UdpSocket(MachineRunner runner, DatagramChannel channel, DatagramFilter filter) {
        this.runner = runner;
        this.channel = channel;
        this.filter = filter;
    }

    void start() throws IOException {
        runner.loop.register(channel, SelectionKey.OP_READ, this);
    }

    @Override
    public void onReady(int operations) {
        ByteBuffer received = runner.loop.received;
        for (int i = 0; i < BATCH; i++) {
            InetSocketAddress from;
            try {
                from = (InetSocketAddress) channel.receive(received.clear().limit(MAX_DATAGRAM_BYTES));
            } catch (IOException e) {
                return; // closed while handling an earlier packet, or an earlier send failed
            }
            if (from == null) return;
            Address peer = address(from);
            if (!passes(peer, false)) {
                runner.counters.add(Counter.DROPPED_BY_FILTER, 1);
                continue;
            }
            runner.counters.add(Counter.UDP_PACKETS_IN, 1);
            runner.counters.add(Counter.UDP_BYTES_IN, received.position());
            runner.deliver(new Input.Datagram(peer, received.flip()));
            if (!channel.isOpen()) return;
        }
        runner.loop.noteUnreadData();
    }

    void send(Address to, ByteBuffer packet) {
        CounterArray counters = runner.counters;
        int sizeBytes = packet.remaining();
        if (!passes(to, true)) {
            counters.add(Counter.DROPPED_BY_FILTER, 1);
            return;
        }
        try {
            if (channel.send(runner.loop.outgoing.clear().put(packet).flip(), runner.loop.addresses.of(to)) == 0
                    && sizeBytes > 0) {
                counters.add(Counter.DROPPED_BUFFER_FULL, 1);
                return;
            }
        } catch (IOException | IllegalArgumentException | BufferOverflowException e) {
            // Port zero, wrong address family, no route, or too large. The protocol treats it as packet loss.
            counters.add(Counter.DROPPED_SEND_FAILED, 1);
            return;
        }
        counters.add(Counter.UDP_PACKETS_OUT, 1);
        counters.add(Counter.UDP_BYTES_OUT, sizeBytes);
    }

    private boolean passes(Address peer, boolean outgoing) {
        try {
            return filter.passes(peer, outgoing);
        } catch (Throwable e) { // must not kill an event loop that other nodes share
            RuntimeLog.LOG.error("{}: packet filter threw an exception; dropping the packet", runner.settings.name, e);
            return false;
        }
    }

    @SuppressWarnings("ReferenceEquality") // a cache miss only allocates an equal address
    private Address address(InetSocketAddress from) {
        Address cached = lastAddress;
        if (from == lastFrom && cached != null) return cached;
        Address converted = NetAddresses.address(from);
        lastFrom = from;
        lastAddress = converted;
        return converted;
    }

    void close() throws IOException {
        channel.close();
    }
}
