package dev.grapevine.topic;

import dev.grapevine.core.Address;
import dev.grapevine.core.Guarantee;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.membership.Member;
import dev.grapevine.protocol.Protocol.Effect;
import dev.grapevine.topic.TopicCommand.Delivery;
import dev.grapevine.topic.TopicContext.Task;
import dev.grapevine.topic.TopicMessage.Report;
import dev.grapevine.transfer.Content;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Queues this node's own batches until flow control admits them, and collects delivery reports for them. */
final class PublishQueue {
    private record Queued(long command, TopicCommand.Publish publish) {}

    private static final class LocalTopic {
        final PublisherLog log;
        final long startNanos;
        final Map<String, Report> reported = new LinkedHashMap<>(); // the latest of each live member, by name
        long inquireNanos = Long.MIN_VALUE; // earliest time of the next inquiry
        long lowestAsked = Long.MAX_VALUE; // the lowest batch number counted since the last inquiry

        LocalTopic(PublisherLog log, long startNanos) {
            this.startNanos = startNanos;
            this.log = log;
        }
    }

    private record Grant(long bytes, long atNanos) {}

    private static final long MAX_GRANTED_BYTES = 1 << 20;
    private static final long GRANT_NANOS = 1_000_000_000L; // a topic that has been idle this long is not counted
    private static final int MAX_INQUIRIES = 1_024;

    private final TopicContext context;
    private final LargeMessages largeMessages;
    private final MessageStore store;
    private final BroadcastTree tree;
    private final Sender sender;
    private final FlowControl flow;
    // Both by topic and settings, for any generation.
    private final Map<PublisherId, LocalTopic> topics = new LinkedHashMap<>();
    private final LinkedHashMap<PublisherId, ArrayDeque<Queued>> queued = new LinkedHashMap<>();
    // By publisher key: the batch at which the publisher wants a delivery report.
    private final LinkedHashMap<Long, Long> pendingInquiries = new LinkedHashMap<>();
    private final LinkedHashMap<Long, Grant> grants = new LinkedHashMap<>(); // by publisher key, oldest first
    private long grantedBytes;
    private long lastLargePublisher;

    PublishQueue(
            TopicContext context,
            LargeMessages largeMessages,
            MessageStore store,
            BroadcastTree tree,
            Sender sender,
            FlowControl flow) {
        this.context = context;
        this.largeMessages = largeMessages;
        this.store = store;
        this.tree = tree;
        this.sender = sender;
        this.flow = flow;
    }

    void publish(long command, TopicCommand.Publish publish) {
        Guarantee guarantee = publish.guarantee();
        int retentionMillis = guarantee.isReliable() ? publish.retentionMillis() : 0;
        PublisherId key = new PublisherId(publish.topic(), context.self, 0, guarantee, retentionMillis);
        if (publish.isOnCredit()) publishNow(topic(key, publish), command, publish);
        else queued.computeIfAbsent(key, absent -> new ArrayDeque<>()).add(new Queued(command, publish));
    }

    private static PublisherId keyOf(PublisherId publisher) {
        return publisher.withGeneration(0, 1);
    }

    /** Returns the topic that a batch continues, or starts one in the current generation. */
    private LocalTopic topic(PublisherId key, TopicCommand.Publish next) {
        LocalTopic topic = topics.get(key);
        if (topic != null && context.logs.get(topic.log.key) == topic.log) return topic;
        if (topic != null) context.generation++; // its log was evicted, but peers may remember the numbers
        PublisherId publisher = key.withGeneration(context.generation, Math.max(1, next.firstSequence()));
        topic = new LocalTopic(store.open(publisher, context.nowNanos), context.nowNanos);
        topics.put(key, topic);
        return topic;
    }

    boolean isEmpty() {
        return queued.isEmpty();
    }

