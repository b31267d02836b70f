package dev.grapevine.topic;

import dev.grapevine.core.Address;
import dev.grapevine.core.Guarantee;
import dev.grapevine.membership.Member;
import dev.grapevine.protocol.Protocol.Effect;
import dev.grapevine.topic.TopicCommand.Delivery;
import dev.grapevine.topic.TopicTurn.Every;
import dev.grapevine.transfer.Content;
import dev.grapevine.transfer.ContentId;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Publishes this node's own messages once flow control allows it, and counts the reports of members that have them. */
final class Publishing {
    private record Waiting(long command, TopicCommand.Publish what) {}

    private static final class Own {
        final Feed feed;
        final ArrayDeque<Waiting> waiting = new ArrayDeque<>();
        final Map<Address, Long> reported = new LinkedHashMap<>(); // up to where members have the messages
        long firstNanos = Long.MIN_VALUE;
        long inquireNanos = Long.MIN_VALUE; // when to ask again

        Own(Feed feed) {
            this.feed = feed;
        }
    }

    private static final int MAX_WAITING = 50_000;
    private static final long MAX_WAITING_BYTES = ContentId.MAX_BYTES;
    private static final int MAX_REPORTERS = 100_000;
    private static final int MAX_INQUIRIES = 1_024;

    private final TopicTurn turn;
    private final Contents contents;
    private final Store store;
    private final Tree tree;
    private final Map<PublisherId, Own> own = new LinkedHashMap<>(); // by topic and settings, for any generation
    private final Set<Own> busy = new LinkedHashSet<>(); // those with waiting messages
    // By source: its publisher wants a report once all is here up to that message.
    private final LinkedHashMap<Long, Long> inquired = new LinkedHashMap<>();
    private int waiting;
    private long waitingBytes;

    Publishing(TopicTurn turn, Contents contents, Store store, Tree tree) {
        this.turn = turn;
        this.contents = contents;
        this.store = store;
        this.tree = tree;
    }

    void publish(long command, TopicCommand.Publish publish) {
        Guarantee guarantee = publish.guarantee();
        boolean reliable = guarantee.isReliable();
        PublisherId what =
                new PublisherId(publish.topic(), turn.self, 0, guarantee, reliable ? publish.retentionMillis() : 0);
        long bytes = publish.bytes().length;
        if (waiting >= MAX_WAITING || waiting > 0 && waitingBytes + bytes > MAX_WAITING_BYTES) {
            String reason = "topic " + what.topic() + " has " + waiting + " messages waiting (" + waitingBytes
                    + " bytes): publish again when earlier ones are accepted";
            turn.effects.add(new Effect.Reject<>(command, reason));
            return;
        }
        Own of = own.get(what);
        if (of == null) of = open(what);
        of.waiting.add(new Waiting(command, publish));
        busy.add(of);
        waiting++;
        waitingBytes += bytes;
    }

    private Own open(PublisherId what) {
        Own of = new Own(store.open(what.inLife(turn.generation), turn.nowNanos));
        own.put(what, of);
        return of;
    }

    /** Publishes the waiting messages that flow control allows. */
    void pump() {
        for (Own of; waiting > 0 && (of = nextOpen()) != null; ) {
            Waiting first = of.waiting.removeFirst();
            if (of.waiting.isEmpty()) busy.remove(of);
            waiting--;
            waitingBytes -= first.what.bytes().length;
            if (of.firstNanos == Long.MIN_VALUE) of.firstNanos = turn.nowNanos;
            publishNow(of.feed, first);
        }
    }

    private void publishNow(Feed feed, Waiting next) {
        long sequence = feed.highest + 1;
        feed.see(sequence);
        Content large = next.what.large();
        if (large != null) contents.keep(large, turn.nowNanos + feed.source.windowNanos());
        byte[] bytes = large == null ? next.what.bytes() : new byte[0];
        ContentId id = large == null ? null : large.id();
        Address self = turn.moment().self().address();
        store.keep(feed, sequence, new Feed.Kept(bytes, id, 0, self, true, turn.nowNanos, turn.nowNanos));
        turn.published++;
        turn.effects.add(new Effect.Complete<>(next.command, new TopicCommand.Published(feed.source, sequence)));
        store.deliver(feed, sequence);
        tree.plan(feed);
        tree.spread(feed, sequence, null);
    }

