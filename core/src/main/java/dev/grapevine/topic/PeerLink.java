package dev.grapevine.topic;

import dev.grapevine.core.Address;
import dev.grapevine.core.Limit;
import dev.grapevine.internal.Invariant;
import dev.grapevine.protocol.Protocol.Effect;
import dev.grapevine.topic.TopicContext.BatchId;
import dev.grapevine.topic.TopicMessage.Want;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Send state for one peer, for all publishers: batches that wait, batches in flight, and acks that are due. */
final class PeerLink {
    /** What timeouts allow for a transfer. A choice: below 2 Mbit/s, a batch may be sent twice. */
    static final long NANOS_PER_BYTE = 4_000;

    // A flow has ended after this long without an ack: TCP's least retransmission timeout (RFC 6298).
    static final long FLOW_NANOS = 1_000_000_000L;

    private static final Comparator<BatchId> BY_PUBLISHER =
            Comparator.comparingLong(BatchId::publisher).thenComparingLong(BatchId::number);

    /** A batch that was sent and has not been acked. */
    static final class InFlight {
        final int bytes;
        final boolean isLarge; // above one datagram
        final long sentNanos;
        final boolean isRequested; // the peer retries, not this node
        long dueNanos; // when to ask for its ack, or to forget it
        long resendNanos; // a request before this time has crossed it
        boolean isRetried; // if so, its ack is not used as an RTT sample (Karn's algorithm)
        boolean isFiltered; // if so, a request may be for what it omits
        int attempts;
        long releasedBytes; // of the link, when it was sent
        boolean isRateSample; // the ack of a trickle says nothing of the rate, and may be left for later

        InFlight(int bytes, boolean isLarge, long sentNanos, boolean isRequested) {
            this.bytes = bytes;
            this.isLarge = isLarge;
            this.sentNanos = sentNanos;
            this.isRequested = isRequested;
        }
    }

    /**
     * A batch whose turn has come.
     *
     * @param isCopy whether the peer seemed to have it when it asked, as it does for a {@link Backfill}
     */
    record Next(BatchId id, boolean isRequested, boolean isCopy) {}

    /** A pending announcement of one publisher's batches: {@code count} of {@code first..last}. */
    static final class LazyRange {
        final PublisherLog log;
        long first;
        long last;
        int count;
        int hops; // hop count of the newest batch

        LazyRange(PublisherLog log, long number) {
            this.log = log;
            first = number;
            last = number;
        }
    }

    final Address address;
    final long createdNanos;
    final List<LazyRange> lazyAnnouncements = new ArrayList<>(); // to be announced
    int lazyDeferrals; // for how many intervals they have been held back
    long retryNanos = Long.MAX_VALUE; // when to ask for overdue acks
    long rttNanos = Long.MAX_VALUE; // the latest RTT
    long heardNanos = Long.MIN_VALUE / 2; // when its last message arrived
    long replacedNanos = Long.MIN_VALUE / 2; // when it became a neighbor in place of a failed one

    final Set<PublisherLog> acksDue = new LinkedHashSet<>(); // with batches received since this node's last ack
    int unackedBatches;
    long unackedBytes;

    private final TopicContext context;
    private final SendWindow window = new SendWindow();
    private final List<TopicMessage> outbox = new ArrayList<>();
    private final TreeMap<BatchId, Boolean> requests = new TreeMap<>(BY_PUBLISHER); // with whether each is a copy
    private final LinkedHashMap<BatchId, Integer> pushes = new LinkedHashMap<>(); // with their bytes
    private final Map<BatchId, InFlight> inFlight = new LinkedHashMap<>();
    private long servedPublisher; // of the last request
    private long pushBytes; // of the pushes that wait
    private long sentBytes;
    private long bytesInFlight;
    private long queuedNanos = Long.MIN_VALUE; // of the last batch that went reliably,
    private long queuedBytes; // and the backlog up to its end
    private long flowUntilNanos = Long.MIN_VALUE;

    PeerLink(TopicContext context, Address address) {
        this.context = context;
        createdNanos = context.nowNanos;
        this.address = address;
    }

    // ---- the next packet

    /** Adds a message to the next packet, coalescing requests for consecutive batches. */
    void put(TopicMessage message) {
        if (message instanceof Want want
                && !outbox.isEmpty()
                && outbox.getLast() instanceof Want before
                && before.publisher() == want.publisher()
                && before.graft() == want.graft()
                && before.last() + 1 == want.first()) {
            outbox.removeLast();
            message = new Want(want.publisher(), before.first(), want.last(), want.graft());
        }
        outbox.add(message);
    }

    void flushTo(List<Effect<TopicMessage>> effects) {
        for (TopicMessage message : outbox) effects.add(new Effect.Send<>(address, message));
        outbox.clear();
    }

    // ---- waiting batches

    /** Queues a push. If too many wait, the oldest is left to gap repair. */
    void queuePush(BatchId id, int bytes) {
        if (!requests.containsKey(id) && pushes.putIfAbsent(id, bytes) == null) pushBytes += bytes;
        if (pushes.size() > context.maxAhead) takePush();
    }

    private BatchId takePush() {
        Map.Entry<BatchId, Integer> first = pushes.pollFirstEntry();
        pushBytes -= first.getValue();
        return first.getKey();
    }

    /** Queues a requested batch ahead of the pushes, which are of little use behind a gap. */
    void queueRequest(BatchId id, boolean isCopy) {
        // A response that is cut short here stalls the catch-up until the next comparison, so several must fit.
        if (requests.size() < 4 * context.limits.get(Limit.BATCHES_SERVED) && !pushes.containsKey(id))
            requests.put(id, isCopy);
    }

