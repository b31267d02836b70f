package dev.grapevine.topic;

import dev.grapevine.core.Address;
import dev.grapevine.core.CoverageProbe;
import dev.grapevine.core.Limit;
import dev.grapevine.internal.Invariant;
import dev.grapevine.membership.Member;
import dev.grapevine.protocol.MemberSnapshot;
import dev.grapevine.topic.TopicContext.BatchId;
import dev.grapevine.topic.TopicContext.Timer;
import dev.grapevine.topic.TopicMessage.Available;
import dev.grapevine.topic.TopicMessage.Urgency;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Maintains one broadcast tree per publisher: forwards batches along it, and grafts and prunes links. */
final class BroadcastTree {
    // A choice between O(N) memory and computing the links again for the next publisher.
    private static final long TREES_IDLE_NANOS = 10_000_000_000L;

    private static final int BACKFILL_BATCHES = 16; // best-effort batches to request before one that was missing
    private static final int STALL_THRESHOLD =
            16; // missing batches at the end of a burst; more than fit in one lost packet
    private static final int OPTIMIZE_HOPS = 2; // a link that saves this many hops is grafted
    // What a backup link between zones adds to the hop count, per level. It is more than the depth of a tree, so the
    // usual optimization moves the tree off such a link as soon as another one delivers.
    private static final int BACKUP_HOPS = 24;

    private final TopicContext context;

    private final MessageStore store;
    private final GapRepair gapRepair;
    private final Sender sender;
    private final Acks acks;
    private final FlowControl flow;
    private MemberSnapshot snapshot = MemberSnapshot.EMPTY;
    private PrecomputedTrees trees = PrecomputedTrees.NONE; // of that snapshot
    private long treesUsedNanos;

    BroadcastTree(
            TopicContext context, MessageStore store, GapRepair gapRepair, Sender sender, Acks acks, FlowControl flow) {
        this.context = context;

        this.store = store;
        this.gapRepair = gapRepair;
        this.sender = sender;
        this.acks = acks;
        this.flow = flow;
    }

    // ---- payloads

