package dev.grapevine.examples.dynamo.demo;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.DatagramChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A network that can be cut without root: a UDP proxy on loopback. Each node advertises a port of the proxy instead of its
 * own. TCP to that port is refused, so Grapevine sends everything over UDP, where the source port tells the sender.
 */
final class Network implements AutoCloseable {
    private final List<DatagramChannel> proxies = new ArrayList<>();
    private final Map<SocketAddress, Integer> nodeAt = new ConcurrentHashMap<>();
    private final Map<Integer, SocketAddress> addressOf = new ConcurrentHashMap<>();
    private volatile Set<Integer> cutOff = Set.of();

    Network(int nodes) throws IOException {
        for (int i = 0; i < nodes; i++) proxies.add(DatagramChannel.open().bind(new InetSocketAddress("127.0.0.1", 0)));
        for (int i = 0; i < nodes; i++) {
            int node = i;
            Thread.ofPlatform().daemon().start(() -> forwardTo(node));
        }
    }

    /** Returns the address at which the others reach a node. */
    String advertised(int node) {
        return "127.0.0.1:" + proxies.get(node).socket().getLocalPort();
    }

    /** Connects a node that listens on this port. */
    void connect(int node, int port) {
        SocketAddress address = new InetSocketAddress("127.0.0.1", port);
        addressOf.put(node, address);
        nodeAt.put(address, node);
    }

    /** Drops all packets between these nodes and the others. */
    void partition(Set<Integer> side) {
        cutOff = side;
    }

    void heal() {
        cutOff = Set.of();
    }

    private void forwardTo(int to) {
        ByteBuffer packet = ByteBuffer.allocate(65_536);
        while (proxies.get(to).isOpen()) {
            try {
                Integer from = nodeAt.get(proxies.get(to).receive(packet.clear()));
                SocketAddress target = addressOf.get(to);
                Set<Integer> side = cutOff;
                if (from != null && target != null && side.contains(from) == side.contains(to))
                    proxies.get(from).send(packet.flip(), target);
            } catch (ClosedChannelException e) {
                return;
            } catch (IOException e) {
                System.err.println("The proxy dropped a packet: " + e.getMessage());
            }
        }
    }

    @Override
    public void close() throws IOException {
        for (DatagramChannel proxy : proxies) proxy.close();
    }
}
