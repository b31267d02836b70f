package dev.grapevine.topic;

import dev.grapevine.core.Address;
import dev.grapevine.core.Guarantee;
import dev.grapevine.topic.TopicMessage.Available;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A node's state for one publisher: which batches were seen, which are retained, and the node's position in that
 * publisher's tree.
 */
final class PublisherLog {
    /** A retained batch, and how it came here. */
    static final class Retained {
        Batch data;
        boolean isDelivered;
        boolean isGivenUp; // no member has supplied the bodies that it omits

        final int hops;
        final Address from;
        final boolean pushed;
        final long publishedNanos; // when it was published, by this node's clock
        final long receivedNanos;
        private @Nullable List<Address> holders; // peers known to have it, besides what their links record
        long suspendedNanos; // upper bound of host suspend time since then
        long guessedNanos; // the part of its age on arrival that was a guess, by this node or an earlier one

        Retained(Batch data, int hops, Address from, boolean pushed, long publishedNanos, long receivedNanos) {
            this.data = data;
            this.hops = hops;
            this.from = from;
            this.pushed = pushed;
            this.publishedNanos = publishedNanos;
            this.receivedNanos = receivedNanos;
        }

        /** Returns when it was published at the latest. That decides whether a node should have had it. */
        long publishedByNanos() {
            return publishedNanos + guessedNanos;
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
        final NeighborWindow window = new NeighborWindow();
        boolean child; // eager push if true, otherwise lazy announcements
        TopicFilter interest = TopicFilter.ALL; // what a child wants pushed
        boolean unannounced = true; // nothing was announced yet
        int hops = -1; // hop count of its newest lazy announcement
        private long contiguousUpTo; // the neighbor has every batch up to this number

        private @Nullable Available announced; // the range it announced last

        Link(Address peer) {
            this.peer = peer;
        }

        long ackedUpTo() {
            return contiguousUpTo;
        }

        /** Returns whether the neighbor has acked batches of this publisher. */
        boolean hasAcked() {
            return contiguousUpTo > 0;
        }

        /** Returns the first batch from {@code number} on that the neighbor is not known to have. */
        long firstUnknown(long number) {
            Available range = announced;
            long first = Math.max(number, contiguousUpTo + 1);
            return range != null && first >= range.first() && first <= range.number() ? range.number() + 1 : first;
        }

        /** When this node sent the neighbor a prune. */
        long prunedNanos = Long.MIN_VALUE;
    }

    /** Where a batch starts and ends, and its headers unless they were too large to outlast it. */
    private record Span(
            Position start, Position end, @Nullable Runs headers) {}

    private final TopicContext context;
    final PublisherId publisher;
    final long key;
    boolean local; // published by this process
    boolean isFiltered; // a parent may omit topics

    @Nullable
    Address adoptedFrom; // a member that leaves, so this node needs all its topics

    final TopicSequences sequences;
    final TreeMap<Long, Retained> retained = new TreeMap<>();
    final TreeMap<Long, Backfill.Request> incomplete = new TreeMap<>(); // retained without a topic that is needed

    private final TreeMap<Long, Span> outOfOrder = new TreeMap<>(); // batches seen beyond the first gap
    private final ArrayList<Link> links = new ArrayList<>(0); // few, so a search is faster than a map
    // Every batch up to here was seen or skipped; the start until the oldest retained batch is known.
    private Position contiguous;
    private boolean gapFollowsMessage;
    private long endOffset; // of the newest batch received
    long reportedLimit; // in the last ack to the parent
    List<Long> reportedPaused = List.of(); // likewise
    long updateOffset = Long.MAX_VALUE; // from here on the parent needs a higher one
    long skippedUpTo; // the highest batch number that was given up without its payload
    private long watermark; // cached result of watermarkAt
    int evictedEarly; // batches evicted out of arrival order
    long highest; // the highest number seen or skipped
    private long acked; // some peer has acked every batch up to this number
    private long highestReceived; // highest batch number received, as opposed to skipped
    private long highestAdvertised; // in an announcement or a watermark
    long lossReportedNanos = Long.MAX_VALUE; // when peers reported the loss of a number above the highest seen
    long deliveredUpTo; // FIFO only: every batch up to this number was delivered or skipped
    long touchedNanos; // when the newest batch arrived
    final long sinceNanos; // older batches may have been delivered before this log was last evicted
    long newestNanos; // when the newest batch was published
    long suspendedNanos; // upper bound of host suspend time since then
    long evictedNanos = Long.MIN_VALUE / 2; // when the newest evicted or skipped batch was published, at the latest
    long evictedSuspendedNanos; // upper bound of its holders' suspend time since then