    /**
     * Handles a received batch. Returns its log, or null if the batch was not new. One that is dropped is acked too.
     * Otherwise it would fill the sender's window and count as in transit, so that nothing after it is requested.
     */
    @Nullable
    PublisherLog onPayload(Address from, TopicMessage.Payload payload) {
        Batch data = payload.batch();
        context.payloadsReceived += data.runs().presentCount();
        long key = payload.key();
        long number = data.number();
        long publishedNanos = context.publishedNanos(payload.ageMillis());
        long publishedByNanos = context.nowNanos - payload.minAgeMillis() * 1_000_000L;
        PublisherLog log = context.logs.get(key);
        PublisherId publisher = log == null ? payload.publisher() : log.publisher;
        if (publisher == null) { // the log was evicted; the response carries the publisher id
            acks.ackWithoutLog(key, from, number);
            gapRepair.requestAgain(new BatchId(key, number), from, false);
            return null;
        }
        // All copies expire together, or old batches would circulate indefinitely.
        boolean expired = context.nowNanos - publishedNanos >= publisher.windowNanos();
        // After a long pause its age would be a guess, which other members would adopt. A later copy has the true one.
        boolean isUnusable =
                expired || publisher.guarantee().isReliable() && context.maxQueuedNanos() > TopicProtocol.CUT_OFF_NANOS;
        // Only the age that is no guess proves a loss. A response that aged in a local queue is requested again.
        boolean isGone = context.nowNanos - publishedByNanos >= publisher.windowNanos();
        if (isGone && publisher.guarantee().isReliable()) { // all earlier batches have expired too
            gapRepair.onGone(
                    from, new TopicMessage.Gone(publisher, data.end(), payload.minAgeMillis(), 0, data.topicEnds()));
            log = context.logs.get(key);
            if (log != null) acks.ackNow(log, from, number);
            else acks.ackWithoutLog(key, from, number);
            return null;
        }
        if (log == null && context.isLocal(publisher)) return null; // forged in this node's name
        if (isUnusable && (log == null || !log.hasSeen(number) && !log.local)) {
            if (log != null) acks.ackNow(log, from, number);
            else acks.ackWithoutLog(key, from, number);
            if (publisher.guarantee().isReliable())
                gapRepair.addMissing(new BatchId(key, number), from, TopicContext.RESUME_NANOS);
            return null;
        }
        if (log == null) {
            if (payload.requested() && publishedNanos <= context.evictedBeforeNanos) {
                acks.ackWithoutLog(key, from, number);
                return null; // may have been delivered before its log was evicted
            }
            log = open(publisher, number, publishedNanos, from);
        }
        boolean requested = payload.requested();
        if (!requested) {
            precomputeTree(log);
            log.onPublished(data, publishedNanos);
        }
        if (log.hasSeen(number) || log.local) {
            if (!requested && !from.equals(log.parent)) prune(log, from);
            acks.onReceived(log, from, data);
            return null;
        }
        if (log.isReliable()
                && log.contiguousUpTo() > 0
                && Limit.BATCHES_AHEAD.crossedIf(number > log.contiguousUpTo() + context.maxAhead)) {
            acks.ackNow(log, from, number); // or such batches would fill the window that the catch-up needs
            return null;
        }
        if (requested) CoverageProbe.BATCH_REPAIRED.hit();
        if (requested) gapRepair.onResponse(log, number, from);
        if (requested && publishedNanos <= log.sinceNanos
                || precedesStart(log, payload, publishedNanos, publishedByNanos)) {
            // A member that asks for it learns this age, by which it tells a loss from a batch before its own time.
            log.onEvicted(publishedByNanos, 0);
            log.newestNanos = Math.max(log.newestNanos, publishedNanos);
            store.skip(log, data.end(), data.topicEnds()); // batches from before this node joined are not a loss
            acks.onReceived(log, from, data);
            return null;
        }
        GapRepair.Missing missing = gapRepair.onReceived(key, number);
        int hops = Math.min(hopsVia(from, key, payload.hops()), TopicMessage.MAX_HOPS - 1) + 1;
        if (!requested) {
            log.pushedNanos = context.nowNanos;
            // Small batches are late because of queueing, and waiting longer for them would only add latency.
            boolean isLarge = data.runs().presentBytes() > context.node().maxDatagramBytes();
            long waited = isLarge && missing != null
                    ? Math.min(GapRepair.MAX_LAG_NANOS, context.nowNanos - missing.sinceNanos)
                    : 0;
            log.lagNanos = Math.max(waited, log.lagNanos * 7 / 8);
        }
        if (!requested && !crossedPrune(log, from) || missing != null && missing.graft) {
            setParent(log, from);
            log.hops = hops;
            log.misses = 0;
        }
        long previousHighest = log.highest;
        PublisherLog.Retained batch =
                new PublisherLog.Retained(data, hops, from, !requested, publishedNanos, context.nowNanos);
        batch.guessedNanos = publishedByNanos - publishedNanos;
        if (missing != null) for (Address announcer : missing.announcers) batch.addHolder(announcer);
        Invariant.check(!log.local, "a publisher's own log takes no batch from a peer");
        store.retain(log, batch);
        forward(log, number, from);
        store.deliver(log, number);
        acks.onReceived(log, from, data);
        if (!requested) {
            // Look for a gap before this batch. Best-effort topics have no anti-entropy, so they compare with the
            // last push and ignore requested batches.
            long previous = log.isReliable() ? previousHighest : log.highestPushed;
            if (number > previous + 1 && (previousHighest > 0 || !log.isReliable()))
                gapRepair.onGap(log, previous + 1, number - 1, from);
            log.highestPushed = Math.max(log.highestPushed, number);
        } else if (!log.isReliable() && log.retained.firstKey() == number) {
            gapRepair.onGap(log, number - BACKFILL_BATCHES, number - 1, from);
        }
        Address parent = log.parent;
        if (log.isReliable() && parent != null && !parent.equals(from)) acks.ackNow(log, parent, number);
        return log;
    }

