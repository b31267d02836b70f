package dev.grapevine.runtime;

import dev.grapevine.core.Address;
import dev.grapevine.core.Input;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import org.jspecify.annotations.Nullable;

/** The UDP socket of one machine. Used only on the event loop. */
final class DatagramPort implements Ready {
    // Packets read per pass, so that one flooded socket cannot starve the others. It is roughly the number of small
    // packets that fit in a socket buffer, so that a seed keeps up with a burst of joins.
    private static final int BATCH = 128;

    private final Runner runner;
    private final DatagramChannel channel;
    private final DatagramFilter filter;
    private @Nullable InetSocketAddress lastFrom; // the JDK returns the same object for consecutive packets of one peer
    private @Nullable Address lastAddress;

    DatagramPort(Runner runner, DatagramChannel channel, DatagramFilter filter) {
        this.runner = runner;
        this.channel = channel;
        this.filter = filter;
    }

    @Override
    public void ready(int operations) {
        ByteBuffer received = runner.loop().received();
        for (int i = 0; i < BATCH; i++) {
            InetSocketAddress from;
            try {
                from = (InetSocketAddress) channel.receive(received.clear());
            } catch (IOException closed) {
                return; // closed while handling an earlier packet, or an earlier send failed
            }
            if (from == null) return;
            Address peer = address(from);
            if (!passes(peer, false)) {
                runner.counters().add(Counter.DROPPED_BY_FILTER, 1);
                continue;
            }
            runner.counters().add(Counter.DATAGRAMS_IN, 1);
            runner.counters().add(Counter.DATAGRAM_BYTES_IN, received.position());
            runner.give(new Input.Datagram(peer, received.flip()));
            if (!channel.isOpen()) return;
        }
        runner.loop().moreIsWaiting();
    }

    @Override
    public void due(long nowNanos) {
        throw new IllegalStateException("a datagram socket has no deadline");
    }

    void send(Address to, ByteBuffer packet) {
        Counters counters = runner.counters();
        int sizeBytes = packet.remaining();
        if (!passes(to, true)) {
            counters.add(Counter.DROPPED_BY_FILTER, 1);
            return;
        }
        try {
            if (channel.send(packet, runner.loop().addresses().of(to)) == 0 && sizeBytes > 0) {
                counters.add(Counter.DROPPED_BUFFER_FULL, 1);
                return;
            }
        } catch (IOException | IllegalArgumentException failed) {
            // Port zero, wrong address family, no route, or too large. The protocol treats it as packet loss.
            counters.add(Counter.DROPPED_SEND_FAILED, 1);
            return;
        }
        counters.add(Counter.DATAGRAMS_OUT, 1);
        counters.add(Counter.DATAGRAM_BYTES_OUT, sizeBytes);
    }

    private boolean passes(Address peer, boolean outgoing) {
        try {
            return filter.passes(peer, outgoing);
        } catch (Throwable fault) { // must not kill an event loop that other nodes share
            RuntimeLog.LOG.error("{}: the filter of datagrams threw; one is dropped", runner.settings().name, fault);
            return false;
        }
    }

    @SuppressWarnings("ReferenceEquality") // a cache miss only allocates an equal address
    private Address address(InetSocketAddress from) {
        Address known = lastAddress;
        if (from == lastFrom && known != null) return known;
        Address made = NetAddresses.address(from);
        lastFrom = from;
        lastAddress = made;
        return made;
    }

    void close() throws IOException {
        channel.close();
    }
}
