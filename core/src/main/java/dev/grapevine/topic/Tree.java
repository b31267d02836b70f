package dev.grapevine.topic;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.protocol.MemberSnapshot;
import dev.grapevine.topic.TopicMessage.Held;
import dev.grapevine.topic.TopicMessage.Urgency;
import dev.grapevine.topic.TopicTurn.Id;
import dev.grapevine.topic.TopicTurn.Timer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Maintains the broadcast trees, one per source: spreads messages along them, and changes links after announcements.
 */
final class Tree {
    private static final long MAX_LAG_NANOS = 3_000_000_000L;
    private static final int MAX_PLANNED = 1_000; // members; the plan of a larger tree takes too long
    private static final int EARLIER = 16; // best-effort messages to request before one that was missing
    private static final int BROKEN_OFF = 16; // missing messages at the end of a flow: more than a lost packet has
    private static final int OPTIMIZE_HOPS = 2; // a link that saves this many hops joins the tree

    private final TopicTurn turn;
    private final Contents contents;
    private final Store store;
    private final Repairs repairs;
    private final Pushes pushes;
    private MemberSnapshot roster = MemberSnapshot.EMPTY;
    private List<Member> live = List.of(); // in that roster
    private List<String> names = List.of(); // of these
    private int[][] links = {}; // between these

    Tree(TopicTurn turn, Contents contents, Store store, Repairs repairs, Pushes pushes) {
        this.turn = turn;
        this.contents = contents;
        this.store = store;
        this.repairs = repairs;
        this.pushes = pushes;
    }

    // ---- payloads

    /** Handles a received message. Returns its feed, or null if the message was not new. */
    @Nullable
    Feed onPayload(Address from, TopicMessage.Payload payload) {
        turn.payloadsReceived++;
        long key = payload.key();
        long sequence = payload.sequence();
        long bornNanos = turn.bornNanos(payload.ageMillis());
        Feed feed = turn.feeds.get(key);
        PublisherId source = feed == null ? payload.source() : feed.source;
        if (source == null) { // forgotten; the answer names it
            turn.send(from, new TopicMessage.Want(key, sequence, sequence, false));
            return null;
        }
        // All copies expire with the message, or old news would circulate forever.
        boolean expired = turn.nowNanos - bornNanos >= source.windowNanos();
        // Only the sender's word proves a loss. An answer that may have waited for this node is requested again.
        boolean isGone = payload.ageMillis() * 1_000_000L >= source.windowNanos();
        if (isGone && payload.asked() && source.guarantee().isReliable()) { // like all before it
            repairs.onGone(from, new TopicMessage.Gone(source, sequence, payload.ageMillis(), 0));
            return null;
        }
        if (feed == null) {
            if (expired || turn.isOwn(source)) return null; // forged
            if (payload.asked() && bornNanos <= turn.forgottenNanos) return null; // perhaps delivered before
            feed = open(source, sequence, bornNanos, from);
        }
        boolean requested = payload.asked();
        if (!requested) {
            plan(feed);
            feed.published(sequence, bornNanos);
        }
        if (feed.hasSeen(sequence) || feed.own) {
            if (!requested && !from.equals(feed.parent)) prune(feed, from);
            pushes.confirm(feed, from);
            return null;
        }
        if (expired || feed.isReliable() && feed.low > 0 && sequence > feed.low + Feed.AHEAD) return null;
        if (requested) repairs.answered(feed, sequence, from);
        if (requested && (bornNanos <= feed.sinceNanos || !feed.isReliable() && bornNanos < turn.linkedNanos)) {
            store.skip(feed, sequence); // messages from before this node joined do not concern it
            return null;
        }
        Repairs.Missing found = repairs.found(key, sequence);
        int hops = Math.min(payload.hops(), TopicMessage.MAX_HOPS - 1) + 1;
        if (!requested) {
            feed.pushedNanos = turn.nowNanos;
            // Small messages are late because of queues, and a longer wait for them would only cost time.
            boolean byStream = payload.bytes().length > turn.moment().maxDatagramBytes();
            long waited = byStream && found != null ? Math.min(MAX_LAG_NANOS, turn.nowNanos - found.sinceNanos) : 0;
            feed.lagNanos = Math.max(waited, feed.lagNanos * 7 / 8);
        }
        if (!requested && !isStraggler(feed, from) || found != null && found.graft) {
            adopt(feed, from);
            feed.hops = hops;
            feed.misses = 0;
        }
        long before = feed.highest;
        feed.see(sequence);
        Feed.Kept kept =
                new Feed.Kept(payload.bytes(), payload.content(), hops, from, !requested, bornNanos, turn.nowNanos);
        if (found != null) for (Address announcer : found.announcers) kept.knownBy(announcer);
        store.keep(feed, sequence, kept);
        store.deliver(feed, sequence);
        spread(feed, sequence, from);
        pushes.confirm(feed, from);
        if (!requested) {
            // Requested messages may lie between. For best effort, nothing else finds the missing ones.
            long known = feed.isReliable() ? before : feed.pushedTo;
            if (sequence > known + 1 && (before > 0 || !feed.isReliable()))
                repairs.gap(feed, known + 1, sequence - 1, from);
            feed.pushedTo = Math.max(feed.pushedTo, sequence);
        } else if (!feed.isReliable() && feed.kept.firstKey() == sequence) {
            repairs.gap(feed, sequence - EARLIER, sequence - 1, from);
        }
        Address parent = feed.parent;
        if (feed.isReliable() && parent != null && !parent.equals(from)) pushes.confirmNow(feed, parent, sequence);
        return feed;
    }

