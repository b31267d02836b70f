package dev.grapevine.transport.engine;

import dev.grapevine.core.Address;
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Envelope;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Keeps at most one connection per peer to send on, opened on demand by either side and closed when idle. If too many
 * are open, the least recently used idle one makes room, or the new one waits. A relay that sends plaintext may have a
 * second one for {@linkplain #sendEncrypted encrypted packets}.
 */
final class ConnectionPool {
    static final int MAX_OPENED = 48;

    private static final int MAX_WAITING = 1024;
    private static final int MAX_RECENT_FAILURES = 256;

    /** Receives what the pool learns about peers. */
    interface Listener {
        /** Handles a packet body. Returns false if it is malformed. */
        boolean onPacket(PooledConnection connection, Stream stream, ByteBuffer body);

        /** A connection that this node opened has reached the peer, or one could not be opened or has stalled. */
        void onTcpResult(Address peer, boolean works);

        /** Returns whether to give up a connection that has made no progress since then. */
        boolean givesUp(Address peer, long stalledSinceNanos);

        /** Returns whether reliable messages can reach the peer without a connection. */
        boolean hasOtherWay(Address peer);

        /** Reliable messages that were written may not have arrived. */
        void onLost(Address peer);

        /** Reliable messages were never written, because the connection could not be opened in time. */
        void onUnsent(Address peer, List<Encodable> messages);
    }

    private record Dial(Address peer, Envelope envelope, PooledConnection connection) {}

    final Listener listener;

    private final TransportContext context;
    private final Streams streams;
    private final Map<Address, PooledConnection> byPeer = new LinkedHashMap<>();
    private final Map<Address, PooledConnection> encryptedByPeer = new LinkedHashMap<>();
    private final Set<PooledConnection> opened = new LinkedHashSet<>();
    private final Set<PooledConnection> accepted = new LinkedHashSet<>();
    private final Queue<Dial> waiting = new ArrayDeque<>();
    private final LinkedHashMap<Address, Long> failedNanos = new LinkedHashMap<>();

    ConnectionPool(TransportContext context, Streams streams, Listener listener) {
        this.context = context;
        this.streams = streams;
        this.listener = listener;
    }

    /** Returns the connection to send on; null if a new one is needed. */
    @Nullable
    PooledConnection find(Address peer) {
        PooledConnection connection = byPeer.get(peer);
        if (connection == null || !connection.mayBeClosedByPeer() && !connection.leadsElsewhere(peer))
            return connection;
        byPeer.remove(peer);
        return null;
    }

    boolean isReady(Address peer) {
        PooledConnection connection = find(peer);
        return connection != null && connection.isReady();
    }

    long backlogBytes(Address peer) {
        PooledConnection connection = byPeer.get(peer);
        return connection == null ? 0 : connection.backlogBytes();
    }

    /** Sends messages as one packet. Returns false if there is no room for them. */
    boolean send(Address peer, Encodable messages, boolean isReliable) {
        PooledConnection connection = find(peer);
        if (connection == null) {
            if (!mayDial(peer, isReliable)) return false;
            connection = dial(peer, context.envelope);
            byPeer.put(peer, connection);
        }
        return connection.send(messages, isReliable);
    }

    /** Sends a best-effort packet with the shared key, although the other connections of this node are plaintext. */
    void sendEncrypted(Address peer, Encodable messages) {
        PooledConnection connection = encryptedByPeer.get(peer);
        if (connection == null) {
            if (!mayDial(peer, false)) return;
            connection = dial(peer, context.keyedEnvelope());
            encryptedByPeer.put(peer, connection);
        }
        connection.send(messages, false);
    }

    private boolean mayDial(Address peer, boolean isReliable) {
        Long failed = failedNanos.get(peer);
        boolean backsOff = !isReliable && failed != null && context.nowNanos - failed < context.timeoutNanos;
        return !backsOff && waiting.size() < MAX_WAITING;
    }

    private PooledConnection dial(Address peer, Envelope envelope) {
        PooledConnection connection = new PooledConnection(context, streams, this, peer);
        waiting.add(new Dial(peer, envelope, connection));
        return connection;
    }

    /** Opens the waiting connections for which there is room. */
    void openWaiting() {
        while (!waiting.isEmpty() && (opened.size() < MAX_OPENED || closeIdlest(opened) || closeStuck())) {
            Dial next = waiting.remove();
            opened.add(next.connection);
            next.connection.open(next.peer, next.envelope);
        }
    }

    // Paused peers must not keep others from getting a connection.
    private boolean closeStuck() {
        PooledConnection stuck =
                opened.stream().filter(PooledConnection::isStuck).findFirst().orElse(null);
        if (stuck != null) stuck.close();
        return stuck != null;
    }

    private static boolean closeIdlest(Set<PooledConnection> connections) {
        PooledConnection idlest = null;
        for (PooledConnection connection : connections)
            if (connection.isIdle() && (idlest == null || connection.activeNanos() < idlest.activeNanos()))
                idlest = connection;
        if (idlest != null) idlest.close();
        return idlest != null;
    }

    void onAccepted(long id, Address from) {
        if (streams.acceptedCount() >= Streams.MAX_ACCEPTED * 3 / 4) closeIdlest(accepted);
        streams.onAccepted(id, from, new PooledConnection(context, streams, this, null));
    }

    /** Stops sending on the connection to a process that has ended, unless that is still being opened. */
    void onPeerEnded(Address peer) {
        failedNanos.remove(peer);
        closeEnded(byPeer.get(peer));
        closeEnded(encryptedByPeer.get(peer));
    }

    private void closeEnded(@Nullable PooledConnection connection) {
        // One that is delivering right now is the new process's.
        if (connection != null && connection.isReady() && connection.activeNanos() < context.nowNanos)
            connection.close();
    }

    /** Closes the connections on which this node has named its address, because that has changed. */
    void closeReady() {
        for (PooledConnection connection : readyConnections()) connection.close();
    }

    /** Closes the connections on which messages would seem to come from a peer's former address. */
    void closeReady(Address former) {
        for (PooledConnection connection : readyConnections()) if (former.equals(connection.peer())) connection.close();
    }

    boolean isReceivingFrom(Address peer) {
        return readyConnections().stream()
                .anyMatch(connection -> peer.equals(connection.peer()) && connection.isReceiving());
    }

    private List<PooledConnection> readyConnections() {
        List<PooledConnection> ready = new ArrayList<>(opened);
        ready.addAll(accepted);
        ready.removeIf(connection -> !connection.isReady() || connection.peer() == null);
        return ready;
    }

    /** Switches the connections to members to the primary key. A tool may not have that key. */
    void clearKeyIds() {
        for (PooledConnection connection : readyConnections())
            if (connection.peer() instanceof Address peer && context.isLiveMember(peer)) connection.clearKeyIds();
    }

    /** Offers a connection on which a peer has sent something for the way back. */
    void adopt(Address peer, PooledConnection connection) {
        PooledConnection current = find(peer);
        if (current == null) byPeer.put(peer, connection);
    }

    long lastHandshakeEndNanos() {
        return opened.stream()
                .mapToLong(PooledConnection::handshakeEndNanos)
                .max()
                .orElse(0);
    }

    // ---- called by connections

    boolean onPacket(PooledConnection connection, Stream stream, ByteBuffer body) {
        if (stream.isAccepted()) accepted.add(connection);
        return listener.onPacket(connection, stream, body);
    }

    void onOpened(Address peer) {
        failedNanos.remove(peer);
        listener.onTcpResult(peer, true);
    }

    void onClosed(PooledConnection connection, boolean hasFailed, boolean hasLost, List<Encodable> unsent) {
        opened.remove(connection);
        accepted.remove(connection);
        Address peer = connection.peer();
        if (peer == null) return;
        byPeer.remove(peer, connection);
        encryptedByPeer.remove(peer, connection);
        if (hasFailed) {
            failedNanos.putLast(peer, context.nowNanos);
            while (failedNanos.size() > MAX_RECENT_FAILURES
                    || context.nowNanos - failedNanos.firstEntry().getValue() > context.timeoutNanos)
                failedNanos.pollFirstEntry();
            listener.onTcpResult(peer, false);
        }
        if (hasLost) listener.onLost(peer);
        if (!unsent.isEmpty()) listener.onUnsent(peer, unsent);
    }
}
