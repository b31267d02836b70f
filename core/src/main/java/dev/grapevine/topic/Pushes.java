package dev.grapevine.topic;

import dev.grapevine.core.Address;
import dev.grapevine.topic.TopicMessage.Acked;
import dev.grapevine.topic.TopicMessage.Held;
import dev.grapevine.topic.TopicMessage.Payload;
import dev.grapevine.topic.TopicMessage.Urgency;
import dev.grapevine.topic.TopicTurn.Every;
import dev.grapevine.topic.TopicTurn.Id;
import dev.grapevine.topic.TopicTurn.Timer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Sends messages to peers by push, announcement or request, limits how many are on their way, and handles
 * confirmations.
 */
final class Pushes {
    /** Most messages on their way to one child; further ones wait. */
    static final int WINDOW_MESSAGES = 512;

    /** Most bytes of these messages; one larger message may still go. */
    static final long WINDOW_BYTES = 4 << 20;

    private static final int MAX_ANNOUNCED = 64;
    private static final int MAX_RUN = TopicMessage.MAX_ENTRIES / 4;
    private static final int BEST_EFFORT_PER_ACK = 32;
    private static final int FLOW = 3; // messages of one confirmation; more may follow at once
    private static final int MANY = 16; // messages whose sender must not wait longer
    private static final int MOST_ACK_WAITS = 2;
    private static final int MAX_SERVED = 256; // for one request
    private static final int MAX_SERVED_BYTES = 256 << 10;

    private final TopicTurn turn;
    private final Repairs repairs;

    Pushes(TopicTurn turn, Repairs repairs) {
        this.turn = turn;
        this.repairs = repairs;
    }

    // ---- payloads

    boolean mayPush(Address peer, int bytes) {
        PeerLink link = turn.peers.get(peer);
        if (link == null || link.flights.isEmpty()) return true;
        if (link.lagging) return false;
        if (link.flights.size() < WINDOW_MESSAGES && link.bytesInFlight + bytes <= WINDOW_BYTES) return true;
        link.lagging = true;
        return false;
    }

    void push(Feed feed, long sequence, Feed.Kept kept, Address to, boolean requested) {
        Feed.Link place = requested ? null : feed.linkOrNull(to);
        PublisherId source = place != null && place.isKnown() ? null : feed.source;
        int age = turn.ageMillis(kept.bornNanos - kept.sleptNanos);
        turn.send(to, new Payload(feed.key, source, sequence, kept.hops, age, requested, kept.bytes, kept.content));
        if (requested) return;
        long due = turn.nowNanos
                + turn.stretched(feed.isReliable() ? turn.settings.retryNanos() : turn.settings.graftNanos())
                + streamNanos(kept);
        PeerLink link = turn.peer(to);
        link.push(new PeerLink.Flight(feed.key, sequence, kept.bytes.length, turn.nowNanos, due));
        if (due < link.retryNanos) retryAt(link, due);
    }

    private void retryAt(PeerLink link, long nanos) {
        link.retryNanos = nanos;
        turn.timers.set(new Timer.Retry(link.address), nanos);
    }

    // A stream repairs losses itself, so wait until even a slow one must have finished.
    private long streamNanos(Feed.Kept kept) {
        return kept.bytes.length <= turn.moment().maxDatagramBytes() ? 0 : 5_000_000_000L + kept.bytes.length * 4_000L;
    }

    /** Sends the requested messages that are here, within the limit for one peer. */
    void give(Feed feed, Address to, long first, long last) {
        long gone = feed.goneFrom(first);
        if (feed.isReliable() && first <= gone)
            turn.send(to, new TopicMessage.Gone(feed.source, gone, turn.ageMillis(feed.goneNanos), (int)
                    Math.min(Integer.MAX_VALUE, feed.goneSleptNanos / 1_000_000)));
        PeerLink link = turn.peer(to);
        int served = 0;
        long bytes = 0;
        for (Map.Entry<Long, Feed.Kept> entry :
                feed.kept.subMap(first, true, last, true).entrySet()) {
            Feed.Kept kept = entry.getValue();
            long sequence = entry.getKey();
            if (served >= MAX_SERVED || served > 0 && bytes + kept.bytes.length > MAX_SERVED_BYTES) {
                repairs.sendTops(to, List.of(feed)); // so that the peer can request more
                return;
            }
            // The message is already on its way: the request crossed it, or is a repetition.
            long answerNanos = turn.withDelay(turn.settings.requestNanos() / 2) + streamNanos(kept);
            PeerLink.Flight flight = link.newest(feed.key, sequence, sequence);
            boolean pushed =
                    flight != null && turn.nowNanos - flight.sentNanos < turn.withDelay(turn.settings.ackNanos() / 2);
            if (pushed || link.wasServed(feed.key, sequence, turn.nowNanos - answerNanos)) continue;
            if (!link.mayServe(kept.bytes.length, WINDOW_BYTES, turn.settings.retryNanos(), turn.nowNanos)) return;
            push(feed, sequence, kept, to, true);
            if (flight != null) flight.isRepeated = true;
            link.served(feed.key, sequence, turn.nowNanos);
            kept.knownBy(to);
            served++;
            bytes += kept.bytes.length;
        }
    }

