package dev.grapevine.agent.dns;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The UDP sockets of the DNS server. Clients accept a response only from the address that they asked, and Java cannot
 * tell which that was on a wildcard socket. So each local address gets a socket of its own, as in BIND. A query that
 * still reaches the wildcard socket shows that the host has a new address.
 */
final class UdpListeners implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(UdpListeners.class);
    private static final int MAX_QUERY_BYTES = 4_096;
    private static final long RESCAN_NANOS = 1_000_000_000;

    private final InetSocketAddress address;
    private final DatagramSocket main;
    private final BiFunction<InetAddress, byte[], byte[]> responder;
    private final Map<InetAddress, DatagramSocket> specific = new HashMap<>(); // guarded by this
    private long scannedNanos = System.nanoTime() - RESCAN_NANOS; // guarded by this

    /** @param responder returns the response to a client's query; empty for none. It is called on several threads */
    UdpListeners(InetSocketAddress address, BiFunction<InetAddress, byte[], byte[]> responder) throws IOException {
        this.address = address;
        this.responder = responder;
        main = new DatagramSocket(address);
        // Only after binding, so that a port in use is still an error.
        if (address.getAddress().isAnyLocalAddress()) main.setReuseAddress(true);
        scan();
        Thread.ofPlatform().daemon().name("dns").start(() -> serve(main, this::scan));
    }

    private synchronized void scan() {
        if (!address.getAddress().isAnyLocalAddress()
                || main.isClosed()
                || System.nanoTime() - scannedNanos < RESCAN_NANOS) return;
        scannedNanos = System.nanoTime();
        try {
            List<InetAddress> local = NetworkInterface.networkInterfaces()
                    .flatMap(NetworkInterface::inetAddresses)
                    .filter(own -> !own.isLinkLocalAddress() || own.getAddress().length == 4)
                    .toList();
            specific.forEach((own, socket) -> {
                if (!local.contains(own)) socket.close();
            });
            specific.keySet().retainAll(local);
            for (InetAddress own : local) if (!specific.containsKey(own)) listen(own);
        } catch (SocketException e) {
            LOG.debug("cannot list the local addresses: {}", e.toString());
        }
    }

    private void listen(InetAddress own) throws SocketException {
        DatagramSocket socket = new DatagramSocket(null);
        try {
            socket.setReuseAddress(true);
            socket.bind(new InetSocketAddress(own, address.getPort()));
        } catch (SocketException e) {
            socket.close();
            LOG.debug("cannot listen for DNS queries on {}: {}", own, e.toString());
            return;
        }
        specific.put(own, socket);
        Thread.ofVirtual().name("dns").start(() -> serve(socket, () -> {}));
    }

    private void serve(DatagramSocket socket, Runnable onQuery) {
        DatagramPacket packet = new DatagramPacket(new byte[MAX_QUERY_BYTES], MAX_QUERY_BYTES);
        while (!socket.isClosed()) {
            try {
                packet.setLength(MAX_QUERY_BYTES);
                socket.receive(packet);
                onQuery.run();
                byte[] response =
                        responder.apply(packet.getAddress(), Arrays.copyOf(packet.getData(), packet.getLength()));
                if (response.length > 0)
                    socket.send(new DatagramPacket(response, response.length, packet.getSocketAddress()));
            } catch (IOException | RuntimeException e) {
                if (!socket.isClosed()) LOG.debug("UDP DNS query failed: {}", e.toString());
            }
        }
    }

    @Override
    public synchronized void close() {
        main.close();
        specific.values().forEach(DatagramSocket::close);
    }
}
