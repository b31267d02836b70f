package dev.grapevine.topic;

import dev.grapevine.core.Address;
import dev.grapevine.core.Guarantee;
import dev.grapevine.membership.Member;
import dev.grapevine.protocol.Protocol.Effect;
import dev.grapevine.topic.TopicCommand.Delivery;
import dev.grapevine.topic.TopicContext.Task;
import dev.grapevine.topic.TopicMessage.Report;
import dev.grapevine.transfer.Content;
import dev.grapevine.transfer.ContentId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Queues this node's own messages until flow control admits them, and collects delivery reports for them. */
final class PublishQueue {
    private record Queued(long command, TopicCommand.Publish publish) {}

    private static final class LocalTopic {
        final PublisherLog log;
        final ArrayDeque<Queued> queued = new ArrayDeque<>();
        final Map<String, Report> reported = new LinkedHashMap<>(); // the latest of each live member, by name
        long firstPublishNanos = Long.MIN_VALUE;
        long inquireNanos = Long.MIN_VALUE; // earliest time of the next inquiry
        long lowestAsked = Long.MAX_VALUE; // the lowest sequence number counted since the last inquiry

        LocalTopic(PublisherLog log) {
            this.log = log;
        }
    }

    private static final int MAX_QUEUED = 50_000;
    private static final int MAX_INQUIRIES = 1_024;

    private final TopicContext context;
    private final LargeMessages largeMessages;
    private final MessageStore store;
    private final BroadcastTree tree;
    private final Map<PublisherId, LocalTopic> topics =
            new LinkedHashMap<>(); // by topic and settings, for any generation
    private final Set<LocalTopic> pendingTopics = new LinkedHashSet<>(); // topics with queued messages
    // By publisher key: the sequence at which the publisher wants a delivery report.
    private final LinkedHashMap<Long, Long> pendingInquiries = new LinkedHashMap<>();
    private int queued;
    private long queuedBytes;

    PublishQueue(TopicContext context, LargeMessages largeMessages, MessageStore store, BroadcastTree tree) {
        this.context = context;
        this.largeMessages = largeMessages;
        this.store = store;
        this.tree = tree;
    }

    void publish(long command, TopicCommand.Publish publish) {
        Guarantee guarantee = publish.guarantee();
        boolean reliable = guarantee.isReliable();
        PublisherId publisher =
                new PublisherId(publish.topic(), context.self, 0, guarantee, reliable ? publish.retentionMillis() : 0);
        long bytes = publish.bytes().length;
        if (queued >= MAX_QUEUED || queued > 0 && queuedBytes + bytes > context.settings.queueBytes()) {
            String reason = "cannot publish to " + publisher.topic() + ": the publish queue is full (" + queued
                    + " messages, " + queuedBytes + " bytes); retry when earlier messages are accepted";
            context.effects.add(new Effect.Reject<>(command, reason));
            return;
        }
        LocalTopic topic = topics.get(publisher);
        if (topic == null) topic = open(publisher);
        topic.queued.add(new Queued(command, publish));
        pendingTopics.add(topic);
        queued++;
        queuedBytes += bytes;
    }

    private LocalTopic open(PublisherId publisher) {
        LocalTopic topic = new LocalTopic(store.open(publisher.withGeneration(context.generation), context.nowNanos));
        topics.put(publisher, topic);
        return topic;
    }

    boolean isEmpty() {
        return queued == 0;
    }

    /** Publishes the waiting messages that flow control allows. */
    void drain() {
        for (LocalTopic topic; queued > 0 && (topic = nextReady()) != null; ) {
            Queued first = topic.queued.removeFirst();
            if (topic.queued.isEmpty()) pendingTopics.remove(topic);
            queued--;
            queuedBytes -= first.publish.bytes().length;
            if (topic.firstPublishNanos == Long.MIN_VALUE) topic.firstPublishNanos = context.nowNanos;
            publishNow(topic.log, first);
        }
    }

    private void publishNow(PublisherLog log, Queued next) {
        long sequence = log.highestSequence + 1;
        log.markSeen(sequence);
        Content large = next.publish.large();
        if (large != null) largeMessages.store(large, context.nowNanos + log.publisher.windowNanos());
        byte[] bytes = large == null ? next.publish.bytes() : new byte[0];
        ContentId id = large == null ? null : large.id();
        Address self = context.node().self().address();
        store.retain(
                log, sequence, new PublisherLog.Retained(bytes, id, 0, self, true, context.nowNanos, context.nowNanos));
        context.published++;
        context.effects.add(new Effect.Complete<>(next.command, new TopicCommand.Published(log.publisher, sequence)));
        store.deliver(log, sequence);
        tree.precomputeTree(log);
        tree.forward(log, sequence, null);
    }

    private @Nullable LocalTopic nextReady() {
        for (LocalTopic topic : pendingTopics)
            if (isReady(topic, topic.queued.getFirst().publish.bytes().length)) return topic;
        context.setIfUnset(Task.DRAIN, context.nowNanos + context.settings.ackDelayNanos());
        return null;
    }