    private @Nullable Own nextOpen() {
        for (Own of : busy) if (isOpen(of, of.waiting.getFirst().what.bytes().length)) return of;
        turn.setIfUnset(Every.PUMP, turn.nowNanos + turn.settings.ackNanos());
        return null;
    }

    private boolean isOpen(Own of, int bytes) {
        boolean large = bytes > TopicMessage.MAX_BYTES;
        if (large && !contents.hasRoom(bytes)) return false;
        if (of.firstNanos == Long.MIN_VALUE || turn.neighbors.isEmpty()) return true;
        boolean anyChild = false;
        for (Address peer : turn.neighbors) {
            if (!of.feed.pushesTo(peer)) continue;
            anyChild = true;
            PeerLink link = turn.peers.get(peer);
            if (link == null || link.lagging || link.flights.isEmpty()) continue;
            // Use only half of what a link may carry. Links further down the tree are a little slower and need the
            // rest.
            if (link.flights.size() >= turn.congested(Pushes.WINDOW_MESSAGES / 2)
                    || link.bytesInFlight + (large ? 0 : bytes) > Pushes.WINDOW_BYTES / 2) return false;
        }
        // The first message builds the tree. Without this wait, the next ones would be offered one by one.
        return anyChild || turn.nowNanos - of.firstNanos >= turn.stretched(16 * turn.settings.retryNanos());
    }

    /** Another process used this node's generation, or an earlier one a higher one. Later messages use the new generation. */
    void live(long generation) {
        turn.generation = Math.max(turn.generation + 1, generation);
        for (Map.Entry<PublisherId, Own> entry : List.copyOf(own.entrySet())) {
            Own before = entry.getValue();
            before.feed.own = false; // a copy of this process may continue it
            own.remove(entry.getKey());
            busy.remove(before);
            if (before.waiting.isEmpty()) continue;
            Own next = open(entry.getKey());
            next.waiting.addAll(before.waiting);
            busy.add(next);
        }
    }

    /** Forgets topics that the store has forgotten. Their next messages count from 1 in a new generation. */
    void sweep() {
        if (own.values().removeIf(of -> turn.feeds.get(of.feed.key) != of.feed && of.waiting.isEmpty()))
            turn.generation++;
    }

    // ---- reports

    void ask(long command, TopicCommand.CountDeliveries ask) {
        Own of = own.get(ask.publisher().inLife(0));
        if (of == null || !of.feed.source.equals(ask.publisher()) || !of.feed.kept.containsKey(ask.sequence())) {
            turn.effects.add(new Effect.Reject<>(command, "message " + ask.sequence() + " is not kept any more"));
            return;
        }
        int have = 1;
        for (long low : of.reported.values()) if (low >= ask.sequence()) have++;
        turn.effects.add(new Effect.Complete<>(command, new Delivery(ask.sequence(), have, turn.view)));
        if (have >= turn.view || turn.nowNanos < of.inquireNanos) return;
        of.inquireNanos = turn.nowNanos + turn.settings.retryNanos();
        turn.effects.add(new Effect.Broadcast<>(new TopicMessage.Inquire(of.feed.key, ask.sequence())));
    }

    void onInquiry(TopicMessage.Inquire inquiry) {
        inquired.merge(inquiry.source(), inquiry.sequence(), Math::max);
        if (inquired.size() > MAX_INQUIRIES) inquired.pollFirstEntry();
        Feed feed = turn.feeds.get(inquiry.source());
        if (feed != null) report(feed);
    }

    /** Sends the report that the publisher of this source is waiting for, if all messages are here. */
    void report(Feed feed) {
        Long sequence = inquired.isEmpty() || feed.own ? null : inquired.get(feed.key);
        if (sequence == null) return;
        long low = contents.low(feed);
        Member publisher = turn.moment().member(feed.source.origin());
        if (low < sequence || publisher == null) return;
        inquired.remove(feed.key);
        turn.send(publisher.address(), new TopicMessage.Report(feed.key, low));
    }

    void onReport(Address from, TopicMessage.Report report) {
        Feed feed = turn.feeds.get(report.source());
        Own of = feed == null ? null : own.get(feed.source.inLife(0));
        if (of != null && of.feed == feed && of.reported.size() < MAX_REPORTERS)
            of.reported.merge(from, Math.min(report.low(), feed.highest), Math::max);
    }

    void onLeft(Address member) {
        for (Own of : own.values()) of.reported.remove(member);
    }
}