    /** The first message of a source has arrived. */
    private Feed open(PublisherId source, long sequence, long bornNanos, Address from) {
        Feed feed = store.open(source, bornNanos);
        // The first best-effort message to arrive need not be the oldest. Slightly older ones may still come.
        if (!feed.isReliable()) {
            store.skip(feed, Math.max(0, sequence - Feed.APART));
            // A member has missed the messages before, unless they are older than itself. The last of them shows.
            boolean isNew = turn.nowNanos < turn.linkedNanos + turn.settings.settleNanos();
            feed.pushedTo = isNew ? sequence : sequence - 2;
        } else if (sequence > 1) repairs.requestBefore(feed, sequence, from);
        return feed;
    }

    /**
     * Gives links a place before a source's first message. All members with the same view plan the same tree. Where
     * views differ, announcements and requests correct it.
     */
    void plan(Feed feed) {
        if (feed.hasLinks() || !isPlanned()) return;
        MemberSnapshot now = turn.moment().freshSnapshot();
        if (now != roster) {
            roster = now;
            live = now.members().stream().filter(Member::isLive).toList();
            names = live.stream().map(Member::name).toList();
            links = RingNeighbors.all(names);
        }
        int origin = names.indexOf(feed.source.origin());
        int self = names.indexOf(turn.self);
        if (origin < 0 || self < 0) return;
        for (Address peer : turn.neighbors) feed.link(peer).fresh = false;
        for (int child : RingNeighbors.children(links, origin, self)) {
            Address peer = live.get(child).address();
            if (turn.neighbors.contains(peer)) feed.link(peer).child = true;
        }
    }

    private boolean isPlanned() {
        return !turn.settings.partial() && turn.view <= MAX_PLANNED;
    }

    void spread(Feed feed, long sequence, @Nullable Address except) {
        Feed.Kept kept = feed.kept.get(sequence);
        if (kept == null) return;
        List<Address> others = new ArrayList<>();
        for (Feed.Link link : feed.links(turn.neighbors)) {
            Address peer = link.peer;
            if (peer.equals(except) || link.firstUnknown(sequence) > sequence || kept.isKnownBy(peer)) continue;
            if (peer.equals(feed.parent)) {
                // The parent did not bring this best-effort message, so it lacks the message and would push it later.
                // For reliable messages, a confirmation informs it.
                if (except != null && !feed.isReliable()) announceAtOnce(peer, feed, sequence, kept);
                continue;
            }
            if (link.child) {
                if (pushes.mayPush(peer, kept.bytes.length)) pushes.push(feed, sequence, kept, peer, false);
                else pushes.announce(peer, feed, sequence, kept.hops);
            } else if (link.fresh) { // at once: that neighbour may have no parent yet
                link.fresh = false;
                announceAtOnce(peer, feed, sequence, kept);
            } else {
                others.add(peer);
            }
        }
        for (Address peer : others) pushes.announce(peer, feed, sequence, kept.hops);
    }

    private void announceAtOnce(Address peer, Feed feed, long sequence, Feed.Kept kept) {
        turn.send(peer, new TopicMessage.Announce(Urgency.LAZY, List.of(new Held(feed.key, sequence, kept.hops))));
    }

    // ---- roles in the tree

    /** {@code from} pushed a new message and becomes the parent. */
    private void adopt(Feed feed, Address from) {
        Address before = feed.parent;
        if (from.equals(before)) return;
        feed.parent = from;
        leave(feed, from);
        if (turn.neighbors.contains(from)) feed.link(from).prunedNanos = Long.MIN_VALUE;
        // At once, so that the former parent does not push the next message too.
        if (before != null && turn.neighbors.contains(before)) prune(feed, before);
    }

    // This peer was pruned a moment ago and pushed before it knew. It will push no more.
    private boolean isStraggler(Feed feed, Address from) {
        Feed.Link link = feed.linkOrNull(from);
        return link != null
                && link.prunedNanos != Long.MIN_VALUE
                && turn.nowNanos - link.prunedNanos < turn.withDelay(2 * turn.settings.ackNanos());
    }

    private void prune(Feed feed, Address peer) {
        leave(feed, peer);
        if (turn.neighbors.contains(peer)) feed.link(peer).prunedNanos = turn.nowNanos;
        turn.send(peer, new TopicMessage.Prune(feed.key));
    }

