package dev.grapevine.serf.agent;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;

/**
 * Listens on the RPC port, and gives each client an {@link RpcSession} on its own thread. The threads are not virtual:
 * the first virtual thread that waits for a socket costs more than a connection.
 */
final class RpcServer implements AutoCloseable {
    private static final int MAX_CLIENTS = 256;

    final SerfAgent agent;
    final String authKey;
    final ScheduledExecutorService timer;
    private final ServerSocket listener;
    private final Set<RpcSession> sessions = ConcurrentHashMap.newKeySet();

    /**
     * Opens the port.
     *
     * @param authKey the secret that clients must send; empty for none
     */
    RpcServer(InetSocketAddress at, SerfAgent agent, String authKey, ScheduledExecutorService timer)
            throws IOException {
        this.agent = agent;
        this.authKey = authKey;
        this.timer = timer;
        this.listener = new ServerSocket(at.getPort(), 128, at.getAddress());
    }

    RpcServer start() {
        Thread.ofPlatform().name("rpc-accept").daemon(true).start(this::listen);
        return this;
    }

    /** The port that the system picked, if none was given. */
    int port() {
        return listener.getLocalPort();
    }

    private void listen() {
        while (!listener.isClosed()) {
            try {
                serve(listener.accept());
            } catch (IOException failed) {
                if (listener.isClosed()) return;
                agent.log().error("agent.ipc: Failed to accept client: " + failed.getMessage());
                // Probably out of file descriptors: do not spin until one is free.
                java.util.concurrent.locks.LockSupport.parkNanos(100_000_000);
            }
        }
    }

    private void serve(Socket socket) throws IOException {
        if (sessions.size() >= MAX_CLIENTS) {
            agent.log().warn("agent.ipc: refused a client: " + MAX_CLIENTS + " are connected");
            socket.close();
            return;
        }
        RpcSession session = new RpcSession(socket, this);
        agent.count("agent.ipc.accept");
        agent.log().info("agent.ipc: Accepted client: " + session.peer());
        sessions.add(session);
        Thread.ofPlatform().name("rpc-" + session.peer()).daemon(true).start(() -> {
            try {
                session.run();
            } finally {
                sessions.remove(session);
            }
        });
    }

    @Override
    public void close() {
        try {
            listener.close();
        } catch (IOException failed) {
            agent.log().warn("agent.ipc: closing: " + failed.getMessage());
        }
        for (RpcSession session : sessions) session.close();
    }
}
