package dev.grapevine.topic;

import dev.grapevine.core.Address;
import dev.grapevine.topic.TopicContext.MessageId;
import dev.grapevine.topic.TopicContext.Task;
import dev.grapevine.topic.TopicContext.Timer;
import dev.grapevine.topic.TopicMessage.Acked;
import dev.grapevine.topic.TopicMessage.Available;
import dev.grapevine.topic.TopicMessage.Payload;
import dev.grapevine.topic.TopicMessage.Urgency;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Sends messages to peers by eager push, lazy announcement or on request. Enforces the send window and handles acks and
 * retries.
 */
final class Sender {
    /** Maximum number of unacked messages per child. */
    static final int WINDOW_MESSAGES = 512;

    /** Maximum unacked bytes per child; a single larger message may still be sent. */
    static final long WINDOW_BYTES = 4 << 20;

    private static final int MAX_ANNOUNCED = 64;
    private static final int MAX_LAZY_RANGE = TopicMessage.MAX_ENTRIES / 4;
    private static final int BEST_EFFORT_PER_ACK = 32;
    private static final int BURST_MESSAGES = 3; // this many messages per ack indicate a burst, so more may follow
    private static final int MAX_UNACKED = 16; // at this many unacked messages, the ack is no longer deferred
    private static final int MAX_ACK_DEFERRALS = 2;
    private static final int MAX_SERVED = 256; // messages per request
    private static final int MAX_SERVED_BYTES = 256 << 10;

    private final TopicContext context;
    private final GapRepair gapRepair;

    Sender(TopicContext context, GapRepair gapRepair) {
        this.context = context;
        this.gapRepair = gapRepair;
    }

    // ---- payloads

    boolean mayPush(Address peer, int bytes) {
        PeerLink link = context.peers.get(peer);
        if (link == null || link.inFlight.isEmpty()) return true;
        if (link.lagging) return false;
        if (link.inFlight.size() < WINDOW_MESSAGES && link.bytesInFlight + bytes <= WINDOW_BYTES) return true;
        link.lagging = true;
        return false;
    }

    void push(PublisherLog log, long sequence, PublisherLog.Retained message, Address to, boolean requested) {
        PublisherLog.Link treeLink = requested ? null : log.linkOrNull(to);
        PublisherId publisher = treeLink != null && treeLink.hasAcked() ? null : log.publisher;
        int age = context.ageMillis(message.publishedNanos - message.suspendedNanos);
        context.send(
                to,
                new Payload(
                        log.key, publisher, sequence, message.hops, age, requested, message.bytes, message.content));
        if (requested) return;
        long due = context.nowNanos
                + context.adaptiveTimeout(
                        log.isReliable() ? context.settings.ackTimeoutNanos() : context.settings.graftTimeoutNanos())
                + reliableAllowanceNanos(message);
        PeerLink link = context.peer(to);
        link.push(new PeerLink.InFlight(log.key, sequence, message.bytes.length, context.nowNanos, due));
        if (due < link.retryNanos) retryAt(link, due);
    }

    private void retryAt(PeerLink link, long nanos) {
        link.retryNanos = nanos;
        context.timers.set(new Timer.Retry(link.address), nanos);
    }

    // Returns the extra timeout for a message that goes reliably, so that the transport retransmits it.
    private long reliableAllowanceNanos(PublisherLog.Retained message) {
        return message.bytes.length <= context.node().maxDatagramBytes()
                ? 0
                : 5_000_000_000L + message.bytes.length * 4_000L;
    }

