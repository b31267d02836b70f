package dev.grapevine.topic;

import dev.grapevine.core.Address;
import dev.grapevine.core.Limit;
import dev.grapevine.topic.TopicContext.BatchId;
import dev.grapevine.topic.TopicContext.Task;
import dev.grapevine.topic.TopicContext.Timer;
import dev.grapevine.topic.TopicMessage.Acked;
import dev.grapevine.topic.TopicMessage.Available;
import dev.grapevine.topic.TopicMessage.Payload;
import dev.grapevine.topic.TopicMessage.Urgency;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Sends batches to peers by eager push, lazy announcement or on request, within each link's window, and retries. */
record Sender(TopicContext context, GapRepair gapRepair) {
    // Smaller batches arrive often enough to show that a link is moving.
    private static final int SLOW_BATCH_BYTES = Messages.MAX_BATCH_BYTES + 1_024;
    private static final int MAX_ANNOUNCED = 64;
    private static final int CROSS_ZONE_DEFERRALS = 4; // lazy links between zones are backups, which wait anyway
    private static final int MAX_LAZY_RANGE = TopicMessage.MAX_ENTRIES / 4;

    // ---- payloads

    /** Returns how much a publisher may add to the link to a child; zero or less if it should wait. */
    long roomBytes(Address peer) {
        PeerLink link = context.peers.get(peer);
        return link == null ? SendWindow.MAX_BYTES : link.roomBytes();
    }

    /** Returns whether a batch waits for the link to a peer, or for that peer's ack. */
    boolean isPending(PublisherLog log, long number, Address peer) {
        PeerLink link = context.peers.get(peer);
        return link != null && link.isPending(new BatchId(log.key, number));
    }

    /** Returns whether a child has answered neither pushes nor probes for as long as a member may hold a publisher back. */
    boolean isSilent(Address child) {
        PeerLink link = context.peers.get(child);
        return link != null && link.silentNanos() >= TopicProtocol.CUT_OFF_NANOS;
    }

    /** Pushes a retained batch to a child, now or when its window has room. */
    void push(PublisherLog log, Batch batch, Address to) {
        PeerLink link = context.peer(to);
        link.queuePush(new BatchId(log.key, batch.number()), batch.runs().presentBytes());
        sendQueued(link);
    }

    /** Sends the requested batches that are retained. */
    void serve(PublisherLog log, Address to, long first, long last) {
        Position evicted = log.evictedUpTo(first);
        if (log.isReliable() && first <= evicted.number()) {
            int suspendedMillis = (int) Math.min(Integer.MAX_VALUE, log.evictedSuspendedNanos / 1_000_000);
            context.send(
                    to,
                    new TopicMessage.Gone(
                            log.publisher,
                            evicted,
                            context.ageMillis(log.evictedNanos),
                            suspendedMillis,
                            log.sequences.endsUpTo(evicted.number())));
        }
        PeerLink link = context.peer(to);
        int served = 0;
        for (PublisherLog.Retained batch :
                log.retained.subMap(first, true, last, true).values()) {
            if (context.limits.isReached(Limit.BATCHES_SERVED, served++)) { // the peer can then request more
                TopicMessage.Watermark more = new TopicMessage.Watermark(log.key, Math.min(last, log.contiguousUpTo()));
                context.send(to, new TopicMessage.Watermarks(List.of(more)));
                break;
            }
            BatchId id = new BatchId(log.key, batch.data.number());
            PeerLink.InFlight pending = link.inFlight().get(id);
            if (pending == null || pending.isFiltered) {
                link.queueRequest(id, isKnown(log, to, id.number()));
            } else if (context.nowNanos >= pending.resendNanos && link.backlogBytes() < SendWindow.MAX_BYTES) {
                pending.isRetried = true;
                transmit(log, batch, batch.data.runs(), link, pending, true);
            }
        }
        sendQueued(link);
    }

    private static boolean isKnown(PublisherLog log, Address peer, long number) {
        return log.firstUnknown(peer, number, number) > number;
    }

