package dev.grapevine.agent.http;

import io.javalin.http.Context;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.eclipse.jetty.ee10.servlet.ServletContextRequest;
import org.eclipse.jetty.io.Connection;

/**
 * Limits the connections of each client address, so that one client cannot use up the memory and connections of all.
 * A connection counts from its first request until it is closed. Consul calls this {@code http_max_conns_per_client}.
 */
final class ConnectionLimit {
    private final int limit;
    private final Map<String, Set<Connection>> admitted = new HashMap<>(); // by address; guarded by this

    /** @param limit 0 for none */
    ConnectionLimit(int limit) {
        this.limit = limit;
    }

    /** @throws HttpException 429 if the request's connection exceeds the limit, which then is closed */
    void check(Context context) {
        Connection connection = ServletContextRequest.getServletContextRequest(context.req())
                .getConnectionMetaData()
                .getConnection();
        String address = context.req().getRemoteAddr();
        if (limit == 0 || admit(address, connection)) return;
        context.header("Connection", "close");
        throw new HttpException(
                429,
                address + " has too many concurrent connections: close some, or raise http.max-connections-per-client ("
                        + limit + ")");
    }

    private synchronized boolean admit(String address, Connection connection) {
        Set<Connection> connections = admitted.computeIfAbsent(address, key -> new HashSet<>());
        if (connections.contains(connection)) return true;
        if (connections.size() >= limit) return false;
        connections.add(connection);
        connection.addEventListener(new Connection.Listener() {
            @Override
            public void onClosed(Connection closed) {
                release(address, closed);
            }
        });
        if (!connection.getEndPoint().isOpen()) release(address, connection); // closed before the listener was added
        return true;
    }

    private synchronized void release(String address, Connection connection) {
        Set<Connection> connections = admitted.get(address);
        if (connections != null && connections.remove(connection) && connections.isEmpty()) admitted.remove(address);
    }
}
