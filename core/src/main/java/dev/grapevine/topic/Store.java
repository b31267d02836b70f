package dev.grapevine.topic;

import dev.grapevine.topic.TopicTurn.Every;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;

/**
 * Stores messages for the retention window, delivers them in the guaranteed order, and drops the oldest if there are
 * too many bytes.
 */
final class Store {
    private static final long TREE_NANOS = 120_000_000_000L; // without a message
    private static final long SETTLE_NANOS = 50_000_000_000L;
    private static final int OVERHEAD_BYTES = 200; // approximate size of a stored message without its bytes
    private static final int FEED_BYTES = 1_024; // approximate size of a source without messages

    private final TopicTurn turn;
    private final Contents contents;
    private final ArrayDeque<Feed> arrivals = new ArrayDeque<>(); // the source of each stored message, oldest first
    private int dropped; // of these, messages that were dropped before their turn
    long keptBytes;

    Store(TopicTurn turn, Contents contents) {
        this.turn = turn;
        this.contents = contents;
    }

    /**
     * Starts to store a source whose newest message was published at {@code bornNanos}. If there are too many sources,
     * the longest silent one is forgotten.
     */
    Feed open(PublisherId source, long bornNanos) {
        if (turn.feeds.size() >= turn.settings.maxKeptBytes() / FEED_BYTES) {
            for (Feed oldest : turn.feeds.values()) {
                if (oldest.own && !oldest.kept.isEmpty()) continue;
                while (!oldest.kept.isEmpty()) dropEarly(oldest, false);
                turn.feeds.remove(oldest.key);
                // On other nodes, the same messages seem a little younger.
                long newestNanos = oldest.newestNanos + turn.settings.settleNanos() / 4;
                turn.forgottenNanos = Math.max(turn.forgottenNanos, newestNanos);
                break;
            }
        }
        Feed feed = new Feed(source, turn.isOwn(source), turn.nowNanos, bornNanos, turn.forgottenNanos);
        turn.feeds.put(feed.key, feed);
        turn.setNoLater(Every.SWEEP, turn.nowNanos + TopicTurn.SWEEP_NANOS);
        return feed;
    }

    void keep(Feed feed, long sequence, Feed.Kept kept) {
        feed.kept.put(sequence, kept);
        feed.touchedNanos = turn.nowNanos;
        if (kept.bornNanos > feed.newestNanos) {
            feed.newestNanos = kept.bornNanos;
            feed.sleptNanos = 0;
        }
        turn.feeds.putLast(feed.key, feed);
        if (feed.isReliable()) turn.setIfUnset(Every.COMPARE, turn.nowNanos + turn.settings.settleNanos());
        turn.setNoLater(Every.SWEEP, turn.nowNanos + TopicTurn.SWEEP_NANOS);
        arrivals.add(feed);
        keptBytes += kept.bytes.length + OVERHEAD_BYTES;
        while (keptBytes > turn.settings.maxKeptBytes()) {
            Feed oldest = arrivals.remove();
            if (!isDropped(oldest)) drop(oldest, false);
        }
    }

    /** Drops the first stored message. */
    private void drop(Feed feed, boolean expired) {
        long sequence = feed.kept.firstKey();
        // Messages older than an expired one have expired everywhere. If memory ran out, ordered topics must also skip
        // them.
        boolean over = expired ? feed.isReliable() : feed.isOrdered();
        if (over && sequence > feed.low + 1 && sequence <= feed.low + Feed.AHEAD) giveUpBefore(feed, sequence);
        Feed.Kept gone = feed.kept.get(sequence);
        if (gone == null) return;
        if (gone.content != null && contents.abandon(feed, sequence, gone.content)) loseContent(feed, sequence);
        feed.kept.remove(sequence);
        feed.gone(gone.bornNanos, gone.sleptNanos);
        keptBytes -= gone.bytes.length + OVERHEAD_BYTES;
    }

    /** Drops the first stored message, which need not be the first arrival. */
    private void dropEarly(Feed feed, boolean expired) {
        drop(feed, expired);
        feed.dropped++;
        if (++dropped > arrivals.size() / 2) arrivals.removeIf(this::isDropped);
    }

    private boolean isDropped(Feed next) {
        if (next.dropped == 0) return false;
        next.dropped--;
        dropped--;
        return true;
    }

    // ---- delivering

    /** Delivers a new message, or holds it back until its predecessors are here. */
    void deliver(Feed feed, long sequence) {
        Feed.Kept kept = feed.kept.get(sequence);
        if (kept == null) return;
        if (!feed.isOrdered()) {
            publish(feed, sequence, kept);
        } else {
            if (sequence > feed.settled) contents.fetch(feed, sequence, kept);
            deliverInOrder(feed);
        }
    }

    private void deliverInOrder(Feed feed) {
        while (true) {
            Feed.Kept kept = feed.kept.get(feed.settled + 1);
            if (kept != null) {
                if (!publish(feed, feed.settled + 1, kept)) return;
                feed.settled++;
            } else if (feed.settled < feed.low) { // given up
                Long next = feed.kept.higherKey(feed.settled);
                feed.settled = next == null ? feed.low : Math.min(feed.low, next - 1);
            } else {
                return;
            }
        }
    }