    /** Returns whether a batch is older than those that this node should deliver. */
    private boolean precedesStart(
            PublisherLog log, TopicMessage.Payload payload, long publishedNanos, long publishedByNanos) {
        if (publishedByNanos >= context.joinedNanos) return false;
        if (!log.isReliable()) return payload.requested();
        // If a newcomer began with one that is about to expire, the next could be gone before it arrives.
        // That holds for a push too, since a parent that catches up forwards what it fetches.
        long windowNanos = log.publisher.windowNanos();
        long marginNanos = Math.min(windowNanos / 10, TopicProtocol.CUT_OFF_NANOS);
        return context.nowNanos - publishedNanos > windowNanos - marginNanos
                && !log.gapFollowsMessage()
                && log.retained.lowerKey(payload.batch().number()) == null;
    }

    /** Returns a peer's hop count as it counts for this node. */
    private int hopsVia(Address peer, long publisher, int hops) {
        return hops + BACKUP_HOPS * context.topology.backupLevel(peer, publisher);
    }

    /** Creates the log for a publisher's first batch. */
    private PublisherLog open(PublisherId publisher, long number, long publishedNanos, Address from) {
        PublisherLog log = store.open(publisher, publishedNanos);
        // The first best-effort batch to arrive need not be the oldest. Slightly older ones may still come.
        if (!log.isReliable()) {
            long skipped = Math.max(0, number - context.reorderWindow);
            store.skip(
                    log,
                    new Position(skipped, skipped, 0, TopicSummary.ALL),
                    List.of()); // no loss is reported, so only the number matters
            // Unless this node has just joined, it may have missed earlier batches. Requesting the previous one shows
            // whether it has.
            boolean isNew = context.nowNanos < context.joinedNanos + context.settings.settleNanos();
            log.highestPushed = isNew ? number : number - 2;
        } else if (number > 1) gapRepair.requestBefore(log, number, from);
        return log;
    }

    /**
     * Precomputes the tree before a publisher's first batch. All members with the same view compute the same tree;
     * where views differ, announcements and grafts correct it.
     */
    void precomputeTree(PublisherLog log) {
        if (log.hasLinks() || !canPrecomputeTree()) return;
        MemberSnapshot current = context.node().freshSnapshot();
        if (current != snapshot) {
            snapshot = current;
            trees = new PrecomputedTrees(current.members());
        }
        treesUsedNanos = context.nowNanos;
        if (!trees.contains(log.publisher.origin()) || !trees.contains(context.self)) return;
        for (Address peer : context.neighbors) log.link(peer).unannounced = false;
        for (Member child : trees.children(log.publisher, context.self))
            if (context.neighbors.contains(child.address())) log.link(child.address()).child = true;
    }

    private boolean canPrecomputeTree() {
        return context.topology.isStable()
                && !context.limits.isExceeded(Limit.PRECOMPUTED_TREE_MEMBERS, context.liveMembers);
    }

    void forward(PublisherLog log, long number, @Nullable Address except) {
        PublisherLog.Retained batch = log.retained.get(number);
        if (batch == null) return;
        flow.onBatch(log, batch.data);
        for (PublisherLog.Link link : log.links(context.neighbors)) {
            Address peer = link.peer;
            if (peer.equals(except) || link.firstUnknown(number) > number || batch.isHeldBy(peer)) continue;
            if (peer.equals(log.parent)) {
                // The parent did not deliver this best-effort batch, so it lacks it and would push it later. For
                // reliable batches an ack tells it.
                if (except != null && !log.isReliable()) announceNow(peer, log, number, batch);
                continue;
            }
            if (link.child) {
                sender.push(log, batch.data, peer);
            } else if (link.unannounced) { // immediately, because that neighbor may have no parent yet
                link.unannounced = false;
                announceNow(peer, log, number, batch);
            } else {
                sender.announce(peer, log, number, batch.hops);
            }
        }
    }

