package dev.grapevine.topic;

import dev.grapevine.core.Address;
import dev.grapevine.core.Guarantee;
import dev.grapevine.topic.TopicMessage.Available;
import dev.grapevine.transfer.ContentId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A node's state for one publisher: which messages were seen, which are retained, and the node's position in that
 * publisher's tree.
 */
final class PublisherLog {
    /** A retained message. A large one has a content id instead of bytes. */
    static final class Retained {
        final byte[] bytes;
        final @Nullable ContentId content;
        final int hops;
        final Address from;
        final boolean pushed;
        final long publishedNanos; // when it was published, by this node's clock
        final long receivedNanos;
        private @Nullable List<Address> holders; // peers known to have it, besides what their links record
        long suspendedNanos; // upper bound of host suspend time since then

        Retained(
                byte[] bytes,
                @Nullable ContentId content,
                int hops,
                Address from,
                boolean pushed,
                long publishedNanos,
                long receivedNanos) {
            this.bytes = bytes;
            this.content = content;
            this.hops = hops;
            this.from = from;
            this.pushed = pushed;
            this.publishedNanos = publishedNanos;
            this.receivedNanos = receivedNanos;
        }

        void addHolder(Address peer) {
            if (peer.equals(from)) return;
            if (holders == null) holders = new ArrayList<>(4);
            if (holders.size() < 64 && !holders.contains(peer)) holders.add(peer);
        }

        boolean isHeldBy(Address peer) {
            return peer.equals(from) || holders != null && holders.contains(peer);
        }
    }

    /** The link to one neighbor in this publisher's tree. */
    static final class Link {
        final Address peer;
        boolean child; // eager push if true, otherwise lazy announcements
        boolean unannounced = true; // nothing was announced yet
        int hops = -1; // hop count of its newest lazy announcement
        private long contiguousUpTo; // the neighbor has every message up to this sequence number

        private @Nullable Available announced; // the range it announced last

        Link(Address peer) {
            this.peer = peer;
        }

        /** Returns whether the neighbor has acked messages of this publisher. */
        boolean hasAcked() {
            return contiguousUpTo > 0;
        }

        /** Returns the first message from {@code sequence} on that the neighbor is not known to have. */
        long firstUnknown(long sequence) {
            Available range = announced;
            long first = Math.max(sequence, contiguousUpTo + 1);
            return range != null && first >= range.first() && first <= range.sequence() ? range.sequence() + 1 : first;
        }

        /** When this node sent the neighbor a prune. */
        long prunedNanos = Long.MIN_VALUE;
    }

    /** How far beyond a gap messages are accepted. This bounds memory if a message never arrives. */
    static final int MAX_AHEAD = 8192;

    /** The reordering window of best-effort messages. */
    static final int REORDER_WINDOW = MAX_AHEAD / 8;

    final PublisherId publisher;
    final long key;
    boolean local; // published by this process
    final TreeMap<Long, Retained> retained = new TreeMap<>();
    final TreeSet<Long> outOfOrder = new TreeSet<>(); // sequence numbers seen beyond the first gap
    private final ArrayList<Link> links = new ArrayList<>(0); // few, so a search is faster than a map
    // Every message up to this sequence number was seen or skipped; 0 until the oldest retained message is known.
    long contiguousUpTo;
    long skippedUpTo; // the highest sequence number that was given up without its payload
    private long watermark; // cached result of watermarkAt
    int evictedEarly; // messages evicted out of arrival order
    long highestSequence;
    private long acked; // some peer has acked every message up to this sequence number
    private long highestReceived; // highest sequence number received, as opposed to skipped
    long lossReportedNanos = Long.MAX_VALUE; // when peers reported the loss of a sequence number above the highest seen
    long deliveredUpTo; // FIFO only: every message up to this sequence number was delivered or skipped
    long touchedNanos; // when the newest message arrived
    final long sinceNanos; // older messages may have been delivered before this log was last evicted
    long newestNanos; // when the newest message was published
    long suspendedNanos; // upper bound of host suspend time since then
    long evictedNanos; // when the newest evicted message was published
    long evictedSuspendedNanos; // upper bound of its holders' suspend time since then

    @Nullable
    Address parent;

    int hops; // hop count of the newest pushed message
    long pushedNanos; // when the newest pushed message arrived
    int misses; // consecutive messages requested from peers other than the parent
    long lagNanos; // recent maximum delay of a push after its announcement

    long highestPushed; // newest pushed best-effort message; gaps before it were requested

    PublisherLog(PublisherId publisher, boolean local, long nowNanos, long publishedNanos, long sinceNanos) {
        this.sinceNanos = sinceNanos;
        this.publisher = publisher;
        key = publisher.key();
        this.local = local;
        touchedNanos = nowNanos;
        newestNanos = publishedNanos;
        evictedNanos = publishedNanos;
    }

    boolean isReliable() {
        return publisher.guarantee().isReliable();
    }

    boolean isFifo() {
        return publisher.guarantee() == Guarantee.FIFO;
    }

    // ---- received messages

    boolean hasSeen(long sequence) {
        return sequence <= contiguousUpTo || outOfOrder.contains(sequence);
    }

    /** Marks {@code sequence} as seen. */
    void markSeen(long sequence) {
        highestSequence = Math.max(highestSequence, sequence);
        highestReceived = Math.max(highestReceived, sequence);
        if (sequence == contiguousUpTo + 1 && outOfOrder.isEmpty()) { // fast path
            contiguousUpTo = sequence;
            return;
        }
        outOfOrder.add(sequence);
        // Best effort does not repair old gaps, so skip them.
        if (!isReliable() && outOfOrder.size() > REORDER_WINDOW)
            contiguousUpTo = Math.max(contiguousUpTo, outOfOrder.first() - 1);
        advanceContiguous();
    }