    private boolean publish(Feed feed, long sequence, Feed.Kept kept) {
        byte[] bytes = contents.bytes(feed, sequence, kept);
        if (bytes == null) return false;
        if (!feed.own) turn.delivered++;
        turn.publish(new TopicEvent.Delivered(feed.source, sequence, bytes, kept.from, kept.hops, turn.nowNanos));
        return true;
    }

    // ---- losing

    /** No member has the missing messages up to {@code last} any more. Reports them as lost and continues after them. */
    void lose(Feed feed, long last) {
        long first = feed.low + 1;
        for (long seen : List.copyOf(feed.above.headSet(last, true))) {
            if (seen > first) lost(feed, first, seen - 1);
            first = seen + 1;
        }
        if (first <= last) lost(feed, first, last);
        skip(feed, last);
    }

    /** Gives up the messages before this one. They are no loss if even this one is from before the node joined. */
    private void giveUpBefore(Feed feed, long sequence) {
        Feed.Kept next = feed.kept.get(sequence);
        if (next != null && next.bornNanos < turn.linkedNanos) skip(feed, sequence - 1);
        else lose(feed, sequence - 1);
    }

    /** Continues after {@code last}. The missing messages before it do not concern this node. */
    void skip(Feed feed, long last) {
        feed.giveUp(last);
        if (feed.isOrdered()) deliverInOrder(feed);
    }

    /** The message is here, but no member has its content any more. */
    void loseContent(Feed feed, long sequence) {
        if (feed.isReliable()) lost(feed, sequence, sequence);
        if (!feed.isOrdered() || feed.settled + 1 != sequence) return;
        feed.settled++;
        deliverInOrder(feed);
    }

    private void lost(Feed feed, long first, long last) {
        turn.lost += last - first + 1;
        turn.publish(new TopicEvent.Lost(feed.source, first, last));
    }

    // ---- forgetting

    /**
     * The machine seems to have slept for {@code nanos}; if negative, for so much less than it seemed before. Meanwhile
     * the others may have stopped to compare their sources. This node still remembers its own for the whole time: perhaps
     * its clock was wrong, and copies of the messages are still around. But its copies are older than its own clock says,
     * and must not outlast the memory of the others.
     */
    void slept(long nanos) {
        for (Feed feed : turn.feeds.values()) {
            for (Feed.Kept kept : feed.kept.values()) kept.sleptNanos = Math.max(0, kept.sleptNanos + nanos);
            if (nanos > 0 && feed.isKnownOnlyHere()) continue; // it stays in comparisons, so that others learn of it
            feed.sleptNanos = Math.max(0, feed.sleptNanos + nanos);
            feed.goneSleptNanos = Math.max(0, feed.goneSleptNanos + nanos);
        }
        // A copy with that age would seem older than its receiver.
        if (!turn.feeds.isEmpty()) turn.setNoLater(Every.SWEEP, turn.nowNanos);
    }

    /** Drops what has expired, and plans the next sweep. A source that only has to be remembered costs nothing meanwhile. */
    void sweep() {
        long next = Long.MAX_VALUE;
        for (Feed feed : List.copyOf(turn.feeds.values())) next = Math.min(next, sweep(feed));
        contents.sweep();
        turn.peers.entrySet().removeIf(entry -> entry.getValue().isIdle() && !turn.neighbors.contains(entry.getKey()));
        if (!contents.isEmpty() || !turn.neighbors.containsAll(turn.peers.keySet())) next = turn.nowNanos;
        if (next != Long.MAX_VALUE) turn.setNoLater(Every.SWEEP, Math.max(next, turn.nowNanos + TopicTurn.SWEEP_NANOS));
    }

    /** Returns when the source needs the next sweep. */
    private long sweep(Feed feed) {
        long windowNanos = feed.source.windowNanos();
        long next = Long.MAX_VALUE;
        for (Map.Entry<Long, Feed.Kept> first; (first = feed.kept.firstEntry()) != null; dropEarly(feed, true)) {
            long untilNanos = first.getValue().bornNanos - first.getValue().sleptNanos + windowNanos;
            if (turn.nowNanos < untilNanos) {
                next = untilNanos;
                break;
            }
        }
        // No member answered where the window begins.
        if (feed.low == 0 && !feed.above.isEmpty() && feed.above.first() <= Feed.AHEAD) {
            if (turn.nowNanos < feed.touchedNanos + SETTLE_NANOS)
                next = Math.min(next, feed.touchedNanos + SETTLE_NANOS);
            else giveUpBefore(feed, feed.above.first());
        }
        if (!feed.kept.isEmpty()) return next;
        long untilNanos = feed.newestNanos + windowNanos + turn.settings.rememberNanos();
        if (turn.nowNanos >= untilNanos) {
            turn.feeds.remove(feed.key);
            return Long.MAX_VALUE;
        }
        long treeNanos = feed.touchedNanos + TREE_NANOS;
        if (turn.nowNanos >= treeNanos) feed.forgetTree();
        else untilNanos = Math.min(untilNanos, treeNanos);
        return Math.min(next, untilNanos);
    }
}
