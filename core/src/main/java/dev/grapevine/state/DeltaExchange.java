package dev.grapevine.state;

import dev.grapevine.core.Address;
import dev.grapevine.state.DeltaPacker.Backlog;
import dev.grapevine.state.StateMessage.Delta;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Sends peers the updates that they lack, within the byte budget, and applies the updates that peers send. */
final class DeltaExchange {
    private static final int MAX_PENDING = 256;
    private static final long BULK_BYTES = 256 << 10;
    private static final int MAX_BROADCAST_UPDATES = 64;
    private static final int BROADCAST_HEADER_BYTES = 40;

    private final StateReplica replica;
    private final StateStore store;
    // Peers waiting for each of our budgets.
    private final LinkedHashMap<Address, PendingRequest> pendingCurrent = new LinkedHashMap<>();
    private final LinkedHashMap<Address, PendingRequest> pendingCatchUp = new LinkedHashMap<>();
    private long lastTruncatedDeltaNanos; // when the last truncated delta arrived, 0 for never
    private boolean overCapacity;

    /** A peer's pending request: the version that it has, by origin. After {@code untilNanos} it retries elsewhere. */
    private record PendingRequest(Map<Long, Long> requests, long untilNanos) {}

    DeltaExchange(StateReplica replica) {
        this.replica = replica;
        store = replica.store;
    }

    // ---- sending ----

    /** Handles a peer's request for updates. Requests that are already queued go first. */
    void request(Address from, Map<Long, Long> requests) {
        boolean isCatchUp = replica.catchUp.lacksOldUpdates(from, requests);
        LinkedHashMap<Address, PendingRequest> pending = pending(isCatchUp);
        if (pending.isEmpty() && !isBudgetLow(isCatchUp)) {
            serve(from, requests, isCatchUp);
            return;
        }
        PendingRequest before = pending.get(from);
        if (before != null) before.requests().forEach(requests::putIfAbsent);
        if (pending.size() < MAX_PENDING || before != null)
            pending.put(from, new PendingRequest(requests, replica.nowNanos + 2 * replica.settings.intervalNanos()));
        scheduleServe(isCatchUp, 0);
    }

    private LinkedHashMap<Address, PendingRequest> pending(boolean isCatchUp) {
        return isCatchUp ? pendingCatchUp : pendingCurrent;
    }

    private void scheduleServe(boolean isCatchUp, long marginNanos) {
        replica.timers.set(
                isCatchUp ? StateReplica.Timer.SERVE_CATCH_UP : StateReplica.Timer.SERVE,
                replica.budget(isCatchUp).availableAtNanos(minSendBytes()) + marginNanos);
    }

    /**
     * Offers updates that a peer lacks but has not requested. Several nodes may notice at once, so when the budget is
     * low this sends only a digest, and the peer requests from one of them. Sends nothing while requests are queued.
     */
    void offer(Address to, Map<Long, Long> versions) {
        boolean isCatchUp = replica.catchUp.lacksOldUpdates(to, versions);
        if (hasSpareBytes(isCatchUp)) serve(to, versions, isCatchUp);
        else if (!hasPending(isCatchUp)) replica.scuttlebutt.sendDigest(to, versions.keySet());
    }

    /** Sends a peer the updates it lacks, within the budget. The peer requests the rest again. */
    private void serve(Address to, Map<Long, Long> requests, boolean isCatchUp) {
        List<Backlog> backlog = new ArrayList<>(requests.size());
        for (Map.Entry<Long, Long> request : requests.entrySet()) {
            OriginLog log = store.logs.get(request.getKey());
            long peerVersion = request.getValue();
            if (log == null || log.maxVersion <= peerVersion && !log.hasOutOfOrderUpdates()) continue;
            if (peerVersion < log.collected) { // tells the peer that it missed collected tombstones
                replica.send(
                        to, new Delta(List.of(Segment.collectedNotice(log.origin, peerVersion, log.collected)), false));
                return;
            }
            backlog.add(new Backlog(log, Math.min(peerVersion, log.maxVersion)));
        }
        if (backlog.isEmpty()) return;
        DeltaPacker packer = new DeltaPacker(store, replica.datagramBytes, false);
        boolean fits =
                packer.pack(backlog, Math.min(replica.budget(isCatchUp).available(replica.nowNanos), BULK_BYTES));
        boolean useTcp = packer.packed().size() > DeltaPacker.MAX_DATAGRAMS;
        for (StateMessage delta : packer.packed()) replica.send(to, delta, useTcp, isCatchUp);
        if (!isCatchUp) replica.flow.onExchange(replica.nowNanos, !fits);
    }