    // ---- announcements, collected for links outside a source's tree

    void announce(Address to, Feed feed, long sequence, int hops) {
        PeerLink link = turn.peer(to);
        if (link.lazy.isEmpty()) turn.setIfUnset(Every.FLUSH_LAZY, turn.nowNanos + turn.settings.lazyNanos());
        PeerLink.Run run = null;
        for (PeerLink.Run one : link.lazy) if (one.feed == feed) run = one;
        if (run == null || Math.abs(sequence - run.first) >= MAX_RUN) {
            run = new PeerLink.Run(feed, sequence);
            link.lazy.add(run);
        }
        run.first = Math.min(run.first, sequence);
        run.last = Math.max(run.last, sequence);
        run.count++;
        run.hops = hops;
        if (link.lazy.size() >= MAX_ANNOUNCED) flushLazy(link);
    }

    /**
     * The two ends of a link usually have the same news. So the one with the lower address announces first. The other
     * one waits for as long again, and then announces only what the peer has not. A child that confirms too little gets
     * no payloads, so it must not wait for its announcements.
     */
    void flushLazy() {
        Address self = turn.moment().self().address();
        for (PeerLink link : turn.peers.values()) {
            if (link.lazy.isEmpty()) continue;
            if (link.lazyWaits || link.lagging || self.compareTo(link.address) < 0) flushLazy(link);
            else {
                link.lazyWaits = true;
                turn.setIfUnset(Every.FLUSH_LAZY, turn.nowNanos + turn.settings.lazyNanos());
            }
        }
    }

    private void flushLazy(PeerLink link) {
        List<Held> held = new ArrayList<>();
        long named = 0;
        for (PeerLink.Run run : link.lazy) {
            long first = run.feed.firstUnknown(link.address, run.first, run.last);
            boolean whole = run.count == run.last - run.first + 1;
            while (first <= run.last) {
                long last = first;
                if (whole) last = run.last;
                else while (last < run.last && run.feed.kept.containsKey(last + 1)) last++;
                if (named + last - first >= TopicMessage.MAX_ENTRIES) {
                    turn.send(link.address, new TopicMessage.Announce(Urgency.LAZY, held));
                    held = new ArrayList<>();
                    named = 0;
                }
                if (whole || run.feed.kept.containsKey(first)) {
                    held.add(new Held(run.feed.key, last, run.hops, (int) (last - first)));
                    named += last - first + 1;
                }
                first = last + 1;
            }
        }
        link.lazy.clear();
        link.lazyWaits = false;
        if (!held.isEmpty()) turn.send(link.address, new TopicMessage.Announce(Urgency.LAZY, held));
    }

    // ---- confirmations

    void confirm(Feed feed, Address to) {
        PeerLink link = turn.peer(to);
        // For best-effort messages, only report progress now and then. This is enough to protect a slow receiver.
        if (!feed.isReliable()) {
            if (++link.unconfirmed < BEST_EFFORT_PER_ACK) return;
            link.unconfirmed = 0;
        } else link.unacked++;
        if (link.acksDue.isEmpty()) turn.setIfUnset(Every.FLUSH_ACKS, turn.nowNanos + turn.settings.ackNanos());
        link.acksDue.add(feed);
    }

    void confirmNow(Feed feed, Address to, long sequence) {
        List<Long> others = sequence > feed.low ? List.of(sequence) : List.of();
        turn.send(to, new TopicMessage.Ack(List.of(new Acked(feed.key, feed.low, others))));
    }