    private void announceNow(Address peer, PublisherLog log, long number, PublisherLog.Retained batch) {
        context.send(
                peer, new TopicMessage.Announce(Urgency.LAZY, List.of(new Available(log.key, number, batch.hops))));
    }

    // ---- graft and prune

    /** Makes {@code from}, which pushed a new batch, the parent. */
    private void setParent(PublisherLog log, Address from) {
        Address previousParent = log.parent;
        if (from.equals(previousParent)) return;
        log.parent = from;
        makeLazy(log, from);
        if (context.neighbors.contains(from)) log.link(from).prunedNanos = Long.MIN_VALUE;
        // Prune immediately, so that the former parent does not push the next batch too.
        if (previousParent != null && context.neighbors.contains(previousParent)) prune(log, previousParent);
    }

    // Returns whether this push crossed a prune that was just sent to the peer.
    private boolean crossedPrune(PublisherLog log, Address from) {
        PublisherLog.Link link = log.linkOrNull(from);
        return link != null
                && link.prunedNanos != Long.MIN_VALUE
                && context.nowNanos - link.prunedNanos < context.withDelay(2 * context.settings.ackDelayNanos());
    }

    private void prune(PublisherLog log, Address peer) {
        makeLazy(log, peer);
        if (context.neighbors.contains(peer)) log.link(peer).prunedNanos = context.nowNanos;
        context.send(peer, new TopicMessage.Prune(log.key));
    }

    /**
     * Handles a child that has chosen another parent. A publisher keeps its last child: that parent can only be part of a
     * cycle, and without a link to wait for, the publisher would outrun all members.
     */
    void onPrune(PublisherLog log, Address child) {
        boolean mayPrune = !log.local;
        for (PublisherLog.Link link : log.links()) mayPrune |= link.child && !link.peer.equals(child);
        if (mayPrune) makeLazy(log, child);
    }

    /** Makes the link to that peer lazy. */
    private void makeLazy(PublisherLog log, Address peer) {
        if (context.neighbors.contains(peer)) {
            log.link(peer).child = false;
            log.link(peer).interest = TopicFilter.ALL;
        }
        sender.release(log, peer, 0, Long.MAX_VALUE);
    }

    /** Makes the link to that peer eager. */
    void graft(PublisherLog log, Address peer) {
        if (!context.neighbors.contains(peer)) return;
        log.link(peer).child = true;
        if (peer.equals(log.parent)) log.parent = null; // the peer is now below this node
    }

    void neighborDown(Address peer) {
        context.neighbors.remove(peer);
        context.peers.remove(peer);
        context.timers.cancel(new Timer.Retry(peer));
        for (PublisherLog log : context.logs.values()) {
            log.removeLink(peer);
            if (!peer.equals(log.parent)) continue;
            log.parent = null;
            replaceParent(log);
        }
    }

    /** Replaces a lost parent with a neighbor that was no further from the publisher, and so is not a descendant. */
    private void replaceParent(PublisherLog log) {
        Address best = null;
        int hops = log.hops;
        for (Address peer : context.neighbors) {
            PublisherLog.Link link = log.linkOrNull(peer);
            if (link == null || link.hops < 0 || link.child) continue;
            if (link.hops < hops || best == null && link.hops == hops) {
                best = peer;
                hops = link.hops;
            }
        }
        if (best == null) return; // the next announcement will rebuild the link
        CoverageProbe.PARENT_REPLACED.hit();
        setParent(log, best);
        context.send(best, new TopicMessage.Want(log.key, log.contiguousUpTo() + 1, log.highest + 64, true));
    }

    // ---- announcements

