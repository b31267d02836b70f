package dev.grapevine.topic;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.protocol.MemberSnapshot;
import dev.grapevine.topic.TopicContext.MessageId;
import dev.grapevine.topic.TopicContext.Timer;
import dev.grapevine.topic.TopicMessage.Available;
import dev.grapevine.topic.TopicMessage.Urgency;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Maintains one broadcast tree per publisher: forwards messages along it, and grafts and prunes links. */
final class BroadcastTree {
    private static final long MAX_LAG_NANOS = 3_000_000_000L;
    private static final int MAX_PRECOMPUTED_MEMBERS = 1_000; // a larger tree takes too long to precompute
    private static final int BACKFILL_MESSAGES = 16; // best-effort messages to request before one that was missing
    private static final int STALL_THRESHOLD =
            16; // missing messages at the end of a burst; more than fit in one lost packet
    private static final int OPTIMIZE_HOPS = 2; // a link that saves this many hops is grafted

    private final TopicContext context;
    private final LargeMessages largeMessages;
    private final MessageStore store;
    private final GapRepair gapRepair;
    private final Sender sender;
    private MemberSnapshot snapshot = MemberSnapshot.EMPTY;
    private List<Member> live = List.of(); // live members of the snapshot
    private List<String> names = List.of(); // their names
    private int[][] links = {}; // their ring links, by index

    BroadcastTree(
            TopicContext context, LargeMessages largeMessages, MessageStore store, GapRepair gapRepair, Sender sender) {
        this.context = context;
        this.largeMessages = largeMessages;
        this.store = store;
        this.gapRepair = gapRepair;
        this.sender = sender;
    }

    // ---- payloads

    /** Handles a received message. Returns its log, or null if the message was not new. */
    @Nullable
    PublisherLog onPayload(Address from, TopicMessage.Payload payload) {
        context.payloadsReceived++;
        long key = payload.key();
        long sequence = payload.sequence();
        long publishedNanos = context.publishedNanos(payload.ageMillis());
        PublisherLog log = context.logs.get(key);
        PublisherId publisher = log == null ? payload.publisher() : log.publisher;
        if (publisher == null) { // the log was evicted; the response carries the publisher id
            context.send(from, new TopicMessage.Want(key, sequence, sequence, false));
            return null;
        }
        // All copies expire together, or old messages would circulate indefinitely.
        boolean expired = context.nowNanos - publishedNanos >= publisher.windowNanos();
        // Only the age that the sender reports proves a loss. A response that aged in a local queue is requested again.
        boolean isGone = payload.ageMillis() * 1_000_000L >= publisher.windowNanos();
        if (isGone
                && payload.requested()
                && publisher.guarantee().isReliable()) { // all earlier messages have expired too
            gapRepair.onGone(from, new TopicMessage.Gone(publisher, sequence, payload.ageMillis(), 0));
            return null;
        }
        if (log == null) {
            if (expired || context.isLocal(publisher)) return null; // expired, or forged in this node's name
            if (payload.requested() && publishedNanos <= context.evictedBeforeNanos)
                return null; // may have been delivered before its log was evicted
            log = open(publisher, sequence, publishedNanos, from);
        }
        boolean requested = payload.requested();
        if (!requested) {
            precomputeTree(log);
            log.onPublished(sequence, publishedNanos);
        }
        if (log.hasSeen(sequence) || log.local) {
            if (!requested && !from.equals(log.parent)) prune(log, from);
            sender.scheduleAck(log, from);
            return null;
        }
        if (expired
                || log.isReliable() && log.contiguousUpTo > 0 && sequence > log.contiguousUpTo + PublisherLog.MAX_AHEAD)
            return null;
        if (requested) gapRepair.onResponse(log, sequence, from);
        if (requested
                && (publishedNanos <= log.sinceNanos || !log.isReliable() && publishedNanos < context.joinedNanos)) {
            store.skip(log, sequence); // messages from before this node joined are not a loss
            return null;
        }
        GapRepair.Missing missing = gapRepair.onReceived(key, sequence);
        int hops = Math.min(payload.hops(), TopicMessage.MAX_HOPS - 1) + 1;
        if (!requested) {
            log.pushedNanos = context.nowNanos;
            // Small messages are late because of queueing, and waiting longer for them would only add latency.
            boolean isLarge = payload.bytes().length > context.node().maxDatagramBytes();
            long waited =
                    isLarge && missing != null ? Math.min(MAX_LAG_NANOS, context.nowNanos - missing.sinceNanos) : 0;
            log.lagNanos = Math.max(waited, log.lagNanos * 7 / 8);
        }
        if (!requested && !crossedPrune(log, from) || missing != null && missing.graft) {
            setParent(log, from);
            log.hops = hops;
            log.misses = 0;
        }
        long previousHighest = log.highestSequence;
        log.markSeen(sequence);
        PublisherLog.Retained message = new PublisherLog.Retained(
                payload.bytes(), payload.content(), hops, from, !requested, publishedNanos, context.nowNanos);
        if (missing != null) for (Address announcer : missing.announcers) message.addHolder(announcer);
        store.retain(log, sequence, message);
        store.deliver(log, sequence);
        forward(log, sequence, from);
        sender.scheduleAck(log, from);
        if (!requested) {
            // Look for a gap before this message. Best-effort topics have no anti-entropy, so they compare with the
            // last push and ignore requested messages.
            long previous = log.isReliable() ? previousHighest : log.highestPushed;
            if (sequence > previous + 1 && (previousHighest > 0 || !log.isReliable()))
                gapRepair.onGap(log, previous + 1, sequence - 1, from);
            log.highestPushed = Math.max(log.highestPushed, sequence);
        } else if (!log.isReliable() && log.retained.firstKey() == sequence) {
            gapRepair.onGap(log, sequence - BACKFILL_MESSAGES, sequence - 1, from);
        }
        Address parent = log.parent;
        if (log.isReliable() && parent != null && !parent.equals(from)) sender.ackNow(log, parent, sequence);
        return log;
    }