    @Nullable
    Address parent;

    int hops; // hop count of the newest pushed batch
    long pushedNanos = Long.MIN_VALUE / 2; // when the newest pushed batch arrived
    int misses; // consecutive batches requested from peers other than the parent
    long lagNanos; // recent maximum delay of a push after its announcement

    long highestPushed; // newest pushed best-effort batch; gaps before it were requested

    PublisherLog(TopicContext context, PublisherId publisher, long publishedNanos) {
        this.context = context;
        sinceNanos = context.evictedBeforeNanos;
        sequences = new TopicSequences(context, publisher);
        this.publisher = publisher;
        key = publisher.key();
        contiguous = new Position(0, 0, 0, TopicSummary.EMPTY);
        local = context.isLocal(publisher);
        touchedNanos = context.nowNanos;
        newestNanos = publishedNanos;
    }

    boolean isReliable() {
        return publisher.guarantee().isReliable();
    }

    boolean isFifo() {
        return publisher.guarantee() == Guarantee.FIFO;
    }

    // ---- received batches

    Position contiguous() {
        return contiguous;
    }

    /** Returns the number up to which every batch was seen or skipped. */
    long contiguousUpTo() {
        return contiguous.number();
    }

    /** Returns the {@link Position#offset} at which the newest batch ends. */
    long endOffset() {
        return endOffset;
    }

    /** Returns the weight of the batches from the first to the last retained one, including any that are missing between them. */
    long retainedBytes() {
        if (retained.isEmpty()) return 0;
        return retained.lastEntry().getValue().data.end().offset()
                - retained.firstEntry().getValue().data.start().offset();
    }

    /** Like {@link #contiguousUpTo}, but ends before a batch that lacks a topic which this node needs. */
    long completeUpTo() {
        return incomplete.isEmpty() ? contiguousUpTo() : Math.min(contiguousUpTo(), incomplete.firstKey() - 1);
    }

    /** Like {@link #completeUpTo}, but also ends at the limit, or before a batch from {@code first} on that is not here in full. */
    long receivedFrom(long first, long limit) {
        long last = Math.min(completeUpTo(), limit);
        long next = first;
        for (Retained batch : retained.tailMap(first).values()) {
            long number = batch.data.number();
            if (number > last || number > next && next <= skippedUpTo) break;
            if (batch.data.runs().lacks(TopicFilter.ALL)) return number - 1;
            next = number + 1;
        }
        return next > skippedUpTo ? last : Math.min(next - 1, last);
    }

    boolean hasSeen(long number) {
        return number <= contiguousUpTo() || outOfOrder.containsKey(number);
    }

    /** Returns whether all of {@code first..last} were seen or skipped, on one side of the first gap. */
    boolean hasSeen(long first, long last) {
        return last <= contiguousUpTo()
                || first > contiguousUpTo()
                        && first <= last
                        && outOfOrder.subMap(first, true, last, true).size() > last - first;
    }

    /** Returns where the first gap ends; null if nothing was seen beyond it. */
    @Nullable
    Position gapEnd() {
        return outOfOrder.isEmpty() ? null : outOfOrder.firstEntry().getValue().start;
    }

    /** Returns the highest numbers seen beyond the first gap, in ascending order. */
    List<Long> newestOutOfOrder(int max) {
        if (outOfOrder.isEmpty()) return List.of();
        return outOfOrder.descendingKeySet().stream().limit(max).toList().reversed();
    }

    void markSeen(Batch batch) {
        long number = batch.number();
        if (number > highestReceived) endOffset = batch.end().offset();
        highest = Math.max(highest, number);
        highestReceived = Math.max(highestReceived, number);
        if (number == contiguousUpTo() + 1) advanceOver(new Span(contiguous, batch.end(), batch.runs()));
        else
            outOfOrder.put(
                    number, new Span(batch.start(), batch.end(), batch.runs().filter(bucket -> false)));
        // Best effort does not repair old gaps, so skip them.
        if (!isReliable() && outOfOrder.size() > context.reorderWindow)
            contiguous = outOfOrder.firstEntry().getValue().start;
        advanceContiguous();
    }