    private boolean isReady(LocalTopic topic, int bytes) {
        boolean large = bytes > TopicMessage.MAX_BYTES;
        if (large && !largeMessages.hasRoom(bytes)) return false;
        if (topic.firstPublishNanos == Long.MIN_VALUE || context.neighbors.isEmpty()) return true;
        boolean anyChild = false;
        for (Address peer : context.neighbors) {
            if (!topic.log.pushesTo(peer)) continue;
            anyChild = true;
            PeerLink link = context.peers.get(peer);
            if (link == null || link.lagging || link.inFlight.isEmpty()) continue;
            // Use only half of a link's window. Links further down the tree are a little slower and need the rest.
            if (link.inFlight.size() >= context.congestionWindow(Sender.WINDOW_MESSAGES / 2)
                    || link.bytesInFlight + (large ? 0 : bytes) > Sender.WINDOW_BYTES / 2) return false;
        }
        // The first message builds the tree. Without this wait, the next ones would be announced one by one.
        return anyChild
                || context.nowNanos - topic.firstPublishNanos
                        >= context.adaptiveTimeout(16 * context.settings.ackTimeoutNanos());
    }

    /** Switches to a new generation, after this node's was superseded or used by another process. */
    void onNewGeneration(long generation) {
        context.generation = Math.max(context.generation + 1, generation);
        for (Map.Entry<PublisherId, LocalTopic> entry : List.copyOf(topics.entrySet())) {
            LocalTopic before = entry.getValue();
            before.log.local = false; // a clone of this process may continue it
            topics.remove(entry.getKey());
            pendingTopics.remove(before);
            if (before.queued.isEmpty()) continue;
            LocalTopic next = open(entry.getKey());
            next.queued.addAll(before.queued);
            pendingTopics.add(next);
        }
    }

    /** Removes topics whose logs have expired. Their next messages start at 1 in a new generation. */
    void sweep() {
        if (topics.values().removeIf(topic -> context.logs.get(topic.log.key) != topic.log && topic.queued.isEmpty()))
            context.generation++;
    }

    // ---- reports

    void countDeliveries(long command, TopicCommand.CountDeliveries request) {
        LocalTopic topic = topics.get(request.publisher().withGeneration(0));
        if (topic == null
                || !topic.log.publisher.equals(request.publisher())
                || !topic.log.retained.containsKey(request.sequence())) {
            context.effects.add(
                    new Effect.Reject<>(command, "message " + request.sequence() + " is no longer retained"));
            return;
        }
        int members = 1;
        List<String> missing = new ArrayList<>();
        for (Member member : context.node().freshSnapshot().members()) {
            if (!member.isLive() || member.name().equals(context.self)) continue;
            members++;
            Report report = topic.reported.get(member.name());
            if (report == null || report.first() > request.sequence() || report.last() < request.sequence())
                missing.add(member.name());
        }
        Delivery delivery = new Delivery(
                request.sequence(), members, missing, context.node().isJoining());
        context.effects.add(new Effect.Complete<>(command, delivery));
        if (missing.isEmpty()) return;
        topic.lowestAsked = Math.min(topic.lowestAsked, request.sequence());
        if (context.nowNanos < topic.inquireNanos) return;
        topic.inquireNanos = context.nowNanos + context.settings.ackTimeoutNanos();
        context.effects.add(new Effect.Broadcast<>(new TopicMessage.Inquire(topic.log.key, topic.lowestAsked)));
        topic.lowestAsked = Long.MAX_VALUE;
    }

    void onInquiry(TopicMessage.Inquire inquiry) {
        // The lowest one counts: a later message that is late must not hide an earlier one. The publisher asks again.
        pendingInquiries.merge(inquiry.publisher(), inquiry.sequence(), Math::min);
        if (pendingInquiries.size() > MAX_INQUIRIES) pendingInquiries.pollFirstEntry();
        PublisherLog log = context.logs.get(inquiry.publisher());
        if (log != null) report(log);
    }

    /**
     * Sends the delivery report that this log's publisher has asked for, once all messages up to its sequence are here.
     */
    void report(PublisherLog log) {
        Long sequence = pendingInquiries.isEmpty() || log.local ? null : pendingInquiries.get(log.key);
        if (sequence == null) return;
        long low = largeMessages.completeUpTo(log);
        Member publisher = context.node().member(log.publisher.origin());
        if (low < sequence || publisher == null) return;
        pendingInquiries.remove(log.key);
        if (low <= log.skippedUpTo) return; // a message that was given up does not count as received
        Report report = new Report(log.key, context.self, context.node().self().generation(), log.skippedUpTo + 1, low);
        context.send(publisher.address(), report);
    }

    void onReport(Report report) {
        PublisherLog log = context.logs.get(report.publisher());
        LocalTopic topic = log == null ? null : topics.get(log.publisher.withGeneration(0));
        Member member = context.node().member(report.member());
        // A report may arrive after its sender has failed or restarted.
        if (topic == null
                || topic.log != log
                || member == null
                || !member.isLive()
                || member.generation() != report.generation()) return;
        long last = Math.min(report.last(), log.highestSequence);
        topic.reported.merge(
                member.name(),
                new Report(log.key, member.name(), member.generation(), report.first(), last),
                (older, newer) -> newer.last() >= older.last() ? newer : older);
    }

    void onLeft(String member) {
        for (LocalTopic topic : topics.values()) topic.reported.remove(member);
    }
}