    /** Sends the requested messages that are retained, within the per-peer rate limit. */
    void serve(PublisherLog log, Address to, long first, long last) {
        long evictedUpTo = log.evictedUpTo(first);
        if (log.isReliable() && first <= evictedUpTo)
            context.send(
                    to, new TopicMessage.Gone(log.publisher, evictedUpTo, context.ageMillis(log.evictedNanos), (int)
                            Math.min(Integer.MAX_VALUE, log.evictedSuspendedNanos / 1_000_000)));
        PeerLink link = context.peer(to);
        int served = 0;
        long bytes = 0;
        for (Map.Entry<Long, PublisherLog.Retained> entry :
                log.retained.subMap(first, true, last, true).entrySet()) {
            PublisherLog.Retained message = entry.getValue();
            long sequence = entry.getKey();
            if (served >= MAX_SERVED || served > 0 && bytes + message.bytes.length > MAX_SERVED_BYTES) {
                gapRepair.sendWatermarks(to, List.of(log)); // so that the peer can request more
                return;
            }
            // The message is already in flight: the request crossed it or is a duplicate.
            long responseNanos =
                    context.withDelay(context.settings.requestTimeoutNanos() / 2) + reliableAllowanceNanos(message);
            PeerLink.InFlight pending = link.newest(log.key, sequence, sequence);
            boolean pushed = pending != null
                    && context.nowNanos - pending.sentNanos < context.withDelay(context.settings.ackDelayNanos() / 2);
            if (pushed || link.wasServed(log.key, sequence, context.nowNanos - responseNanos)) continue;
            if (!link.tryServe(
                    message.bytes.length, WINDOW_BYTES, context.settings.ackTimeoutNanos(), context.nowNanos)) return;
            push(log, sequence, message, to, true);
            if (pending != null) pending.retransmitted = true;
            link.markServed(log.key, sequence, context.nowNanos);
            message.addHolder(to);
            served++;
            bytes += message.bytes.length;
        }
    }

    // ---- lazy announcements, batched per link outside the tree

    void announce(Address to, PublisherLog log, long sequence, int hops) {
        PeerLink link = context.peer(to);
        if (link.lazyAnnouncements.isEmpty())
            context.setIfUnset(Task.FLUSH_LAZY, context.nowNanos + context.settings.announceIntervalNanos());
        PeerLink.LazyRange range = null;
        for (PeerLink.LazyRange candidate : link.lazyAnnouncements) if (candidate.log == log) range = candidate;
        if (range == null || Math.abs(sequence - range.first) >= MAX_LAZY_RANGE) {
            range = new PeerLink.LazyRange(log, sequence);
            link.lazyAnnouncements.add(range);
        }
        range.first = Math.min(range.first, sequence);
        range.last = Math.max(range.last, sequence);
        range.count++;
        range.hops = hops;
        if (link.lazyAnnouncements.size() >= MAX_ANNOUNCED) flushLazy(link);
    }