    private void sendQueued(PeerLink link) {
        for (PeerLink.Next next; (next = link.poll()) != null; ) {
            PublisherLog log = context.logs.get(next.id().publisher());
            long number = next.id().number();
            PublisherLog.Retained batch = log == null ? null : log.retained.get(number);
            if (log == null || batch == null) continue; // evicted while it waited; the peer notices the gap
            if (!next.isRequested() && !log.pushesTo(link.address)) continue;
            if (!next.isCopy() && isKnown(log, link.address, number)) continue; // it came from elsewhere meanwhile
            Runs runs = batch.data.runs();
            TopicFilter interest = next.isRequested() ? TopicFilter.ALL : log.link(link.address).interest;
            if (!interest.equals(TopicFilter.ALL)) runs = runs.filter(interest::contains);
            int bytes = runs.presentBytes();
            PeerLink.InFlight pending = new PeerLink.InFlight(
                    bytes, bytes > context.node().maxDatagramBytes(), context.nowNanos, next.isRequested());
            long timeoutNanos =
                    log.isReliable() ? context.settings.ackTimeoutNanos() : context.settings.graftTimeoutNanos();
            pending.dueNanos = context.nowNanos
                    + context.adaptiveTimeout(timeoutNanos)
                    + (pending.isLarge ? reliableAllowanceNanos(bytes, link.backlogBytes()) : 0);
            pending.isFiltered = !next.isRequested() && runs.lacks(TopicFilter.ALL);
            transmit(log, batch, runs, link, pending, next.isRequested());
            link.add(next.id(), pending);
            if (log.isReliable() && !next.isRequested()) GossipFallback.schedule(context);
            if (pending.dueNanos < link.retryNanos) retryAt(link, pending.dueNanos);
        }
    }

    private void transmit(
            PublisherLog log,
            PublisherLog.Retained batch,
            Runs runs,
            PeerLink link,
            PeerLink.InFlight pending,
            boolean isRequested) {
        PublisherLog.Link treeLink = isRequested ? null : log.linkOrNull(link.address);
        PublisherId publisher = treeLink != null && treeLink.hasAcked() ? null : log.publisher;
        int age = context.ageMillis(batch.publishedNanos - batch.suspendedNanos);
        int guessed = (int) Math.min(age, (batch.guessedNanos + batch.suspendedNanos) / 1_000_000);
        Payload payload = new Payload(
                log.key, publisher, batch.hops, age, guessed, isRequested, new Batch(batch.data.end(), runs));
        boolean isReliable = context.send(link.address, payload, link.isStreaming(log.key, context.nowNanos));
        long backlogBytes = link.backlogBytes();
        if (isReliable) link.onQueued(pending);
        long transitNanos =
                (isRequested ? context.settings.requestTimeoutNanos() : context.settings.ackDelayNanos()) / 2;
        pending.resendNanos = context.nowNanos
                + (isReliable ? reliableAllowanceNanos(pending.bytes, backlogBytes) : context.withDelay(transitNanos));
        if (pending.bytes > SLOW_BATCH_BYTES)
            context.setNoLater(Task.REPORT_TRANSIT, context.nowNanos + context.settings.ackDelayNanos());
        if (isRequested) batch.addHolder(link.address);
    }

    /** Tells peers of the large batches that are still on their way. A second copy would only slow the link down further. */
    void reportTransit() {
        for (PeerLink link : context.peers.values()) {
            Map<Long, Long> firstByPublisher = new LinkedHashMap<>();
            link.inFlight().forEach((id, pending) -> {
                if (pending.bytes > SLOW_BATCH_BYTES && context.nowNanos < pending.resendNanos)
                    firstByPublisher.merge(id.publisher(), id.number(), Math::min);
            });
            firstByPublisher.forEach(
                    (publisher, first) -> context.send(link.address, new TopicMessage.InTransit(publisher, first, 0)));
            if (!firstByPublisher.isEmpty())
                context.setIfUnset(Task.REPORT_TRANSIT, context.nowNanos + context.settings.announceIntervalNanos());
        }
    }

