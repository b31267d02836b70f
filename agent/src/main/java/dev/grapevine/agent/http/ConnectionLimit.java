package dev.grapevine.agent.http;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.SocketChannelEndPoint;
import org.eclipse.jetty.server.internal.HttpConnection;
import org.eclipse.jetty.util.Callback;

/**
 * Limits the connections of each client address, so that one client cannot use up the memory and connections of all.
 * A connection counts from when it is accepted. Consul calls this {@code http_max_conns_per_client}.
 */
final class ConnectionLimit implements Connection.Listener {
    private final int limit;
    private final Map<Connection, InetAddress> admitted = new HashMap<>(); // guarded by this, like the counts
    private final Map<InetAddress, Integer> counts = new HashMap<>();

    ConnectionLimit(int limit) {
        this.limit = limit;
    }

    @Override
    public void onOpened(Connection connection) {
        // With TLS, there is a second connection inside the socket's.
        if (!(connection.getEndPoint() instanceof SocketChannelEndPoint socket)
                || !(socket.getRemoteSocketAddress() instanceof InetSocketAddress client)
                || admit(client.getAddress(), connection)) return;
        if (connection instanceof HttpConnection) socket.write(Callback.from(() -> socket.close()), rejection(client));
        else socket.close();
    }

    private ByteBuffer rejection(InetSocketAddress client) {
        String body = client.getHostString()
                + " has too many concurrent connections: close some, or raise http.max-connections-per-client (" + limit
                + ")\n";
        return StandardCharsets.US_ASCII.encode("HTTP/1.1 429 Too Many Requests\r\nConnection: close\r\n"
                + "Content-Type: text/plain\r\nContent-Length: " + body.length() + "\r\n\r\n" + body);
    }

    private synchronized boolean admit(InetAddress client, Connection connection) {
        if (counts.getOrDefault(client, 0) >= limit || !connection.getEndPoint().isOpen()) return false;
        counts.merge(client, 1, Integer::sum);
        admitted.put(connection, client);
        return true;
    }

    @Override
    public synchronized void onClosed(Connection connection) {
        InetAddress client = admitted.remove(connection);
        if (client != null && counts.merge(client, -1, Integer::sum) == 0) counts.remove(client);
    }
}