    void onAnnounced(Address from, Urgency urgency, Available available) {
        PublisherLog log = context.logs.get(available.publisher());
        long first = available.first();
        if (log != null) {
            log.onAnnounced(from, available);
            sender.release(log, from, first, available.number());
            if (log.local || log.hasSeen(available.number())) onAnnouncedSeen(log, from, urgency, available);
            if (log.local) return;
            first = Math.max(first, log.contiguousUpTo() + 1);
        }
        for (long number = first; number <= available.number(); number++)
            if (log == null || !log.hasSeen(number))
                onAnnouncedMissing(log, from, urgency, new BatchId(available.publisher(), number), available.hops());
        if (log != null && log.isReliable() && available.number() - log.highest >= STALL_THRESHOLD)
            gapRepair.onBurstStalled(log, first, available.number());
    }

    private void onAnnouncedSeen(PublisherLog log, Address from, Urgency urgency, Available available) {
        PublisherLog.Retained batch = log.retained.get(available.number());
        if (batch != null && available.before() == 0) batch.addHolder(from);
        if (urgency == Urgency.ACK_NEEDED) acks.ackNow(log, from, available.number());
        else if (batch != null && !log.local && context.neighbors.contains(from)) optimize(log, from, available, batch);
        if (batch != null
                && urgency == Urgency.LAZY
                && available.hops() - hopsVia(from, log.key, batch.hops) >= BACKUP_HOPS / 2)
            offerShorterPath(log, from);
    }

    /** Announces the newest batch to a neighbor behind a backup link. Otherwise only one end of a link announces. */
    private void offerShorterPath(PublisherLog log, Address peer) {
        Map.Entry<Long, PublisherLog.Retained> newest = log.retained.lastEntry();
        if (newest != null && context.neighbors.contains(peer) && !log.pushesTo(peer))
            announceNow(peer, log, newest.getKey(), newest.getValue());
    }

    private void onAnnouncedMissing(@Nullable PublisherLog log, Address from, Urgency urgency, BatchId id, int hops) {
        // The parent announces instead of pushing when it does not know this child.
        if (urgency == Urgency.ACK_NEEDED || log != null && from.equals(log.parent)) {
            gapRepair.requestAgain(id, from, urgency == Urgency.LAZY);
            return;
        }
        boolean hasParent = log != null && log.parent != null && context.neighbors.contains(log.parent);
        if (!hasParent && canPrecomputeTree()) { // the precomputed parent will probably push it
            gapRepair.addMissing(id, from, context.settings.ackTimeoutNanos());
            return;
        }
        boolean mayGraft = context.neighbors.contains(from) && context.topology.backupLevel(from, id.publisher()) == 0;
        if (!hasParent && mayGraft && gapRepair.requestWithGraft(id, from)) return;
        // A whole subtree misses a batch that was lost above it. The node closest to the publisher should request it
        // first.
        long delay = context.settings.graftTimeoutNanos() + Math.min(hops, 32) * context.settings.ackDelayNanos();
        if (log != null) delay += 2 * log.lagNanos; // large messages arrive long after their announcements
        gapRepair.addMissing(id, from, delay);
    }

    /** Grafts a link whose announcement took a shorter path than the payload, replacing the parent. */
    private void optimize(PublisherLog log, Address from, Available available, PublisherLog.Retained batch) {
        PublisherLog.Link link = log.link(from);
        link.hops = hopsVia(from, log.key, available.hops());
        Address parent = log.parent;
        if (parent == null || from.equals(parent) || !batch.pushed || !batch.from.equals(parent)) return;
        if (link.child || !context.neighbors.contains(parent)) return;
        if (available.number() != log.highest || batch.hops - (link.hops + 1) < OPTIMIZE_HOPS) return;
        setParent(log, from);
        CoverageProbe.TREE_SHORTENED.hit();
        context.send(from, new TopicMessage.Want(log.key, log.highest + 1, log.highest + 1, true));
    }

    /** Frees the links of all members, which only a new publisher needs. */
    void sweep() {
        if (context.nowNanos - treesUsedNanos < TREES_IDLE_NANOS) return;
        snapshot = MemberSnapshot.EMPTY;
        trees = PrecomputedTrees.NONE;
    }
}