    private void advanceContiguous() {
        while (!outOfOrder.isEmpty() && outOfOrder.firstKey() == contiguousUpTo() + 1)
            advanceOver(outOfOrder.pollFirstEntry().getValue());
    }

    private void advanceOver(Span batch) {
        contiguous = batch.end;
        gapFollowsMessage = true;

        if (batch.headers == null) sequences.onSkipped(batch.end.sequence() - batch.start.sequence(), contiguousUpTo());
        else if (isReliable() || local) sequences.onBatch(contiguousUpTo(), batch.headers);
    }

    /** Stops retaining a batch. If it is still held back, it counts as missing again. */
    void remove(Retained evicted) {
        Batch batch = evicted.data;
        retained.remove(batch.number());
        if (!evicted.isDelivered) outOfOrder.remove(batch.number());
        else if (batch.runs().headers().length > Batch.OVERHEAD_BYTES)
            outOfOrder.replace(batch.number(), new Span(batch.start(), batch.end(), null));
    }

    /** Notes that a peer claims to have this batch. */
    void onAdvertised(long number) {
        highestAdvertised = Math.max(highestAdvertised, number);
    }

    /**
     * Handles a newly published batch. If peers had reported a higher number as lost, that report was false and is
     * rolled back.
     */
    void onPublished(Batch batch, long publishedNanos) {
        long number = batch.number();
        if (number <= highestReceived || number > contiguousUpTo() || publishedNanos <= lossReportedNanos) return;
        // A push that was delayed on a slow link looks new too. So a report stands if the batches were also advertised,
        // as far as forging that would hide no more than forged payloads could.
        if (contiguousUpTo() <= Math.min(highestAdvertised, highestReceived + context.maxAhead)) return;
        contiguous = batch.start();
        highest = number - 1;
        deliveredUpTo = Math.min(deliveredUpTo, highest);
        watermark = Math.min(watermark, highest);
        skippedUpTo = Math.min(skippedUpTo, highest);
    }

    /** Returns the number of messages in the missing batches up to {@code last}. */
    long missingUpTo(Position last) {
        long missing = last.sequence() - contiguous.sequence();
        for (Span seen : outOfOrder.headMap(last.number(), true).values())
            missing -= seen.end.sequence() - seen.start.sequence();
        return missing;
    }

    private long lastMissingUpTo(Position last) {
        long number = last.number();
        while (outOfOrder.containsKey(number)) number--;
        return number;
    }

    /** Returns a time by which the missing batches up to {@code last} had been published: that of the next retained one. */
    long missingPublishedByNanos(Position last) {
        Map.Entry<Long, Retained> next = retained.higherEntry(lastMissingUpTo(last));
        return next == null ? context.nowNanos : next.getValue().publishedByNanos();
    }

    /** Skips all missing batches up to {@code last}, of which a peer may know where topics end. */
    void skipTo(Position last, List<TopicMessage.TopicEnd> ends) {
        long lastMissing = lastMissingUpTo(last);
        if (lastMissing > contiguousUpTo()) skippedUpTo = Math.max(skippedUpTo, lastMissing);
        highest = Math.max(highest, last.number());
        while (!outOfOrder.isEmpty() && outOfOrder.firstKey() <= last.number())
            advanceOver(outOfOrder.pollFirstEntry().getValue());
        for (TopicMessage.TopicEnd end : ends) if (end.number() <= last.number()) sequences.onEnd(end);
        if (last.number() > contiguousUpTo()) contiguous = last;
        advanceContiguous();
    }

    /** Returns whether this node received a batch before its first gap, so that its subscribers see a hole. */
    boolean gapFollowsMessage() {
        return gapFollowsMessage;
    }

    /** If so, batch {@code number} has not expired, though it may look so to a peer that got it just after a pause. */
    boolean hasUnexpiredUpTo(long number, long nowNanos) {
        return retained.headMap(number, true).descendingMap().values().stream()
                .anyMatch(batch -> nowNanos < expiryNanos(batch));
    }

