package dev.grapevine.topic;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.topic.TopicTurn.Every;
import dev.grapevine.transfer.Content;
import dev.grapevine.transfer.ContentId;
import dev.grapevine.transfer.TransferMessage;
import dev.grapevine.transfer.Transfers;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Fetches and serves the contents of large messages. Such a message spreads along the tree with only the id of its
 * content. Each member fetches the content from the peer that sent the message, which may still be fetching it too, and
 * serves it to others.
 */
final class Contents implements Transfers.Owner {
    /** A message that no longer waits for its content. The content is {@code here}, or no member has it any more. */
    record Ended(Feed feed, long sequence, boolean here) {}

    private record Waiting(Feed feed, long sequence) {
        Feed.@Nullable Kept kept() {
            return feed.kept.get(sequence);
        }
    }

    private record Stored(Content content, long sinceNanos, long untilNanos) {}

    private static final long TIMEOUT_NANOS = 2_000_000_000L;
    private static final long GRACE_NANOS = 1_000_000_000L; // for members to request a content just published
    private static final long SERVED_BYTES = 1 << 20; // at a time, so that other work does not wait

    private final TopicTurn turn;
    final Transfers transfers;
    private final long maxBytes;
    private final Map<ContentId, Stored> stored = new LinkedHashMap<>(); // oldest first
    private final Map<ContentId, List<Waiting>> fetching = new LinkedHashMap<>();
    private long storedBytes;

    Contents(TopicTurn turn) {
        this.turn = turn;
        maxBytes = Math.max(ContentId.MAX_BYTES, turn.settings.maxKeptBytes());
        transfers = new Transfers(this, ContentId.MAX_BYTES, TIMEOUT_NANOS);
    }

    @Override
    public @Nullable Content held(ContentId id) {
        Stored one = stored.get(id);
        return one == null ? null : one.content();
    }

    @Override
    public long distanceNanos(Address peer) {
        return turn.distanceNanos(peer);
    }

    /**
     * Keeps a content for others until then. If there are too many bytes, contents that others are fetching go last.
     */
    void keep(Content content, long untilNanos) {
        Stored before = stored.remove(content.id());
        if (before == null) storedBytes += content.bytes().length;
        else untilNanos = Math.max(untilNanos, before.untilNanos());
        for (Stored one : List.copyOf(stored.values()))
            if (storedBytes > maxBytes && !isNeeded(one) || storedBytes > 2 * maxBytes) drop(one);
        stored.put(content.id(), new Stored(content, turn.nowNanos, untilNanos));
    }

    private void drop(Stored one) {
        stored.remove(one.content().id());
        storedBytes -= one.content().bytes().length;
    }

    private boolean isNeeded(Stored one) {
        return turn.nowNanos - one.sinceNanos() < GRACE_NANOS
                || fetching.containsKey(one.content().id())
                || transfers.isMoving(one.content().id());
    }

    /** Whether the publisher may add that many bytes without dropping contents that others are fetching. */
    boolean hasRoom(long bytes) {
        long needed = bytes;
        for (Stored one : stored.values())
            if (isNeeded(one)) needed += one.content().bytes().length;
        return needed == bytes || needed <= maxBytes;
    }

    /**
     * The bytes of a message to deliver now; null if they are not here yet. Then {@link #ended} returns the message
     * later.
     */
    byte @Nullable [] bytes(Feed feed, long sequence, Feed.Kept kept) {
        if (kept.content == null) return kept.bytes;
        Content content = held(kept.content);
        if (content == null) fetch(feed, sequence, kept);
        else abandon(feed, sequence, kept.content);
        return content == null ? null : content.bytes();
    }

    /** Fetches the content of a message, if necessary, and keeps it until delivery. */
    void fetch(Feed feed, long sequence, Feed.Kept kept) {
        ContentId id = kept.content;
        if (id == null) return;
        Waiting waiting = new Waiting(feed, sequence);
        List<Waiting> others = fetching.computeIfAbsent(id, key -> new ArrayList<>(1));
        if (!others.contains(waiting)) others.add(waiting);
        if (!stored.containsKey(id)) transfers.fetch(id, kept.from, turn.nowNanos);
    }

