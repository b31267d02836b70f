package dev.grapevine.cassandra.engine;

import dev.grapevine.cassandra.ClusterSnapshot;
import dev.grapevine.cassandra.EndpointState;
import dev.grapevine.cassandra.Liveness;
import dev.grapevine.cassandra.wire.Digest;
import dev.grapevine.cassandra.wire.Gossip;
import dev.grapevine.core.Address;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A guess at one node's view of the others, from how far its gossip state lags behind the latest. Cassandra does not
 * gossip which nodes it has marked down.
 */
final class InferredView {
    private static final long SECOND = 1_000_000_000L;
    private static final int CONVICTION_SECONDS = 19; // phi reaches 8 after 18.4 mean intervals of a second
    private static final long FIRST_REPLY_NANOS = 15 * SECOND; // a slow node's first reply can be this much later

    /** What a node knows of an endpoint. Only a full state reveals the status. */
    private record Known(
            int generation, int version, @Nullable String status) {}

    private record Reply(Map<Address, Known> known, boolean isFull, long atNanos) {}

    private final EndpointTable table;
    private final Map<Address, Long> behind = new HashMap<>(); // in versions, of which a node uses one per second
    private final Set<Address> missing = new LinkedHashSet<>();
    private final Map<Address, String> statuses = new LinkedHashMap<>();
    private boolean hasReplied;
    private @Nullable Reply first; // until there is a second

    InferredView(EndpointTable table) {
        this.table = table;
    }

    /** Takes the node's response to a SYN without digests. */
    void onFullState(Map<Address, EndpointState> states, long nowNanos) {
        Map<Address, Known> known = new HashMap<>();
        states.forEach((address, state) -> known.put(
                address,
                new Known(
                        state.generation(),
                        state.maxVersion(),
                        EndpointTable.withImpliedShutdown(state).statusName())));
        onReply(new Reply(known, true, nowNanos));
    }

    /** Takes the node's response to {@code sent}: it requests what it lacks, and sends what it has newer. */
    void onAck(Map<Address, Digest> sent, Gossip.Ack ack, long nowNanos) {
        Map<Address, Known> known = new HashMap<>();
        sent.forEach(
                (address, digest) -> known.put(address, new Known(digest.generation(), digest.maxVersion(), null)));
        ack.states()
                .forEach((address, state) ->
                        known.put(address, new Known(state.generation(), state.maxVersion(), null)));
        for (Digest requested : ack.digests())
            known.replace(
                    requested.endpoint(),
                    new Known(requested.maxVersion() > 0 ? requested.generation() : 0, requested.maxVersion(), null));
        onReply(new Reply(known, false, nowNanos));
    }

    private void onReply(Reply reply) {
        first = hasReplied ? null : reply;
        hasReplied = true;
        compare(reply, 0);
    }

    /**
     * Compares the node's first reply again, after the first reply of another node. Otherwise whichever side of a
     * partition responds first would seem to be up to date.
     */
    void reconsider(long nowNanos) {
        if (first != null) compare(first, (nowNanos - first.atNanos) / SECOND);
    }

    void expire(long nowNanos) {
        if (first != null && nowNanos - first.atNanos > FIRST_REPLY_NANOS) first = null;
    }

    private void compare(Reply reply, long ageSeconds) {
        behind.keySet().removeIf(address -> table.get(address) == null);
        for (EndpointEntry entry : table.all()) {
            Known known = reply.known.get(entry.address);
            if (known == null && !reply.isFull) continue;
            behind.remove(entry.address);
            missing.remove(entry.address);
            if (known == null || known.generation < entry.state.generation()) {
                missing.add(entry.address);
                statuses.remove(entry.address);
                continue;
            }
            long lag = (long) entry.state.maxVersion() - known.version - ageSeconds;
            if (lag > 0) behind.put(entry.address, lag);
            String status = known.status;
            if (status != null && !status.equals(entry.state.statusName()))
                statuses.put(entry.address, status.isEmpty() ? "none" : status);
            else if (status != null || known.version >= entry.state.statusVersion()) statuses.remove(entry.address);
        }
    }

    /** Returns the view of {@code peer}, the node whose replies this has taken. */
    ClusterSnapshot.View of(Peer peer, long nowNanos) {
        Set<Address> down = new LinkedHashSet<>();
        for (EndpointEntry entry : table.all()) {
            long staleSeconds = (nowNanos - entry.lastHeartbeatNanos) / SECOND + behind.getOrDefault(entry.address, 0L);
            boolean isStale = entry.liveness == Liveness.DOWN || staleSeconds >= CONVICTION_SECONDS;
            if (isStale && entry.mayBeUp() && !entry.address.equals(peer.identity)) down.add(entry.address);
        }
        missing.removeIf(address -> table.get(address) == null);
        statuses.keySet().removeIf(address -> table.get(address) == null);
        return new ClusterSnapshot.View(
                peer.identity,
                peer.failure,
                peer.clockSkewMillis,
                down,
                new LinkedHashSet<>(missing),
                Map.copyOf(statuses));
    }
}