    /** Returns whether a batch of this node is known to have expired. Its eviction from a full buffer does not mean that. */
    boolean hasExpired(long number, long nowNanos) {
        return !retained.containsKey(number)
                && nowNanos >= evictedNanos - evictedSuspendedNanos + publisher.windowNanos();
    }

    long expiryNanos(Retained batch) {
        return batch.publishedNanos - batch.suspendedNanos + publisher.windowNanos();
    }

    /** Returns whether this node has given batches up, and the next one exists and may still arrive. */
    boolean awaitsBatchAfterLoss() {
        return contiguousUpTo() <= skippedUpTo
                && Math.max(highest, highestAdvertised) > contiguousUpTo()
                && !retained.isEmpty();
    }

    /** Returns the runs of retained batches beyond the first gap that arrived by {@code nanos}, each at most so long. */
    List<Available> beyondGap(long nanos, int maxLength) {
        if (outOfOrder.isEmpty()) return List.of();
        List<Available> runs = new ArrayList<>();
        for (Map.Entry<Long, Retained> entry : retained.subMap(
                        contiguousUpTo(), false, contiguousUpTo() + context.maxAhead, true)
                .entrySet()) {
            if (entry.getValue().receivedNanos > nanos) continue;
            long number = entry.getKey();
            boolean continues = !runs.isEmpty()
                    && runs.getLast().number() == number - 1
                    && runs.getLast().before() + 1 < maxLength;
            int before = continues ? runs.removeLast().before() + 1 : 0;
            runs.add(new Available(key, number, entry.getValue().hops, before));
        }
        return runs;
    }

    /** Records the eviction of a batch that was published at that time. */
    void onEvicted(long publishedNanos, long suspendedNanos) {
        if (publishedNanos < evictedNanos) return;
        evictedNanos = publishedNanos;
        evictedSuspendedNanos = hasUnackedLocal() ? 0 : suspendedNanos;
    }

    /** Lets the evicted batches count as published at that time, if that is later. */
    void renew(long publishedNanos) {
        newestNanos = Math.max(newestNanos, publishedNanos);
        onEvicted(publishedNanos, 0);
    }

    /** Returns whether this node has published batches that no peer has acked. Only it can then report their loss. */
    boolean hasUnackedLocal() {
        return local && acked < highest;
    }

    /**
     * Returns the end of the evicted range that starts at {@code first}; before {@code first} if that batch is
     * retained.
     */
    Position evictedUpTo(long first) {
        Map.Entry<Long, Retained> next = retained.ceilingEntry(first);
        return next == null || next.getKey() > contiguousUpTo()
                ? contiguous
                : next.getValue().data.start();
    }

    /** Returns the end of the gapless prefix that arrived before {@code nanos}. Never decreases. */
    long watermarkAt(long nanos) {
        while (watermark < contiguousUpTo()) {
            Map.Entry<Long, Retained> next = retained.higherEntry(watermark);
            if (next == null || next.getKey() > contiguousUpTo()) watermark = contiguousUpTo();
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

    List<Link> links() {
        return links;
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

    /** Frees the memory of the tree; the next batch builds it again. */
    void clearTree() {
        links.clear();
        links.trimToSize();
        isFiltered = false;
        parent = null;
    }

    /** Returns the first batch of {@code first..last} that the peer is not known to have; {@code last + 1} if there is none. */
    long firstUnknown(Address peer, long first, long last) {
        Link link = linkOrNull(peer);
        if (link != null) first = link.firstUnknown(first);
        for (Retained batch; first <= last && (batch = retained.get(first)) != null && batch.isHeldBy(peer); ) first++;
        return first;
    }

    /** Records that the peer has everything up to {@code number}. */
    void onAck(Address peer, long number) {
        acked = Math.max(acked, number);
        Link link = linkOrNull(peer);
        if (link != null) link.contiguousUpTo = Math.max(link.contiguousUpTo, number);
    }

    /** Records the range that the peer announced. */
    void onAnnounced(Address peer, Available range) {
        onAdvertised(range.number());
        Link link = linkOrNull(peer);
        if (link != null) link.announced = range;
    }
}