    /** Publishers take turns. The lowest number goes first, since the peer's window stays closed until its first gap is filled. */
    private Next takeRequest() {
        Map.Entry<BatchId, Boolean> next = requests.higherEntry(new BatchId(servedPublisher, Long.MAX_VALUE));
        if (next == null) next = requests.firstEntry();
        requests.remove(next.getKey());
        servedPublisher = next.getKey().publisher();
        return new Next(next.getKey(), true, next.getValue());
    }

    /** Returns the next batch to send; null if none waits or the window is full. */
    @Nullable
    Next poll() {
        if (isWindowFull()) return null;
        if (!requests.isEmpty()) return takeRequest();
        return pushes.isEmpty() ? null : new Next(takePush(), false, false);
    }

    /**
     * Returns whether a new batch would have to wait. The transport's backlog counts too, because a peer that gets a batch from
     * elsewhere acks it while the copy is still queued. A trickle does not wait for it, since no ack might end that wait.
     */
    private boolean isWindowFull() {
        return Limit.BATCHES_IN_FLIGHT.crossedIf(inFlight.size() >= context.windowBatches)
                || bytesInFlight >= window.bytes()
                || bytesInFlight >= SendWindow.FLOW_BYTES && backlogBytes() >= window.bytes();
    }

    /**
     * Returns how much a publisher may add; zero or less if it should wait. Unless the link is congested, that is more than
     * its window, so that neither a burst nor a peer's crash holds up a publisher that sends little.
     */
    long roomBytes() {
        if (window.isCongested(context.nowNanos)) return isWindowFull() ? 0 : window.bytes();
        boolean isFull = inFlight.size() + pushes.size() >= context.windowBatches
                || bytesInFlight + pushBytes >= SendWindow.MAX_BYTES;
        return isFull ? 0 : SendWindow.MAX_BYTES;
    }

    /** Returns the transport's backlog for this peer, with the batches that it will get at the end of this input. */
    long backlogBytes() {
        long bytes = context.node().backlogBytes(address);
        return context.nowNanos == queuedNanos ? Math.max(bytes, queuedBytes) : bytes;
    }

    /** Notes a batch that goes reliably. */
    void onQueued(InFlight batch) {
        queuedBytes = backlogBytes() + batch.bytes;
        queuedNanos = context.nowNanos;
    }

    // ---- batches in flight

    /**
     * Returns whether a publisher's next batch should go reliably even if it is small. In a flow it must not overtake the
     * large ones before it. But it does not queue behind a connection that is not known to work.
     */
    boolean isStreaming(long publisher, long nowNanos) {
        if (inFlight.size() >= context.maxUnreliable) return true;
        if (nowNanos >= flowUntilNanos) return false;
        for (Map.Entry<BatchId, InFlight> entry : inFlight.entrySet())
            if (entry.getKey().publisher() == publisher && entry.getValue().isLarge) return true;
        return false;
    }

    /** Notes that the peer has acked a batch above one datagram. */
    void onLargeAcked(long nowNanos) {
        flowUntilNanos = nowNanos + FLOW_NANOS;
    }

    /** Adapts the window to the ack of a batch, which has been released. */
    void onAcked(@Nullable InFlight batch) {
        if (batch == null || !batch.isRateSample) return;
        long deliveredBytes = sentBytes - bytesInFlight - batch.releasedBytes;
        window.onAck(deliveredBytes, batch.sentNanos, rttNanos == Long.MAX_VALUE ? 0 : rttNanos, context.nowNanos);
    }

    void add(BatchId id, InFlight batch) {
        release(id);
        inFlight.put(id, batch);
        sentBytes += batch.bytes;
        bytesInFlight += batch.bytes;
        batch.releasedBytes = sentBytes - bytesInFlight;
        batch.isRateSample = bytesInFlight >= SendWindow.FLOW_BYTES;
    }

    /** Returns for how long the peer has sent nothing while batches were in flight. */
    long silentNanos() {
        if (inFlight.isEmpty()) return 0;
        return context.nowNanos
                - Math.max(heardNanos, inFlight.values().iterator().next().sentNanos);
    }

    /** Returns whether it has lately replaced a failed neighbor and has sent nothing since, so it may have failed with that one. */
    boolean isSilentReplacement() {
        return heardNanos < replacedNanos && context.nowNanos - replacedNanos < TopicProtocol.CUT_OFF_NANOS;
    }

    boolean isPending(BatchId id) {
        return inFlight.containsKey(id) || pushes.containsKey(id);
    }

    /** Returns the batches in flight, oldest first. */
    Map<BatchId, InFlight> inFlight() {
        return Collections.unmodifiableMap(inFlight);
    }

    @Nullable
    InFlight release(BatchId id) {
        InFlight batch = inFlight.remove(id);
        if (batch != null) bytesInFlight -= batch.bytes;
        Invariant.check(
                inFlight.isEmpty() ? bytesInFlight == 0 : bytesInFlight >= 0,
                "the bytes in flight are those of the unacked batches");
        return batch;
    }

    /** Removes batches {@code first..last} from the window. Returns the newest of them. */
    @Nullable
    InFlight release(long publisher, long first, long last) {
        InFlight newest = null;
        for (Iterator<Map.Entry<BatchId, InFlight>> all = inFlight.entrySet().iterator(); all.hasNext(); ) {
            Map.Entry<BatchId, InFlight> entry = all.next();
            BatchId id = entry.getKey();
            if (id.publisher() != publisher || id.number() < first || id.number() > last) continue;
            newest = entry.getValue();
            bytesInFlight -= newest.bytes;
            all.remove();
        }
        return newest;
    }

    boolean isIdle() {
        return outbox.isEmpty() && inFlight.isEmpty() && lazyAnnouncements.isEmpty();
    }
}