    /** Creates the log for a publisher's first message. */
    private PublisherLog open(PublisherId publisher, long sequence, long publishedNanos, Address from) {
        PublisherLog log = store.open(publisher, publishedNanos);
        // The first best-effort message to arrive need not be the oldest. Slightly older ones may still come.
        if (!log.isReliable()) {
            store.skip(log, Math.max(0, sequence - PublisherLog.REORDER_WINDOW));
            // Unless this node has just joined, it may have missed earlier messages. Requesting the previous one shows
            // whether it has.
            boolean isNew = context.nowNanos < context.joinedNanos + context.settings.settleNanos();
            log.highestPushed = isNew ? sequence : sequence - 2;
        } else if (sequence > 1) gapRepair.requestBefore(log, sequence, from);
        return log;
    }

    /**
     * Precomputes the tree before a publisher's first message. All members with the same view compute the same tree;
     * where views differ, announcements and grafts correct it.
     */
    void precomputeTree(PublisherLog log) {
        if (log.hasLinks() || !canPrecomputeTree()) return;
        MemberSnapshot current = context.node().freshSnapshot();
        if (current != snapshot) {
            snapshot = current;
            live = current.members().stream().filter(Member::isLive).toList();
            names = live.stream().map(Member::name).toList();
            links = RingNeighbors.allLinks(names);
        }
        int origin = names.indexOf(log.publisher.origin());
        int self = names.indexOf(context.self);
        if (origin < 0 || self < 0) return;
        for (Address peer : context.neighbors) log.link(peer).unannounced = false;
        for (int child : RingNeighbors.children(links, origin, self)) {
            Address peer = live.get(child).address();
            if (context.neighbors.contains(peer)) log.link(peer).child = true;
        }
    }

    private boolean canPrecomputeTree() {
        return context.topology.isStable() && context.liveMembers <= MAX_PRECOMPUTED_MEMBERS;
    }

    void forward(PublisherLog log, long sequence, @Nullable Address except) {
        PublisherLog.Retained message = log.retained.get(sequence);
        if (message == null) return;
        List<Address> lazyPeers = new ArrayList<>();
        for (PublisherLog.Link link : log.links(context.neighbors)) {
            Address peer = link.peer;
            if (peer.equals(except) || link.firstUnknown(sequence) > sequence || message.isHeldBy(peer)) continue;
            if (peer.equals(log.parent)) {
                // The parent did not deliver this best-effort message, so it lacks it and would push it later. For
                // reliable messages an ack tells it.
                if (except != null && !log.isReliable()) announceNow(peer, log, sequence, message);
                continue;
            }
            if (link.child) {
                if (sender.mayPush(peer, message.bytes.length)) sender.push(log, sequence, message, peer, false);
                else sender.announce(peer, log, sequence, message.hops);
            } else if (link.unannounced) { // immediately, because that neighbor may have no parent yet
                link.unannounced = false;
                announceNow(peer, log, sequence, message);
            } else {
                lazyPeers.add(peer);
            }
        }
        for (Address peer : lazyPeers) sender.announce(peer, log, sequence, message.hops);
    }