    /** Confirms messages. In a flow, a confirmation waits for the next messages too, which saves packets. */
    void flushAcks() {
        for (PeerLink link : turn.peers.values()) {
            if (link.acksDue.isEmpty()) continue;
            if (link.unacked >= FLOW && link.unacked < MANY && link.ackWaits++ < MOST_ACK_WAITS) {
                turn.setIfUnset(Every.FLUSH_ACKS, turn.nowNanos + turn.settings.ackNanos());
                continue;
            }
            link.unacked = 0;
            link.ackWaits = 0;
            List<Acked> acked = new ArrayList<>();
            for (Feed feed : link.acksDue) acked.add(acked(feed));
            link.acksDue.clear();
            turn.send(link.address, acked, MAX_ANNOUNCED, TopicMessage.Ack::new);
        }
    }

    private static Acked acked(Feed feed) {
        if (!feed.isReliable()) return new Acked(feed.key, feed.highest, List.of());
        if (feed.above.isEmpty()) return new Acked(feed.key, feed.low, List.of());
        List<Long> newest =
                feed.above.reversed().stream().limit(TopicMessage.MAX_OTHERS).toList();
        return new Acked(feed.key, feed.low, newest.reversed());
    }

    void onAck(Address from, Acked acked) {
        Feed feed = turn.feeds.get(acked.source());
        if (feed == null) return;
        long low = Math.min(acked.low(), feed.highest); // nobody can have unpublished messages
        if (feed.isReliable()) feed.confirmedBy(from, low);
        PeerLink link = turn.peers.get(from);
        if (link != null) {
            link.ackedNanos = turn.nowNanos;
            PeerLink.Flight newest = link.newest(feed.key, 0, low);
            if (newest != null && newest.tries == 0 && !newest.isRepeated)
                turn.measured(turn.nowNanos - newest.sentNanos);
            link.settled(feed.key, 0, low);
            for (long other : acked.others()) link.settled(feed.key, other, other);
            if (link.flights.isEmpty() && link.retryNanos != Long.MAX_VALUE) {
                link.retryNanos = Long.MAX_VALUE;
                turn.timers.cancel(new Timer.Retry(from));
            }
        }
        for (long other : acked.others()) {
            Feed.Kept kept = feed.kept.get(other);
            if (kept != null) kept.knownBy(from);
            else if (!feed.own && !feed.hasSeen(other) && (!feed.isReliable() || other <= feed.low + Feed.AHEAD))
                repairs.missing(new Id(feed.key, other), from, turn.settings.graftNanos());
        }
    }

    /** Announces messages again that a peer has not confirmed in time. */
    void retry(Address peer) {
        PeerLink link = turn.peers.get(peer);
        if (link == null) return;
        link.retryNanos = Long.MAX_VALUE;
        List<Held> held = new ArrayList<>();
        long next = Long.MAX_VALUE;
        for (PeerLink.Flight flight : List.copyOf(link.flights)) {
            Feed feed = turn.feeds.get(flight.source);
            boolean due = flight.dueNanos <= turn.nowNanos;
            // Best effort: after this time the message has arrived or is lost.
            if (feed == null || !turn.neighbors.contains(peer) || due && !feed.isReliable()) {
                link.settled(flight.source, flight.sequence, flight.sequence);
                continue;
            }
            if (due && held.size() < MAX_ANNOUNCED) {
                Feed.Kept kept = feed.kept.get(flight.sequence);
                held.add(new Held(feed.key, flight.sequence, kept == null ? 0 : kept.hops));
                flight.tries++;
                flight.dueNanos = turn.nowNanos
                        + (turn.stretched(turn.settings.retryNanos()) << Math.clamp(flight.tries - 3, 0, 5));
                // A child that confirms others has only lost this one.
                boolean isSilent = turn.nowNanos - link.ackedNanos >= turn.stretched(turn.settings.retryNanos());
                if (flight.tries >= 5 && isSilent) link.lagging = true;
            }
            next = Math.min(next, flight.dueNanos);
        }
        if (!held.isEmpty()) turn.send(peer, new TopicMessage.Announce(Urgency.CONFIRM, held));
        if (next != Long.MAX_VALUE) retryAt(link, Math.max(next, turn.nowNanos + turn.settings.ackNanos()));
    }

    /** Messages to that peer may be lost: asks for confirmations soon. */
    void doubt(Address peer) {
        PeerLink link = turn.peers.get(peer);
        if (link == null) return;
        link.servedNothing();
        if (link.flights.isEmpty()) return;
        long due = turn.nowNanos + turn.settings.retryNanos();
        for (PeerLink.Flight flight : link.flights) flight.dueNanos = Math.min(flight.dueNanos, due);
        link.lagging = true;
        retryAt(link, due);
    }
}