    // Returns the extra timeout for a batch that goes reliably, so that the transport retransmits it.
    private static long reliableAllowanceNanos(int bytes, long backlogBytes) {
        // The receiver of a large one waits as long, which lets a whole window pass at 500 kbit/s.
        return TopicProtocol.CUT_OFF_NANOS / 2
                + (bytes > SLOW_BATCH_BYTES
                        ? SendWindow.MAX_BYTES * 16_000L
                        : (backlogBytes + bytes) * PeerLink.NANOS_PER_BYTE);
    }

    private void retryAt(PeerLink link, long nanos) {
        link.retryNanos = nanos;
        context.timers.set(new Timer.Retry(link.address), nanos);
    }

    // ---- lazy announcements, batched per link outside the tree

    void announce(Address to, PublisherLog log, long number, int hops) {
        PeerLink link = context.peer(to);
        if (link.lazyAnnouncements.isEmpty())
            context.setIfUnset(Task.FLUSH_LAZY, context.nowNanos + context.settings.announceIntervalNanos());
        PeerLink.LazyRange range = null;
        for (PeerLink.LazyRange candidate : link.lazyAnnouncements) if (candidate.log == log) range = candidate;
        if (range == null || Math.abs(number - range.first) >= MAX_LAZY_RANGE) {
            range = new PeerLink.LazyRange(log, number);
            link.lazyAnnouncements.add(range);
        }
        range.first = Math.min(range.first, number);
        range.last = Math.max(range.last, number);
        range.count++;
        range.hops = hops;
        if (link.lazyAnnouncements.size() >= MAX_ANNOUNCED) flushLazy(link);
    }

    /**
     * Flushes the batched announcements. Both ends of a link usually have the same ones, so the lower address goes
     * first; the other end waits one more interval and then announces only what the peer has not.
     */
    void flushLazy() {
        Address self = context.node().self().address();
        for (PeerLink link : context.peers.values()) {
            if (link.lazyAnnouncements.isEmpty()) continue;
            int deferrals = context.node().isInOtherZone(link.address) ? CROSS_ZONE_DEFERRALS : 0;
            if (self.compareTo(link.address) > 0) deferrals++;
            if (link.lazyDeferrals >= deferrals) flushLazy(link);
            else {
                link.lazyDeferrals++;
                context.setIfUnset(Task.FLUSH_LAZY, context.nowNanos + context.settings.announceIntervalNanos());
            }
        }
    }

    private void flushLazy(PeerLink link) {
        List<Available> announced = new ArrayList<>();
        long count = 0;
        for (PeerLink.LazyRange range : link.lazyAnnouncements) {
            long first = range.log.firstUnknown(link.address, range.first, range.last);
            boolean contiguous = range.count == range.last - range.first + 1;
            while (first <= range.last) {
                long last = first;
                if (contiguous) last = range.last;
                else while (last < range.last && range.log.retained.containsKey(last + 1)) last++;
                if (count + last - first >= TopicMessage.MAX_ENTRIES) {
                    context.send(link.address, new TopicMessage.Announce(Urgency.LAZY, announced));
                    announced = new ArrayList<>();
                    count = 0;
                }
                if (contiguous || range.log.retained.containsKey(first)) {
                    announced.add(new Available(range.log.key, last, range.hops, (int) (last - first)));
                    count += last - first + 1;
                }
                first = last + 1;
            }
        }
        link.lazyAnnouncements.clear();
        link.lazyDeferrals = 0;
        if (!announced.isEmpty()) context.send(link.address, new TopicMessage.Announce(Urgency.LAZY, announced));
    }

    // ---- acks and retries

