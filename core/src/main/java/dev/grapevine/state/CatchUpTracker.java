package dev.grapevine.state;

import dev.grapevine.core.Address;
import dev.grapevine.transfer.ContentId;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Tells a peer's catch-up, the transfer of what was written before it joined or returned, from the replication of
 * current writes. Catch-up gets only the bandwidth that current writes leave, and does not count as congestion: slowing
 * down the writers would not make the backlog any smaller.
 */
final class CatchUpTracker {
    private static final int IDLE_INTERVALS = 100; // without a request for old data, until a peer has caught up
    private static final int BYTES_PER_KEY = 32;

    private final StateReplica replica;
    // None of these is iterated in a way that affects anything.
    private final Map<Address, Long> untilNanos = new HashMap<>();
    private final Map<Long, Long> oldVersions = new HashMap<>(); // by origin hash, as of the latest arrival
    private final Set<ContentId> oldValues = new HashSet<>();

    CatchUpTracker(StateReplica replica) {
        this.replica = replica;
    }

    /** Records the peers that have joined, restarted or returned. */
    void onArrivals(List<Address> peers) {
        StateStore store = replica.store;
        long bytes = store.largeValues.bytes() + (long) BYTES_PER_KEY * store.size();
        if (2 * bytes <= replica.budget.capacity()) return; // too little to delay anything
        for (Address peer : peers) extend(peer);
        oldVersions.clear();
        for (OriginLog log : store.logs.all()) oldVersions.put(log.origin.hash(), log.maxVersion);
        oldValues.clear();
        oldValues.addAll(store.largeValues.ids());
    }

    /** Forgets the peers that have caught up. */
    void expire() {
        untilNanos.values().removeIf(nanos -> nanos < replica.nowNanos);
        if (!untilNanos.isEmpty()) return;
        oldVersions.clear();
        oldValues.clear();
    }

    /** Returns whether a peer that has these versions, by origin hash, is catching up. */
    boolean lacksOldUpdates(Address peer, Map<Long, Long> versions) {
        // A newcomer's first request may overtake the announcement of its join.
        if (!isRecent(peer) && !replica.members.livePeers().contains(peer)) onArrivals(List.of(peer));
        if (!isRecent(peer)) return false;
        for (Map.Entry<Long, Long> version : versions.entrySet())
            if (version.getValue() < oldVersions.getOrDefault(version.getKey(), 0L)) return extend(peer);
        return false;
    }

    /** Returns whether sending this value to the peer is part of its catch-up. */
    boolean lacksOldValue(Address peer, ContentId id) {
        return isRecent(peer) && oldValues.contains(id) && extend(peer);
    }

    /** Returns whether a full reconciliation with this peer is part of its catch-up. */
    boolean isReconciling(Address peer) {
        return isRecent(peer) && extend(peer);
    }

    /** Returns whether this peer has arrived recently, and so may be catching up. */
    boolean isRecent(Address peer) {
        return !untilNanos.isEmpty() && untilNanos.getOrDefault(peer, Long.MIN_VALUE) >= replica.nowNanos;
    }

    private boolean extend(Address peer) {
        untilNanos.put(peer, replica.nowNanos + IDLE_INTERVALS * replica.settings.intervalNanos());
        return true;
    }
}