    /**
     * Broadcasts this node's newest small updates immediately; gossip repairs any loss. Each member forwards a
     * broadcast about once, so all of them charge it to their budgets.
     *
     * @return whether they were broadcast
     */
    boolean broadcast() {
        List<Backlog> backlogs = new ArrayList<>(2);
        boolean isSmall = true;
        for (Origin origin : List.of(replica.nodeStateOrigin, replica.sharedOrigin)) {
            OriginLog log = store.logs.get(origin);
            if (log == null || log.maxVersion == log.broadcastUpTo) continue;
            Backlog backlog = new Backlog(log, log.broadcastUpTo);
            isSmall &= backlog.pending() <= MAX_BROADCAST_UPDATES;
            for (Segment.Item item : store.itemsAfter(log, log.broadcastUpTo)) {
                if (!isSmall) break;
                isSmall = item.requireEntry().isSmall();
            }
            backlogs.add(backlog);
            log.broadcastUpTo = log.maxVersion;
        }
        if (replica.members.livePeers().isEmpty()) return false;
        // When the budget is low, gossip is cheaper, because it skips overwritten values.
        if (backlogs.isEmpty() || !isSmall || !hasSpareBytes()) return false;
        DeltaPacker packer = new DeltaPacker(store, replica.datagramBytes - BROADCAST_HEADER_BYTES, true);
        if (!packer.pack(backlogs, replica.datagramBytes) || packer.packed().size() > 1) return false;
        replica.broadcast(packer.packed().getFirst());
        return true;
    }

    /**
     * Returns the smallest budget worth sending with: a shorter delta costs the receiver another round to request the
     * rest.
     */
    long minSendBytes() {
        return Math.min(replica.datagramBytes, (long) (replica.budget.capacity() / 2));
    }

    /** Returns whether more than half of the budget is left. */
    boolean hasSpareBytes() {
        return hasSpareBytes(false);
    }

    private boolean hasSpareBytes(boolean isCatchUp) {
        ByteBudget budget = replica.budget(isCatchUp);
        return 2 * budget.available(replica.nowNanos) > budget.capacity();
    }

    boolean isBudgetLow() {
        return isBudgetLow(false);
    }

    private boolean isBudgetLow(boolean isCatchUp) {
        return replica.budget(isCatchUp).available(replica.nowNanos) < minSendBytes();
    }

    boolean hasPending(boolean isCatchUp) {
        return !pending(isCatchUp).isEmpty();
    }

    void servePending(boolean isCatchUp) {
        LinkedHashMap<Address, PendingRequest> pending = pending(isCatchUp);
        while (!pending.isEmpty() && !isBudgetLow(isCatchUp)) {
            Map.Entry<Address, PendingRequest> first = pending.pollFirstEntry();
            PendingRequest request = first.getValue();
            if (request.untilNanos() >= replica.nowNanos || pending.isEmpty())
                serve(first.getKey(), request.requests(), isCatchUp);
        }
        if (!pending.isEmpty()) scheduleServe(isCatchUp, 1);
    }

    // ---- receiving ----

    void onDelta(Address from, Delta delta) {
        long limit = replica.settings.maxBytes();
        if (store.largeValues.bytes() > 2 * limit) {
            if (!overCapacity) replica.publish(new StateEvent.CapacityExceeded(store.largeValues.bytes(), limit));
            overCapacity = true;
            return;
        }
        overCapacity = false;
        replica.charge(delta.relayedBytes());
        boolean advanced = false;
        boolean missedTombstones = false;
        Set<StateKey> keysInMessage = new HashSet<>(); // keys in earlier segments; never iterated
        for (Segment segment : delta.segments()) {
            Origin origin = segment.origin();
            if (origin.equals(replica.nodeStateOrigin)
                    || origin.equals(replica.sharedOrigin)) { // about this node's own updates
                replica.refuteIfForged(origin.hash(), segment.lastVersion());
                continue;
            }
            if (!replica.members.accepts(origin)) {
                replica.scuttlebutt.ignoreNonMember(origin);
                continue;
            }
            OriginLog log = store.logs.of(origin);
            long hashBefore = log.digest();
            missedTombstones |= segment.collected() > log.complete;
            store.apply(segment, keysInMessage);
            if (log.digest() == hashBefore) continue;
            log.changedNanos = replica.nowNanos;
            replica.scuttlebutt.onUpdatesArrived(origin);
            advanced = true;
        }
        if (missedTombstones) replica.reconciliation.start(from);
        if (advanced) replica.onRemoteUpdate(delta.relayedBytes() > 0);
        if (!delta.more()) return;
        lastTruncatedDeltaNanos = replica.nowNanos;
        replica.scuttlebutt.compareAll(from);
    }

    /** Returns whether the log may have a gap that ordinary gossip will not fill. */
    boolean isStuck(OriginLog log) {
        long timeoutNanos = 10 * replica.settings.intervalNanos();
        // A large transfer is in progress. A full reconciliation now would send it twice.
        if (lastTruncatedDeltaNanos > 0 && replica.nowNanos - lastTruncatedDeltaNanos <= timeoutNanos) return false;
        // While this origin's updates still arrive, they usually fill the gap.
        return (log.mayHaveGap() || log.ended && log.hasOutOfOrderUpdates())
                && replica.nowNanos - log.changedNanos > timeoutNanos;
    }
}
