package dev.grapevine.state;

import dev.grapevine.core.Address;
import dev.grapevine.state.DeltaPacker.Backlog;
import dev.grapevine.state.StateMessage.Delta;
import dev.grapevine.state.StateMessage.Encoded;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Sends peers the updates that they lack if those fit a few datagrams, and applies the updates that peers send. Anything
 * larger is only offered, and the peer pulls it ({@link DeltaPuller}).
 */
final class DeltaExchange {
    private final StateReplica replica;
    private final StateStore store;
    private long truncatedNanos = Long.MIN_VALUE / 2; // when the last truncated delta arrived
    private boolean overCapacity;

    DeltaExchange(StateReplica replica) {
        this.replica = replica;
        store = replica.store;
    }

    // ---- sending ----

    /** Answers a peer that has these versions, by origin hash. */
    void request(Address from, Map<Long, Long> versions) {
        offerStreams(from, versions);
        boolean isGossip = replica.hasSpareGossipBytes();
        if (!isGossip && !replica.hasBulkBytes()) replica.pulls.onRequest(from, versions);
        else if (!sendIfSmall(from, versions, isGossip)) replica.scuttlebutt.offer(from, versions.keySet(), false);
    }

    /**
     * Sends updates that a peer lacks but has not requested. Several nodes may notice at once, so unless they are few and
     * the budget is ample this sends only a digest, and the peer requests from one of them.
     */
    void push(Address to, Map<Long, Long> versions) {
        offerStreams(to, versions);
        if (versions.isEmpty() || replica.hasSpareGossipBytes() && sendIfSmall(to, versions, true)) return;
        if (!replica.pulls.awaitsBudget()) replica.scuttlebutt.sendDigest(to, versions.keySet());
    }

    /** Removes the streams from {@code versions} and offers them: a single delta would be out of date at once. */
    private void offerStreams(Address to, Map<Long, Long> versions) {
        List<Long> streams =
                versions.keySet().stream().filter(replica::hasStream).toList();
        streams.forEach(versions::remove);
        if (!streams.isEmpty()) replica.scuttlebutt.offer(to, streams, true);
    }

    private boolean sendIfSmall(Address to, Map<Long, Long> versions, boolean isGossip) {
        List<Backlog> backlog = backlog(to, versions);
        if (backlog.isEmpty()) return true;
        DeltaPacker packer = new DeltaPacker(store, replica.datagramBytes, false);
        if (!packer.packSmall(backlog)) return false;
        for (Encoded delta : packer.finish(0)) {
            if (isGossip) replica.send(to, delta);
            else replica.sendBulk(to, delta, false);
        }
        return true;
    }

    /** Returns what a peer with these versions lacks. If it has missed collected tombstones, tells it so instead. */
    List<Backlog> backlog(Address peer, Map<Long, Long> versions) {
        List<Backlog> backlog = new ArrayList<>(versions.size());
        for (Map.Entry<Long, Long> version : versions.entrySet()) {
            OriginLog log = store.logs.get(version.getKey());
            long peerVersion = version.getValue();
            if (log == null || log.maxVersion <= peerVersion && !log.hasOutOfOrderUpdates()) continue;
            if (peerVersion < log.collected) {
                Segment notice = Segment.collectedNotice(log.origin, peerVersion, log.collected);
                replica.send(peer, new Delta(List.of(notice), false));
                return List.of();
            }
            backlog.add(new Backlog(log, Math.min(peerVersion, log.maxVersion)));
        }
        return backlog;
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
        replica.chargeGossip(delta.relayedBytes());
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
            OriginLog log = store.logs.of(replica.members.withSharedName(origin));
            long hashBefore = log.digest();
            missedTombstones |= segment.collected() > log.complete;
            store.apply(segment, keysInMessage);
            if (log.digest() == hashBefore) continue;
            replica.scuttlebutt.onAdvanced(log);
            advanced = true;
        }
        if (missedTombstones) replica.reconciliation.start(from);
        if (advanced) replica.onRemoteUpdate(delta.relayedBytes() > 0);
        // One that brings nothing is no progress: repeating it must not put off a full reconciliation.
        if (delta.more() && advanced) truncatedNanos = replica.nowNanos;
        if (delta.relayedBytes() == 0) replica.puller.onDelta(from, delta);
    }

    /** Returns whether the log may have a gap that ordinary gossip will not fill. */
    boolean isStuck(OriginLog log) {
        long timeoutNanos = 10 * replica.settings.intervalNanos();
        // A large transfer is in progress. A full reconciliation now would send it twice.
        if (replica.nowNanos - truncatedNanos <= timeoutNanos) return false;
        // While this origin's updates still arrive, they usually fill the gap.
        return (log.mayHaveGap() || log.ended && log.hasOutOfOrderUpdates())
                && replica.nowNanos - log.changedNanos > timeoutNanos;
    }
}