    /** Publishes the waiting batches that flow control allows. Topics take turns. */
    void drain() {
        for (int blocked = 0; blocked < queued.size(); ) {
            Map.Entry<PublisherId, ArrayDeque<Queued>> entry = queued.pollFirstEntry();
            ArrayDeque<Queued> waiting = entry.getValue();
            TopicCommand.Publish publish = waiting.element().publish;
            LocalTopic topic = topic(entry.getKey(), publish);
            boolean isReady = creditBytes(topic) > 0 && hasRoom(topic.log, publish);
            if (isReady) publishNow(topic, waiting.remove().command, publish);
            blocked = isReady ? 0 : blocked + 1;
            if (!waiting.isEmpty()) queued.put(entry.getKey(), waiting);
        }
        if (!queued.isEmpty()) context.setIfUnset(Task.DRAIN, context.nowNanos + context.settings.ackDelayNanos());
    }

    // Flow control protects the large messages of one reliable topic from each other, but not those of several.
    private boolean hasRoom(PublisherLog log, TopicCommand.Publish publish) {
        return publish.large() == null
                || log.isReliable() && log.key == lastLargePublisher
                || largeMessages.hasRoom(publish.messages().bytes().length);
    }

    /**
     * Returns how much the application may accept without asking. That bypasses the links' windows, so a topic gets at
     * most half of what the recent grants of the others have left of one budget.
     */
    private long grantCredit(LocalTopic topic) {
        Grant replaced = grants.remove(topic.log.key);
        if (replaced != null) grantedBytes -= replaced.bytes;
        while (!grants.isEmpty() && context.nowNanos - grants.firstEntry().getValue().atNanos > GRANT_NANOS)
            grantedBytes -= grants.pollFirstEntry().getValue().bytes;
        long budgetBytes = Math.min(MAX_GRANTED_BYTES, context.settings.windowBytes() / 2);
        long bytes = Math.clamp(creditBytes(topic), 0, (budgetBytes - grantedBytes) / 2);
        if (bytes > 0) grants.put(topic.log.key, new Grant(bytes, context.nowNanos));
        grantedBytes += bytes;
        return bytes;
    }

    private void publishNow(LocalTopic topic, long command, TopicCommand.Publish publish) {
        PublisherLog log = topic.log;
        Content large = publish.large();
        if (large != null) {
            largeMessages.store(large, context.nowNanos + log.publisher.windowNanos());
            lastLargePublisher = log.key;
        }
        Batch batch = Batch.after(log.contiguous(), publish.messages(), large == null ? null : large.id());
        Address self = context.node().self().address();
        tree.precomputeTree(log);
        store.retain(log, new PublisherLog.Retained(batch, 0, self, true, context.nowNanos, context.nowNanos));
        context.published += publish.messages().count();
        tree.forward(log, batch.number(), null);
        long creditBytes = grantCredit(topic);
        context.effects.add(
                new Effect.Complete<>(command, new TopicCommand.Published(log.publisher, batch.end(), creditBytes)));
        store.deliver(log, batch.number());
    }

    /** Returns how much may be published on a topic now; zero or less if it must wait. */
    private long creditBytes(LocalTopic topic) {
        PublisherLog log = topic.log;
        int children = 0;
        int withRoom = 0;
        for (PublisherLog.Link link : log.links()) {
            if (link.child) children++;
            if (link.child && sender.hasRoom(link.peer)) withRoom++;
        }
        // The first batch builds the tree. Without this wait, the next ones would be announced one by one.
        boolean awaitsTree = children == 0
                && log.highest > 0
                && !context.neighbors.isEmpty()
                && context.nowNanos - topic.startNanos
                        < context.adaptiveTimeout(16 * context.settings.ackTimeoutNanos());
        // Reliable batches can wait for a slower child, within its limit. Best-effort ones would be evicted.
        boolean awaitsLinks = log.isReliable() ? withRoom == 0 && children > 0 : withRoom < children;
        return awaitsTree || awaitsLinks ? 0 : flow.creditBytes(log);
    }