    /**
     * Flushes the batched announcements. Both ends of a link usually have the same ones, so the lower address goes
     * first; the other end waits one more interval and then announces only what the peer has not. A lagging child gets
     * no payloads, so its announcements are not deferred.
     */
    void flushLazy() {
        Address self = context.node().self().address();
        for (PeerLink link : context.peers.values()) {
            if (link.lazyAnnouncements.isEmpty()) continue;
            if (link.lazyDeferred || link.lagging || self.compareTo(link.address) < 0) flushLazy(link);
            else {
                link.lazyDeferred = true;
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
        link.lazyDeferred = false;
        if (!announced.isEmpty()) context.send(link.address, new TopicMessage.Announce(Urgency.LAZY, announced));
    }

    // ---- acks

    void scheduleAck(PublisherLog log, Address to) {
        PeerLink link = context.peer(to);
        // Best-effort messages are acked only occasionally, which is enough for backpressure.
        if (!log.isReliable()) {
            if (++link.unackedBestEffort < BEST_EFFORT_PER_ACK) return;
            link.unackedBestEffort = 0;
        } else link.unackedReliable++;
        if (link.acksDue.isEmpty())
            context.setIfUnset(Task.FLUSH_ACKS, context.nowNanos + context.settings.ackDelayNanos());
        link.acksDue.add(log);
    }

    void ackNow(PublisherLog log, Address to, long sequence) {
        List<Long> selective = sequence > log.contiguousUpTo ? List.of(sequence) : List.of();
        context.send(to, new TopicMessage.Ack(List.of(new Acked(log.key, log.contiguousUpTo, selective))));
    }

    /** Sends the delayed acks. During a burst an ack also waits for the next messages, which saves packets. */
    void flushAcks() {
        for (PeerLink link : context.peers.values()) {
            if (link.acksDue.isEmpty()) continue;
            if (link.unackedReliable >= BURST_MESSAGES
                    && link.unackedReliable < MAX_UNACKED
                    && link.ackDeferrals++ < MAX_ACK_DEFERRALS) {
                context.setIfUnset(Task.FLUSH_ACKS, context.nowNanos + context.settings.ackDelayNanos());
                continue;
            }
            link.unackedReliable = 0;
            link.ackDeferrals = 0;
            List<Acked> acked = new ArrayList<>();
            for (PublisherLog log : link.acksDue) acked.add(acked(log));
            link.acksDue.clear();
            context.send(link.address, acked, MAX_ANNOUNCED, TopicMessage.Ack::new);
        }
    }

    private static Acked acked(PublisherLog log) {
        if (!log.isReliable()) return new Acked(log.key, log.highestSequence, List.of());
        if (log.outOfOrder.isEmpty()) return new Acked(log.key, log.contiguousUpTo, List.of());
        List<Long> newest = log.outOfOrder.reversed().stream()
                .limit(TopicMessage.MAX_SELECTIVE_ACKS)
                .toList();
        return new Acked(log.key, log.contiguousUpTo, newest.reversed());
    }

    void onAck(Address from, Acked acked) {
        PublisherLog log = context.logs.get(acked.publisher());
        if (log == null) return;
        long low = Math.min(acked.low(), log.highestSequence); // a peer cannot have unpublished messages
        if (log.isReliable()) log.onAck(from, low);
        PeerLink link = context.peers.get(from);
        if (link != null) {
            link.ackedNanos = context.nowNanos;
            PeerLink.InFlight newest = link.newest(log.key, 0, low);
            if (newest != null && newest.attempts == 0 && !newest.retransmitted)
                context.addDelaySample(context.nowNanos - newest.sentNanos);
            link.release(log.key, 0, low);
            for (long sequence : acked.selective()) link.release(log.key, sequence, sequence);
            if (link.inFlight.isEmpty() && link.retryNanos != Long.MAX_VALUE) {
                link.retryNanos = Long.MAX_VALUE;
                context.timers.cancel(new Timer.Retry(from));
            }
        }
        for (long sequence : acked.selective()) {
            PublisherLog.Retained message = log.retained.get(sequence);
            if (message != null) message.addHolder(from);
            else if (!log.local
                    && !log.hasSeen(sequence)
                    && (!log.isReliable() || sequence <= log.contiguousUpTo + PublisherLog.MAX_AHEAD))
                gapRepair.addMissing(new MessageId(log.key, sequence), from, context.settings.graftTimeoutNanos());
        }
    }

    /** Re-announces the messages that a peer has not acked in time. */
    void retry(Address peer) {
        PeerLink link = context.peers.get(peer);
        if (link == null) return;
        link.retryNanos = Long.MAX_VALUE;
        List<Available> announced = new ArrayList<>();
        long next = Long.MAX_VALUE;
        for (PeerLink.InFlight pending : List.copyOf(link.inFlight)) {
            PublisherLog log = context.logs.get(pending.publisher);
            boolean due = pending.dueNanos <= context.nowNanos;
            // Best effort: by now the message has arrived or is lost.
            if (log == null || !context.neighbors.contains(peer) || due && !log.isReliable()) {
                link.release(pending.publisher, pending.sequence, pending.sequence);
                continue;
            }
            if (due && announced.size() < MAX_ANNOUNCED) {
                PublisherLog.Retained message = log.retained.get(pending.sequence);
                announced.add(new Available(log.key, pending.sequence, message == null ? 0 : message.hops));
                pending.attempts++;
                pending.dueNanos = context.nowNanos
                        + (context.adaptiveTimeout(context.settings.ackTimeoutNanos())
                                << Math.clamp(pending.attempts - 3, 0, 5));
                // A child that acks other messages has only lost this one.
                boolean isSilent = context.nowNanos - link.ackedNanos
                        >= context.adaptiveTimeout(context.settings.ackTimeoutNanos());
                if (pending.attempts >= 5 && isSilent) link.lagging = true;
            }
            next = Math.min(next, pending.dueNanos);
        }
        if (!announced.isEmpty()) context.send(peer, new TopicMessage.Announce(Urgency.ACK_NEEDED, announced));
        if (next != Long.MAX_VALUE) retryAt(link, Math.max(next, context.nowNanos + context.settings.ackDelayNanos()));
    }

    /** Schedules an early retry, because messages to that peer may be lost. */
    void onSendFailed(Address peer) {
        PeerLink link = context.peers.get(peer);
        if (link == null) return;
        link.clearServed();
        if (link.inFlight.isEmpty()) return;
        long due = context.nowNanos + context.settings.ackTimeoutNanos();
        for (PeerLink.InFlight pending : link.inFlight) pending.dueNanos = Math.min(pending.dueNanos, due);
        link.lagging = true;
        retryAt(link, due);
    }
}
