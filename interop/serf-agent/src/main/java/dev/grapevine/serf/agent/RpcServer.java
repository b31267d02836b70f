package dev.grapevine.serf.agent;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;

/** Accepts RPC connections and runs an {@link RpcSession} for each on its own thread. */
final class RpcServer implements AutoCloseable {
    private static final int MAX_CLIENTS = 256;

    final SerfAgent agent;
    final String authKey;
    final ScheduledExecutorService timer;
    private final ServerSocket listener;
    private final Set<RpcSession> sessions = ConcurrentHashMap.newKeySet();

    /**
     * Binds the port.
     *
     * @param authKey the token that clients must send; empty for none
     */
    RpcServer(InetSocketAddress address, SerfAgent agent, String authKey, ScheduledExecutorService timer)
            throws IOException {
        this.agent = agent;
        this.authKey = authKey;
        this.timer = timer;
        this.listener = new ServerSocket(address.getPort(), 128, address.getAddress());
    }

    RpcServer start() {
        Thread.ofPlatform().name("rpc-accept").daemon(true).start(this::listen);
        return this;
    }

    /** Returns the bound port. */
    int port() {
        return listener.getLocalPort();
    }

    private void listen() {
        while (!listener.isClosed()) {
            try {
                serve(listener.accept());
            } catch (IOException | OutOfMemoryError e) {
                if (listener.isClosed()) return;
                agent.log().error("agent.ipc: Failed to accept client: " + e.getMessage());
                // Probably out of file descriptors or threads; back off instead of spinning.
                java.util.concurrent.locks.LockSupport.parkNanos(100_000_000);
            }
        }
    }

    private void serve(Socket socket) throws IOException {
        if (sessions.size() >= MAX_CLIENTS) {
            agent.log().warn("agent.ipc: rejected a client: " + MAX_CLIENTS + " are connected");
            socket.close();
            return;
        }
        RpcSession session = new RpcSession(socket, this);
        agent.count("agent.ipc.accept");
        agent.log().info("agent.ipc: Accepted client: " + session.peer());
        sessions.add(session);
        try {
            Thread.ofPlatform().name("rpc-" + session.peer()).daemon(true).start(() -> {
                try {
                    session.run();
                } finally {
                    sessions.remove(session);
                }
            });
        } catch (OutOfMemoryError e) { // the process's limit of threads
            sessions.remove(session);
            session.close();
            throw e;
        }
    }

    @Override
    public void close() {
        try {
            listener.close();
        } catch (IOException e) {
            agent.log().warn("agent.ipc: closing: " + e.getMessage());
        }
        for (RpcSession session : sessions) session.close();
    }
}