    /** Sends announcements to that peer from now on, not payloads. */
    void leave(Feed feed, Address peer) {
        if (turn.neighbors.contains(peer)) feed.link(peer).child = false;
        PeerLink link = turn.peers.get(peer);
        if (link != null) link.settled(feed.key, 0, Long.MAX_VALUE);
    }

    /** Sends payloads to that peer from now on. */
    void graft(Feed feed, Address peer) {
        if (!turn.neighbors.contains(peer)) return;
        feed.link(peer).child = true;
        if (peer.equals(feed.parent)) feed.parent = null; // the peer is now below this node
    }

    void neighborDown(Address peer) {
        turn.neighbors.remove(peer);
        turn.peers.remove(peer);
        turn.timers.cancel(new Timer.Retry(peer));
        repairs.gone(peer);
        for (Feed feed : turn.feeds.values()) {
            feed.forget(peer);
            if (!peer.equals(feed.parent)) continue;
            feed.parent = null;
            rejoin(feed);
        }
    }

    /**
     * The parent is gone. Chooses a neighbour that was not further from the publisher, and so is not below this node.
     */
    private void rejoin(Feed feed) {
        Address best = null;
        int hops = feed.hops;
        for (Address peer : turn.neighbors) {
            Feed.Link link = feed.linkOrNull(peer);
            if (link == null || link.hops < 0 || link.child) continue;
            if (link.hops < hops || best == null && link.hops == hops) {
                best = peer;
                hops = link.hops;
            }
        }
        if (best == null) return; // the next announcement will rebuild the link
        adopt(feed, best);
        turn.send(best, new TopicMessage.Want(feed.key, feed.low + 1, feed.highest + 64, true));
    }

    // ---- announcements

    void onAnnounced(Address from, Urgency urgency, Held held) {
        Feed feed = turn.feeds.get(held.source());
        long first = held.first();
        if (feed != null) {
            feed.heldBy(from, held);
            PeerLink link = turn.peers.get(from);
            if (link != null) link.settled(feed.key, first, held.sequence());
            if (feed.own || feed.hasSeen(held.sequence())) onKnown(feed, from, urgency, held);
            if (feed.own) return;
            first = Math.max(first, feed.low + 1);
        }
        for (long sequence = first; sequence <= held.sequence(); sequence++)
            if (feed == null || !feed.hasSeen(sequence))
                onMissing(feed, from, urgency, new Id(held.source(), sequence), held.hops());
        if (feed != null && feed.isReliable() && held.sequence() - feed.highest >= BROKEN_OFF)
            repairs.brokenOff(feed, first, held.sequence());
    }

    private void onKnown(Feed feed, Address from, Urgency urgency, Held held) {
        Feed.Kept kept = feed.kept.get(held.sequence());
        if (kept != null) {
            if (held.before() == 0) kept.knownBy(from);
            contents.heldBy(from, held.hops(), kept);
        }
        if (urgency == Urgency.CONFIRM) pushes.confirmNow(feed, from, held.sequence());
        else if (kept != null && !feed.own && turn.neighbors.contains(from)) optimize(feed, from, held, kept);
    }

    private void onMissing(@Nullable Feed feed, Address from, Urgency urgency, Id id, int hops) {
        // The parent announces what it does not push, because too much is on its way or it does not know this child.
        if (urgency == Urgency.CONFIRM || feed != null && from.equals(feed.parent)) {
            repairs.requestAgain(id, from, urgency == Urgency.LAZY);
            return;
        }
        boolean rooted = feed != null && feed.parent != null && turn.neighbors.contains(feed.parent);
        if (!rooted && isPlanned()) { // the planned parent probably brings it
            repairs.missing(id, from, turn.settings.retryNanos());
            return;
        }
        if (!rooted && turn.neighbors.contains(from) && repairs.requestAtOnce(id, from)) return;
        // A whole branch misses a message that was lost above it. The node nearest to the publisher should request it
        // first.
        long delay = turn.settings.graftNanos() + Math.min(hops, 32) * turn.settings.ackNanos();
        if (feed != null) delay += 2 * feed.lagNanos; // large messages arrive long after their announcements
        repairs.missing(id, from, delay);
    }

    /** The announcement took a shorter path than the payload: that link replaces the parent's. */
    private void optimize(Feed feed, Address from, Held held, Feed.Kept kept) {
        Feed.Link link = feed.link(from);
        link.hops = held.hops();
        Address parent = feed.parent;
        if (parent == null || from.equals(parent) || !kept.pushed || !kept.from.equals(parent)) return;
        if (link.child || !turn.neighbors.contains(parent)) return;
        if (held.sequence() != feed.highest || kept.hops - (held.hops() + 1) < OPTIMIZE_HOPS) return;
        adopt(feed, from);
        turn.send(from, new TopicMessage.Want(feed.key, feed.highest + 1, feed.highest + 1, true));
    }
}
