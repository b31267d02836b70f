package dev.grapevine.cassandra;

import dev.grapevine.cassandra.wire.Digest;
import dev.grapevine.core.Address;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A node that the observer polls, and the state of that exchange. */
final class Peer {
    private static final long MIN_BACKOFF_NANOS = 5_000_000_000L;
    private static final long MAX_BACKOFF_NANOS = 300_000_000_000L;
    private static final int CONVICTION_SECONDS = 19; // phi reaches 8 after 18.4 mean intervals of a second

    /** An outstanding request. */
    record Request(long id, boolean isEcho, boolean isFull, Map<Address, Digest> digests, long deadlineNanos) {}

    final Address dialed;
    Address identity; // the address that it reports for itself

    @Nullable
    Request request;

    @Nullable
    ConnectFailure failure;

    boolean echoReceived;
    boolean ackReceived;
    long clockSkewMillis; // its clock minus ours
    private long notBeforeNanos;
    private long backoffNanos = MIN_BACKOFF_NANOS;

    final Map<Address, Integer> behind = new LinkedHashMap<>(); // version lag per endpoint
    final Set<Address> missing = new LinkedHashSet<>();
    final Map<Address, String> statuses = new LinkedHashMap<>();

    Peer(Address dialed) {
        this.dialed = dialed;
        this.identity = dialed;
    }

    boolean isReady(long nowNanos) {
        return request == null && nowNanos >= notBeforeNanos;
    }

    /** Returns whether the first contact has succeeded or failed. */
    boolean isContacted() {
        return ackReceived || failure != null;
    }

    void onFailure(ConnectFailure cause, long nowNanos) {
        request = null;
        failure = cause;
        if (cause.isLogged() && !ackReceived) backoffNanos = MAX_BACKOFF_NANOS;
        notBeforeNanos = nowNanos + backoffNanos;
        backoffNanos = Math.min(MAX_BACKOFF_NANOS, 2 * backoffNanos);
    }

    void onResponse() {
        request = null;
        failure = null;
        backoffNanos = MIN_BACKOFF_NANOS;
    }

    /** Cancels the backoff, because gossip shows that the node is up again. */
    void resetBackoff() {
        notBeforeNanos = 0;
        backoffNanos = MIN_BACKOFF_NANOS;
    }

    ClusterSnapshot.View view(EndpointTable table, long nowNanos) {
        Set<Address> down = new LinkedHashSet<>();
        for (EndpointEntry endpoint : table.all()) {
            long seconds =
                    (nowNanos - endpoint.lastHeartbeatNanos) / 1_000_000_000 + behind.getOrDefault(endpoint.address, 0);
            if (endpoint.mayBeUp() && seconds >= CONVICTION_SECONDS && !endpoint.address.equals(identity))
                down.add(endpoint.address);
        }
        Set<Address> unknown = new LinkedHashSet<>(missing);
        unknown.removeIf(endpoint -> table.get(endpoint) == null);
        return new ClusterSnapshot.View(identity, failure, clockSkewMillis, down, unknown, Map.copyOf(statuses));
    }
}