    /**
     * A peer has this message too. It can only help if it is nearer to the publisher, since nodes must not wait for
     * each other.
     */
    void heldBy(Address peer, int hops, Feed.Kept kept) {
        if (kept.content != null && hops < kept.hops && transfers.isFetching(kept.content))
            transfers.fetch(kept.content, peer, turn.nowNanos);
    }

    /** The highest sequence up to which all messages of the source are here with their contents. */
    long low(Feed feed) {
        long low = feed.low;
        for (List<Waiting> each : fetching.values())
            for (Waiting one : each) if (one.feed() == feed) low = Math.min(low, one.sequence() - 1);
        return low;
    }

    /** This message no longer needs its content. Returns whether it did before. */
    boolean abandon(Feed feed, long sequence, ContentId id) {
        List<Waiting> waiting = fetching.get(id);
        if (waiting == null || !waiting.remove(new Waiting(feed, sequence))) return false;
        if (waiting.isEmpty()) {
            fetching.remove(id);
            transfers.cancel(id, turn.nowNanos);
        }
        return true;
    }

    boolean isEmpty() {
        return stored.isEmpty() && fetching.isEmpty();
    }

    void sweep() {
        for (Stored one : List.copyOf(stored.values())) if (one.untilNanos() <= turn.nowNanos) drop(one);
        // These transfers did not start because there were too many, or were dropped for lack of memory.
        fetching.forEach((id, waiting) -> {
            Feed.Kept kept = waiting.getFirst().kept();
            if (kept != null && !stored.containsKey(id) && !transfers.isFetching(id))
                transfers.fetch(id, kept.from, turn.nowNanos);
        });
    }

    /**
     * Does what is due, and returns the messages whose contents arrived or are lost. Call it after each input until it
     * returns none.
     */
    List<Ended> ended() {
        if (transfers.nextDeadlineNanos() <= turn.nowNanos) transfers.tick(turn.nowNanos);
        List<Ended> ended = new ArrayList<>();
        perform(ended);
        if (!transfers.isOwing()) return ended;
        if (transfers.serve(SERVED_BYTES, turn.nowNanos) >= SERVED_BYTES)
            turn.setIfUnset(Every.PUMP, turn.nowNanos + 1_000_000);
        perform(ended);
        return ended;
    }

    private void perform(List<Ended> ended) {
        for (Transfers.Effect effect; (effect = transfers.poll()) != null; ) {
            switch (effect) {
                case Transfers.Effect.Send(Address to, TransferMessage message) ->
                    turn.send(to, new TopicMessage.Transfer(message));
                case Transfers.Effect.Arrived(Content content, Address from) -> arrived(content, ended);
                case Transfers.Effect.Stuck(ContentId id, int absent) -> {
                    if (absent < turn.witnesses()) requestFromOthers(id);
                    else lost(id, ended);
                }
            }
        }
    }

    private void arrived(Content content, List<Ended> ended) {
        long untilNanos = turn.nowNanos;
        for (Waiting one : fetching.getOrDefault(content.id(), List.of())) {
            Feed.Kept kept = one.kept();
            if (kept != null) untilNanos = Math.max(untilNanos, kept.bornNanos + one.feed.source.windowNanos());
            ended.add(new Ended(one.feed, one.sequence, true));
        }
        keep(content, untilNanos);
    }

    private void lost(ContentId id, List<Ended> ended) {
        transfers.cancel(id, turn.nowNanos);
        for (Waiting one : fetching.getOrDefault(id, List.of())) ended.add(new Ended(one.feed, one.sequence, false));
        fetching.remove(id);
    }

    /** All peers known to have the content failed. Tries the publisher, the neighbours and random members. */
    private void requestFromOthers(ContentId id) {
        List<Address> others = new ArrayList<>(turn.moment().samplePeers(2));
        others.addAll(turn.neighbors);
        for (Waiting one : fetching.getOrDefault(id, List.of())) {
            Member publisher = turn.moment().member(one.feed().source.origin());
            if (publisher != null && publisher.isLive()) others.addFirst(publisher.address());
        }
        for (Address peer : others) transfers.fetch(id, peer, turn.nowNanos);
    }
}