    private void announceNow(Address peer, PublisherLog log, long sequence, PublisherLog.Retained message) {
        context.send(
                peer, new TopicMessage.Announce(Urgency.LAZY, List.of(new Available(log.key, sequence, message.hops))));
    }

    // ---- graft and prune

    /** Makes {@code from}, which pushed a new message, the parent. */
    private void setParent(PublisherLog log, Address from) {
        Address previousParent = log.parent;
        if (from.equals(previousParent)) return;
        log.parent = from;
        makeLazy(log, from);
        if (context.neighbors.contains(from)) log.link(from).prunedNanos = Long.MIN_VALUE;
        // Prune immediately, so that the former parent does not push the next message too.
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

    /** Makes the link to that peer lazy. */
    void makeLazy(PublisherLog log, Address peer) {
        if (context.neighbors.contains(peer)) log.link(peer).child = false;
        PeerLink link = context.peers.get(peer);
        if (link != null) link.release(log.key, 0, Long.MAX_VALUE);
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
        gapRepair.onPeerDown(peer);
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
        setParent(log, best);
        context.send(best, new TopicMessage.Want(log.key, log.contiguousUpTo + 1, log.highestSequence + 64, true));
    }

    // ---- announcements

    void onAnnounced(Address from, Urgency urgency, Available available) {
        PublisherLog log = context.logs.get(available.publisher());
        long first = available.first();
        if (log != null) {
            log.onAnnounced(from, available);
            PeerLink link = context.peers.get(from);
            if (link != null) link.release(log.key, first, available.sequence());
            if (log.local || log.hasSeen(available.sequence())) onAnnouncedSeen(log, from, urgency, available);
            if (log.local) return;
            first = Math.max(first, log.contiguousUpTo + 1);
        }
        for (long sequence = first; sequence <= available.sequence(); sequence++)
            if (log == null || !log.hasSeen(sequence))
                onAnnouncedMissing(
                        log, from, urgency, new MessageId(available.publisher(), sequence), available.hops());
        if (log != null && log.isReliable() && available.sequence() - log.highestSequence >= STALL_THRESHOLD)
            gapRepair.onBurstStalled(log, first, available.sequence());
    }

    private void onAnnouncedSeen(PublisherLog log, Address from, Urgency urgency, Available available) {
        PublisherLog.Retained message = log.retained.get(available.sequence());
        if (message != null) {
            if (available.before() == 0) message.addHolder(from);
            largeMessages.addHolder(from, available.hops(), message);
        }
        if (urgency == Urgency.ACK_NEEDED) sender.ackNow(log, from, available.sequence());
        else if (message != null && !log.local && context.neighbors.contains(from))
            optimize(log, from, available, message);
    }

    private void onAnnouncedMissing(@Nullable PublisherLog log, Address from, Urgency urgency, MessageId id, int hops) {
        // The parent announces instead of pushing when its window is full or it does not know this child.
        if (urgency == Urgency.ACK_NEEDED || log != null && from.equals(log.parent)) {
            gapRepair.requestAgain(id, from, urgency == Urgency.LAZY);
            return;
        }
        boolean hasParent = log != null && log.parent != null && context.neighbors.contains(log.parent);
        if (!hasParent && canPrecomputeTree()) { // the precomputed parent will probably push it
            gapRepair.addMissing(id, from, context.settings.ackTimeoutNanos());
            return;
        }
        if (!hasParent && context.neighbors.contains(from) && gapRepair.requestWithGraft(id, from)) return;
        // A whole subtree misses a message that was lost above it. The node closest to the publisher should request it
        // first.
        long delay = context.settings.graftTimeoutNanos() + Math.min(hops, 32) * context.settings.ackDelayNanos();
        if (log != null) delay += 2 * log.lagNanos; // large messages arrive long after their announcements
        gapRepair.addMissing(id, from, delay);
    }

    /** Grafts a link whose announcement took a shorter path than the payload, replacing the parent. */
    private void optimize(PublisherLog log, Address from, Available available, PublisherLog.Retained message) {
        PublisherLog.Link link = log.link(from);
        link.hops = available.hops();
        Address parent = log.parent;
        if (parent == null || from.equals(parent) || !message.pushed || !message.from.equals(parent)) return;
        if (link.child || !context.neighbors.contains(parent)) return;
        if (available.sequence() != log.highestSequence || message.hops - (available.hops() + 1) < OPTIMIZE_HOPS)
            return;
        setParent(log, from);
        context.send(from, new TopicMessage.Want(log.key, log.highestSequence + 1, log.highestSequence + 1, true));
    }
}
