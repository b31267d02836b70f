package dev.grapevine.system;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;

/** Forwards connections to a local port, counts their requests, and can swallow their bytes as a dead host does. */
final class TcpProxy implements AutoCloseable {
    private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private final List<Socket> sockets = new CopyOnWriteArrayList<>();
    private final Set<Socket> silent = ConcurrentHashMap.newKeySet();
    private final AtomicInteger requests = new AtomicInteger();
    private volatile boolean isSilent;

    TcpProxy(int target) throws IOException {
        Thread.ofPlatform().daemon().start(() -> accept(target));
    }

    int port() {
        return listener.getLocalPort();
    }

    /** Returns how often a client has sent something. */
    int requests() {
        return requests.get();
    }

    /** Lets the open connections fall silent for good, without closing them. */
    void silenceOpenConnections() {
        silent.addAll(sockets);
    }

    /** Sets whether new connections are silent from their start. */
    void silenceNewConnections(boolean isSilent) {
        this.isSilent = isSilent;
    }

    private void accept(int target) {
        try {
            while (true) {
                Socket client = listener.accept();
                Socket server = new Socket(InetAddress.getLoopbackAddress(), target);
                sockets.addAll(List.of(client, server));
                if (isSilent) silent.addAll(List.of(client, server));
                Thread.ofPlatform().daemon().start(() -> forward(client, server, requests::incrementAndGet));
                Thread.ofPlatform().daemon().start(() -> forward(server, client, () -> {}));
            }
        } catch (IOException closed) {
            // The test is over.
        }
    }

    private void forward(Socket from, Socket to, Runnable onBytes) {
        byte[] buffer = new byte[16_384];
        try (from;
                to) {
            to.setTcpNoDelay(true);
            for (int length; (length = from.getInputStream().read(buffer)) > 0; ) {
                onBytes.run();
                if (!silent.contains(from)) to.getOutputStream().write(buffer, 0, length);
            }
        } catch (IOException closed) {
            // by the other direction
        }
    }

    @Override
    public void close() throws IOException {
        listener.close();
        for (Socket socket : sockets) socket.close();
    }
}