    void onAck(PublisherLog log, Address from, Acked acked) {
        long low = Math.min(acked.low(), log.highest); // a peer cannot have unpublished batches
        if (log.isReliable()) log.onAck(from, low);
        for (long number : acked.selective()) {
            PublisherLog.Retained batch = log.retained.get(number);
            if (batch != null) batch.addHolder(from);
            else requestIfMissing(log, from, number);
        }
        if (log.isReliable()) requestIfMissing(log, from, acked.low());
        PeerLink link = context.peers.get(from);
        if (link == null) return;
        PeerLink.InFlight newest = link.release(log.key, 0, low);
        if (newest != null && newest.isLarge) link.onLargeAcked(context.nowNanos);
        if (newest != null && !newest.isRetried && !newest.isRequested)
            context.addDelaySample(context.nowNanos - newest.sentNanos);
        link.onAcked(newest);
        for (long number : acked.selective()) link.onAcked(link.release(new BatchId(log.key, number)));
        onReleased(link);
    }

    /** A child that acks a batch which this node lacks has already waited for the tree, so this node waits less. */
    private void requestIfMissing(PublisherLog log, Address child, long number) {
        if (log.local || log.hasSeen(number)) return;
        if (!log.isReliable() || number <= log.contiguousUpTo() + context.maxAhead)
            gapRepair.addMissing(new BatchId(log.key, number), child, context.settings.ackTimeoutNanos());
    }

    /** Stops waiting for the acks of batches {@code first..last}, because the peer has them or does not want them. */
    void release(PublisherLog log, Address peer, long first, long last) {
        PeerLink link = context.peers.get(peer);
        if (link != null && link.release(log.key, first, last) != null) onReleased(link);
    }

    private void onReleased(PeerLink link) {
        sendQueued(link);
        if (!link.inFlight().isEmpty() || link.retryNanos == Long.MAX_VALUE) return;
        link.retryNanos = Long.MAX_VALUE;
        context.timers.cancel(new Timer.Retry(link.address));
    }

    /** Re-announces the batches that a peer has not acked in time. */
    void retry(Address peer) {
        PeerLink link = context.peers.get(peer);
        if (link == null) return;
        link.retryNanos = Long.MAX_VALUE;
        List<Available> announced = new ArrayList<>();
        long next = Long.MAX_VALUE;
        for (Map.Entry<BatchId, PeerLink.InFlight> entry :
                List.copyOf(link.inFlight().entrySet())) {
            BatchId id = entry.getKey();
            PeerLink.InFlight pending = entry.getValue();
            PublisherLog log = context.logs.get(id.publisher());
            boolean due = pending.dueNanos <= context.nowNanos;
            // By now a best-effort batch has arrived or is lost. A requested one is requested again.
            if (log == null || due && (!log.isReliable() || pending.isRequested)) {
                link.release(id);
                continue;
            }
            if (due && announced.size() < MAX_ANNOUNCED) {
                PublisherLog.Retained batch = log.retained.get(id.number());
                announced.add(new Available(log.key, id.number(), batch == null ? 0 : batch.hops));
                pending.isRetried = true;
                pending.dueNanos = context.nowNanos
                        + context.retryTimeout(context.settings.ackTimeoutNanos(), ++pending.attempts - 3);
            }
            next = Math.min(next, pending.dueNanos);
        }
        if (!announced.isEmpty()) context.send(peer, new TopicMessage.Announce(Urgency.ACK_NEEDED, announced));
        if (next != Long.MAX_VALUE) retryAt(link, Math.max(next, context.nowNanos + context.settings.ackDelayNanos()));
        sendQueued(link);
    }

    /** Schedules an early retry, because batches to that peer may be lost. */
    void onSendFailed(Address peer) {
        PeerLink link = context.peers.get(peer);
        if (link == null || link.inFlight().isEmpty()) return;
        long due = context.nowNanos + context.settings.ackTimeoutNanos();
        for (PeerLink.InFlight pending : link.inFlight().values()) {
            pending.dueNanos = Math.min(pending.dueNanos, due);
            pending.resendNanos = context.nowNanos;
        }
        if (due < link.retryNanos) retryAt(link, due);
    }
}