    /** Switches to a new generation, after this node's was superseded or used by another process. */
    void onNewGeneration(long generation) {
        context.generation = Math.max(context.generation + 1, generation);
        for (LocalTopic topic : topics.values()) topic.log.local = false; // a clone of this process may continue it
        topics.clear();
    }

    /** Removes topics whose logs have expired. Their next batches start at 1 in a new generation. */
    void sweep() {
        if (topics.values().removeIf(topic -> context.logs.get(topic.log.key) != topic.log)) context.generation++;
    }

    // ---- reports

    void countDeliveries(long command, TopicCommand.CountDeliveries request) {
        LocalTopic topic = topics.get(keyOf(request.publisher()));
        if (topic == null
                || !topic.log.publisher.equals(request.publisher())
                || !topic.log.retained.containsKey(request.number())) {
            context.effects.add(
                    new Effect.Reject<>(command, RejectionReason.EXPIRED, "the message is no longer retained"));
            return;
        }
        int members = 1;
        List<String> missing = new ArrayList<>();
        for (Member member : context.node().freshSnapshot().members()) {
            if (!member.isLive() || member.name().equals(context.self)) continue;
            members++;
            Report report = topic.reported.get(member.name());
            if (report == null || report.first() > request.number() || report.last() < request.number())
                missing.add(member.name());
        }
        Delivery delivery = new Delivery(members, missing, context.node().isJoining());
        context.effects.add(new Effect.Complete<>(command, delivery));
        if (missing.isEmpty()) return;
        topic.lowestAsked = Math.min(topic.lowestAsked, request.number());
        if (context.nowNanos < topic.inquireNanos) return;
        topic.inquireNanos = context.nowNanos + context.settings.ackTimeoutNanos();
        context.effects.add(new Effect.Broadcast<>(new TopicMessage.Inquire(topic.log.key, topic.lowestAsked)));
        topic.lowestAsked = Long.MAX_VALUE;
    }

    void onInquiry(TopicMessage.Inquire inquiry) {
        // The lowest one counts: a later batch that is late must not hide an earlier one. The publisher asks again.
        pendingInquiries.merge(inquiry.publisher(), inquiry.number(), Math::min);
        if (pendingInquiries.size() > MAX_INQUIRIES) pendingInquiries.pollFirstEntry();
        PublisherLog log = context.logs.get(inquiry.publisher());
        if (log != null) report(log);
    }

    /**
     * Sends the delivery report that this log's publisher has asked for, once all batches up to its number are here.
     */
    void report(PublisherLog log) {
        Long number = pendingInquiries.isEmpty() || log.local ? null : pendingInquiries.get(log.key);
        if (number == null) return;
        long low = largeMessages.completeUpTo(log);
        Member publisher = context.node().member(log.publisher.origin());
        if (low < number || publisher == null) return;
        pendingInquiries.remove(log.key);
        if (low <= log.skippedUpTo) return; // a batch that was given up does not count as received
        Report report = new Report(log.key, context.self, context.node().self().generation(), log.skippedUpTo + 1, low);
        context.send(publisher.address(), report);
    }

    void onReport(Report report) {
        PublisherLog log = context.logs.get(report.publisher());
        LocalTopic topic = log == null ? null : topics.get(keyOf(log.publisher));
        Member member = context.node().member(report.member());
        // A report may arrive after its sender has failed or restarted.
        if (topic == null
                || topic.log != log
                || member == null
                || !member.isLive()
                || member.generation() != report.generation()) return;
        long last = Math.min(report.last(), log.highest);
        topic.reported.merge(
                member.name(),
                new Report(log.key, member.name(), member.generation(), report.first(), last),
                (older, newer) -> newer.last() >= older.last() ? newer : older);
    }

    void onLeft(String member) {
        for (LocalTopic topic : topics.values()) topic.reported.remove(member);
    }
}
