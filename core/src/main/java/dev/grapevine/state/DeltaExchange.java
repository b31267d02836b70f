package dev.grapevine.state;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.state.DeltaPacker.Backlog;
import dev.grapevine.state.StateMessage.Delta;
import dev.grapevine.state.StateMessage.Encoded;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Sends peers the updates that they lack if those fit a few datagrams, and applies the updates that peers send. Anything
 * larger is only offered, and the peer pulls it ({@link DeltaPuller}).
 */
final class DeltaExchange {
    private final ReplicaContext context;
    private final Outbox outbox;
    private final GossipRounds rounds;
    private final VersionRefuter refuter;
    private final FullReconciliation reconciliation;
    private final DeltaPuller puller;
    private final PullResponder pulls;
    private final StateStore store;
    private final SizeLimit limit;
    private final ZoneFallback zoneFallback;
    private long truncatedNanos = Long.MIN_VALUE / 2; // when the last truncated delta arrived

    DeltaExchange(
            ReplicaContext context,
            Outbox outbox,
            GossipRounds rounds,
            VersionRefuter refuter,
            FullReconciliation reconciliation,
            DeltaPuller puller,
            PullResponder pulls,
            SizeLimit limit,
            ZoneFallback zoneFallback) {
        this.zoneFallback = zoneFallback;
        this.limit = limit;
        this.context = context;
        this.outbox = outbox;
        this.rounds = rounds;
        this.refuter = refuter;
        this.reconciliation = reconciliation;
        this.puller = puller;
        this.pulls = pulls;
        store = context.store;
    }

    // ---- sending ----

    /** Answers a peer that has these versions, by origin hash. */
    void request(Address from, Map<Long, Long> versions) {
        offerStreams(from, versions);
        boolean isGossip = outbox.hasSpareGossipBytes();
        if (!isGossip && !outbox.hasBulkBytes()) pulls.onRequest(from, versions);
        else if (!sendIfSmall(from, versions, isGossip)) offer(from, versions.keySet(), false);
    }

    /**
     * Sends updates that a peer lacks but has not requested. Several nodes may notice at once, so unless they are few and
     * the budget is ample this sends only a digest, and the peer requests from one of them.
     */
    void push(Address to, Map<Long, Long> versions) {
        offerStreams(to, versions);
        if (versions.isEmpty() || outbox.hasSpareGossipBytes() && sendIfSmall(to, versions, true)) return;
        if (!outbox.pullsAwaitBudget) outbox.sendDigest(to, versions.keySet());
    }

    /** Removes the streams from {@code versions} and offers them: a single delta would be out of date at once. */
    private void offerStreams(Address to, Map<Long, Long> versions) {
        List<Long> streams =
                versions.keySet().stream().filter(puller::hasStream).toList();
        streams.forEach(versions::remove);
        offer(to, streams, true);
    }

    private void offer(Address to, Collection<Long> origins, boolean isStream) {
        List<Long> offered =
                origins.stream().filter(origin -> pulls.hasRoomFor(to, origin)).toList();
        if (!offered.isEmpty()) outbox.offer(to, offered, isStream);
    }

    private boolean sendIfSmall(Address to, Map<Long, Long> versions, boolean isGossip) {
        List<Backlog> backlog = pulls.backlog(to, versions);
        if (backlog.isEmpty()) return true;
        DeltaPacker packer = new DeltaPacker(store, outbox.datagramBytes, false);
        if (!packer.packSmall(backlog)) return false;
        for (Encoded delta : packer.finish(0)) {
            if (isGossip) outbox.send(to, delta);
            else outbox.sendBulk(to, delta, false);
        }
        return true;
    }

    // ---- receiving ----

    void onDelta(Address from, Delta delta) {

        outbox.chargeGossip(delta.broadcastBytes());
        boolean advanced = false;
        boolean missedTombstones = false;
        Set<StateKey> keysInMessage = new HashSet<>(); // keys in earlier segments; never iterated
        for (Segment segment : delta.segments()) {
            Origin origin = segment.origin();
            if (origin.equals(context.nodeStateOrigin)
                    || origin.equals(context.sharedOrigin)) { // about this node's own updates
                refuter.refuteIfForged(origin.hash(), segment.lastVersion());
                continue;
            }
            if (!context.members.accepts(origin)) {
                rounds.ignoreNonMember(origin);
                continue;
            }
            if (!limit.admits(segment)) {
                reconciliation.start(from); // it brings the deletes that follow in the log
                continue;
            }
            OriginLog log = store.logs.of(context.members.withSharedName(origin));
            long hashBefore = log.digest();
            missedTombstones |= segment.collected() > log.complete
                    && (log.maxVersion > 0 || zoneFallback.admits(from, origin.hash()));
            store.apply(segment, keysInMessage);
            if (log.digest() == hashBefore) continue;
            rounds.onAdvanced(log);
            advanced = true;
        }
        if (missedTombstones) reconciliation.start(from);
        if (advanced) rounds.extend(delta.broadcastBytes() > 0);
        // One that brings nothing is no progress: repeating it must not put off a full reconciliation.
        if (delta.more() && advanced) truncatedNanos = context.nowNanos;
        if (delta.broadcastBytes() == 0) puller.onDelta(from, delta, advanced);
    }

    /**
     * Returns whether the log may have a gap that ordinary gossip will not fill, as when the sender of a truncated delta
     * has died. A pull begins at the gap, and may not reach what a peer has beyond it.
     */
    boolean isStuck(OriginLog log) {
        Member writer =
                log.origin.shared() ? context.members.writer(log.origin) : context.members.get(log.origin.node());
        boolean isWriterAway = log.ended || writer == null || !writer.isLive();
        long timeoutNanos = 2 * Followers.SILENT_INTERVALS * context.settings.intervalNanos(); // two pulls
        // A large transfer is in progress. A full reconciliation now would send it twice.
        if (context.nowNanos - truncatedNanos <= timeoutNanos) return false;
        // While this origin's updates still arrive, they usually fill the gap.
        return (log.mayHaveGap() || isWriterAway && log.hasOutOfOrderUpdates())
                && context.nowNanos - log.changedNanos > timeoutNanos;
    }
}