    private void advanceContiguous() {
        while (!outOfOrder.isEmpty() && outOfOrder.first() == contiguousUpTo + 1) {
            outOfOrder.pollFirst();
            contiguousUpTo++;
        }
    }

    /**
     * Handles a newly published message. If peers had reported a higher sequence number as lost, that report was false
     * and is rolled back.
     */
    void onPublished(long sequence, long publishedNanos) {
        if (sequence <= highestReceived || sequence > contiguousUpTo || publishedNanos <= lossReportedNanos) return;
        contiguousUpTo = sequence - 1;
        highestSequence = contiguousUpTo;
        deliveredUpTo = Math.min(deliveredUpTo, contiguousUpTo);
        watermark = Math.min(watermark, contiguousUpTo);
        skippedUpTo = Math.min(skippedUpTo, contiguousUpTo);
    }

    /** Skips all missing messages up to {@code sequence}. */
    void skipTo(long sequence) {
        long lastMissing = sequence;
        while (outOfOrder.contains(lastMissing)) lastMissing--;
        if (lastMissing > contiguousUpTo) skippedUpTo = Math.max(skippedUpTo, lastMissing);
        highestSequence = Math.max(highestSequence, sequence);
        contiguousUpTo = Math.max(contiguousUpTo, sequence);
        outOfOrder.headSet(sequence, true).clear();
        advanceContiguous();
    }

    /** Returns whether this node received the message just before its first gap, so that its subscribers see a hole. */
    boolean gapFollowsMessage() {
        return contiguousUpTo > skippedUpTo;
    }

    /** Returns the runs of retained messages beyond the first gap that arrived by {@code nanos}, each at most so long. */
    List<Available> beyondGap(long nanos, int maxLength) {
        if (outOfOrder.isEmpty()) return List.of();
        List<Available> runs = new ArrayList<>();
        for (Map.Entry<Long, Retained> entry : retained.subMap(contiguousUpTo, false, contiguousUpTo + MAX_AHEAD, true)
                .entrySet()) {
            if (entry.getValue().receivedNanos > nanos) continue;
            long sequence = entry.getKey();
            boolean continues = !runs.isEmpty()
                    && runs.getLast().sequence() == sequence - 1
                    && runs.getLast().before() + 1 < maxLength;
            int before = continues ? runs.removeLast().before() + 1 : 0;
            runs.add(new Available(key, sequence, entry.getValue().hops, before));
        }
        return runs;
    }

    /** Records the eviction of a message that was published at that time. */
    void onEvicted(long publishedNanos, long suspendedNanos) {
        if (publishedNanos < evictedNanos) return;
        evictedNanos = publishedNanos;
        evictedSuspendedNanos = hasUnackedLocal() ? 0 : suspendedNanos;
    }

    /** Returns whether this node has published messages that no peer has acked. Only it can then report their loss. */
    boolean hasUnackedLocal() {
        return local && acked < highestSequence;
    }

    /**
     * Returns the end of the evicted range that starts at {@code first}; less than {@code first} if that message is
     * retained.
     */
    long evictedUpTo(long first) {
        Long next = retained.ceilingKey(first);
        return next == null ? contiguousUpTo : Math.min(contiguousUpTo, next - 1);
    }

    /** Returns the end of the gapless prefix that arrived before {@code nanos}. Never decreases. */
    long watermarkAt(long nanos) {
        while (watermark < contiguousUpTo) {
            Map.Entry<Long, Retained> next = retained.higherEntry(watermark);
            if (next == null || next.getKey() > contiguousUpTo) watermark = contiguousUpTo;
            else if (next.getValue().receivedNanos > nanos) return next.getKey() - 1;
            else watermark = next.getKey();
        }
        return watermark;
    }

    // ---- neighbors

    /** Returns the link to a neighbor, created on first use. */
    Link link(Address neighbor) {
        Link existing = linkOrNull(neighbor);
        if (existing != null) return existing;
        Link link = new Link(neighbor);
        links.add(link);
        return link;
    }

    /** Returns the links to all these neighbors, creating missing ones. */
    List<Link> links(Set<Address> neighbors) {
        if (links.size() < neighbors.size()) for (Address neighbor : neighbors) link(neighbor);
        return links;
    }

    @Nullable
    Link linkOrNull(Address peer) {
        for (int i = 0; i < links.size(); i++) if (links.get(i).peer.equals(peer)) return links.get(i);
        return null;
    }

    boolean pushesTo(Address peer) {
        Link link = linkOrNull(peer);
        return link != null && link.child;
    }

    boolean hasLinks() {
        return !links.isEmpty();
    }

    void removeLink(Address peer) {
        links.remove(linkOrNull(peer));
    }

    /** Frees the memory of the tree; the next message builds it again. */
    void clearTree() {
        links.clear();
        links.trimToSize();
        parent = null;
    }

    /** Returns the first message of {@code first..last} that the peer is not known to have; {@code last + 1} if there is none. */
    long firstUnknown(Address peer, long first, long last) {
        Link link = linkOrNull(peer);
        if (link != null) first = link.firstUnknown(first);
        for (Retained message; first <= last && (message = retained.get(first)) != null && message.isHeldBy(peer); )
            first++;
        return first;
    }

    /** Records that the peer has everything up to {@code sequence}. */
    void onAck(Address peer, long sequence) {
        acked = Math.max(acked, sequence);
        Link link = linkOrNull(peer);
        if (link != null) link.contiguousUpTo = Math.max(link.contiguousUpTo, sequence);
    }

    /** Records the range that the peer announced. */
    void onAnnounced(Address peer, Available range) {
        Link link = linkOrNull(peer);
        if (link != null) link.announced = range;
    }
}
