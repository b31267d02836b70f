package dev.grapevine.topic;

import dev.grapevine.core.Address;
import dev.grapevine.core.Guarantee;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.internal.CommandRejectedException;
import dev.grapevine.membership.Member;
import dev.grapevine.protocol.Protocol.Effect;
import dev.grapevine.topic.TopicCommand.Delivery;
import dev.grapevine.topic.TopicContext.Task;
import dev.grapevine.topic.TopicMessage.Report;
import dev.grapevine.wire.Hash;
import dev.grapevine.wire.Wire;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Queues this node's own messages until flow control admits them, batches them, and collects delivery reports. */
final class PublishQueue {
    private record Queued(long command, Run run) {}

    private static final class LocalLog {
        final PublisherLog log;
        final long startNanos;
        final Map<String, Report> reported = new LinkedHashMap<>(); // the latest of each live member, by name
        long burstOffset; // where it became busy
        long inquireNanos = Long.MIN_VALUE; // earliest time of the next inquiry
        long lowestAsked = Long.MAX_VALUE; // the lowest batch number counted since the last inquiry

        LocalLog(PublisherLog log, long startNanos) {
            this.startNanos = startNanos;
            this.log = log;
        }
    }

    private record Grant(long bytes, long atNanos) {}

    private static final long MAX_GRANTED_BYTES = 1 << 20;
    // A log that has been idle this long is not counted.
    private static final long GRANT_NANOS = PeerLink.FLOW_NANOS;
    // A burst grows by a quarter per ack of a child. Doubling would outrun the news of other bursts, which take several
    // hops.
    private static final int SLOW_START_DIVISOR = 4;
    private static final int MAX_INQUIRIES = 1_024;

    private final TopicContext context;

    private final MessageStore store;
    private final BroadcastTree tree;
    private final Sender sender;
    private final FlowControl flow;
    // Both by guarantee and retention, for any generation.
    private final Map<PublisherId, LocalLog> locals = new LinkedHashMap<>();
    private final LinkedHashMap<PublisherId, LinkedHashMap<String, ArrayDeque<Queued>>> queued = new LinkedHashMap<>();
    // By publisher key: the batch at which the publisher wants a delivery report.
    private final LinkedHashMap<Long, Long> pendingInquiries = new LinkedHashMap<>();
    private final LinkedHashMap<Long, Grant> grants = new LinkedHashMap<>(); // by publisher key, oldest first
    private long grantedBytes;
    private final long firstGeneration;

    PublishQueue(TopicContext context, MessageStore store, BroadcastTree tree, Sender sender, FlowControl flow) {
        this.context = context;

        this.store = store;
        this.tree = tree;
        this.sender = sender;
        this.flow = flow;
        firstGeneration = context.generation;
    }

    void publish(long command, TopicCommand.Publish publish) {
        Guarantee guarantee = publish.guarantee();
        int retentionMillis = guarantee.isReliable() ? publish.retentionMillis() : 0;
        PublisherId key = new PublisherId(context.self, 0, guarantee, retentionMillis);
        Run first = publish.runs().getFirst();
        if (publish.isOnCredit()) {
            publishNow(local(key, first), List.of(command), publish.runs());
            return;
        }
        if (publish.runs().size() > 1) throw new IllegalArgumentException("only a single run can wait for credit");
        Wire.checkName("topic name", first.topic(), Run.MAX_TOPIC_BYTES);
        if (first.messages().bytes().length > TopicMessage.MAX_BYTES)
            throw new CommandRejectedException(
                    RejectionReason.TOO_LARGE, "a message has at most " + TopicMessage.MAX_BYTES + " bytes");
        queued.computeIfAbsent(key, absent -> new LinkedHashMap<>())
                .computeIfAbsent(first.topic(), absent -> new ArrayDeque<>(1))
                .add(new Queued(command, first));
    }

    private static PublisherId keyOf(PublisherId publisher) {
        return publisher.withGeneration(0, false);
    }

    /** Returns the log that a batch continues, or starts one in the current generation. */
    private LocalLog local(PublisherId key, Run next) {
        LocalLog local = locals.get(key);
        if (local != null && context.logs.get(local.log.key) == local.log) return local;
        if (local != null) context.generation++; // its log was evicted, but peers may remember the numbers
        // An earlier process whose clock was ahead may have used this generation.
        while (context.logs.containsKey(
                key.withGeneration(context.generation, false).key())) context.generation++;
        PublisherId publisher = key.withGeneration(
                context.generation, context.generation != firstGeneration && next.firstSequence() != 0);
        local = new LocalLog(store.open(publisher, context.nowNanos), context.nowNanos);
        locals.put(key, local);
        return local;
    }

    boolean isEmpty() {
        return queued.isEmpty();
    }

    /** Publishes the waiting messages that flow control allows. Logs take turns. */
    void drain() {
        for (int blocked = 0; blocked < queued.size(); ) {
            var entry = queued.pollFirstEntry();
            LinkedHashMap<String, ArrayDeque<Queued>> waiting = entry.getValue();
            LocalLog local =
                    local(entry.getKey(), waiting.firstEntry().getValue().element().run);
            boolean isReady = creditBytes(local) > 0 && publishNext(local, waiting);
            blocked = isReady ? 0 : blocked + 1;
            if (!waiting.isEmpty()) queued.put(entry.getKey(), waiting);
        }
        if (!queued.isEmpty()) context.setIfUnset(Task.DRAIN, context.nowNanos + context.settings.ackDelayNanos());
    }

    /** Publishes one batch, for which the topics take turns. Returns false if all of them are paused. */
    private boolean publishNext(LocalLog local, LinkedHashMap<String, ArrayDeque<Queued>> waiting) {
        Set<Long> paused = flow.paused(local.log);
        List<Long> commands = new ArrayList<>();
        List<Run> runs = new ArrayList<>();
        int bytes = 0;
        for (int turns = waiting.size(); turns > 0; turns--) {
            ArrayDeque<Queued> queue = waiting.firstEntry().getValue();
            Run run = queue.element().run;
            if (!paused.contains(Hash.of(run.topic()))) {
                bytes += run.maxSizeBytes();
                if (bytes > Messages.MAX_BATCH_BYTES && !runs.isEmpty()) break;
                commands.add(queue.remove().command);
                runs.add(
                        run.firstSequence() != 0
                                ? run
                                : new Run(run.topic(), local.log.sequences.next(run.topic()), run.messages()));
            }
            waiting.pollFirstEntry();
            if (!queue.isEmpty()) waiting.put(run.topic(), queue);
        }
        if (!runs.isEmpty()) publishNow(local, commands, runs);
        return !runs.isEmpty();
    }

    /**
     * Returns how much the application may accept without asking. That bypasses the links' windows, so a log gets at
     * most half of what the recent grants of the others have left of one budget.
     */
    private long grantCredit(LocalLog local) {
        Grant replaced = grants.remove(local.log.key);
        if (replaced != null) grantedBytes -= replaced.bytes;
        while (!grants.isEmpty() && context.nowNanos - grants.firstEntry().getValue().atNanos > GRANT_NANOS)
            grantedBytes -= grants.pollFirstEntry().getValue().bytes;
        long budgetBytes = Math.min(MAX_GRANTED_BYTES, context.settings.windowBytes() / 2);
        long bytes = Math.clamp(creditBytes(local), 0, (budgetBytes - grantedBytes) / 2);
        bytes = Math.min(bytes, flow.leastWindowBytes()); // it may be used long after this burst, to start the next
        if (bytes > 0) grants.put(local.log.key, new Grant(bytes, context.nowNanos));
        grantedBytes += bytes;
        return bytes;
    }

    private void publishNow(LocalLog local, List<Long> commands, List<Run> runs) {
        PublisherLog log = local.log;
        Position start = log.contiguous();
        // A full summary tells the members that numbers without a jump no longer rule out a loss.
        for (Run run : runs)
            if (log.sequences.mayStartAgain(run, start.topics()))
                start = new Position(start.number(), start.sequence(), start.offset(), TopicSummary.ALL);
        Batch batch = Batch.after(start, Runs.of(runs));
        Address self = context.node().self().address();
        tree.precomputeTree(log);
        store.retain(log, new PublisherLog.Retained(batch, 0, self, true, context.nowNanos, context.nowNanos));
        context.published += batch.runs().count();
        tree.forward(log, batch.number(), null);
        var published = new TopicCommand.Published(
                log.publisher, batch.end(), grantCredit(local), List.copyOf(flow.paused(log)));
        for (long command : commands) context.effects.add(new Effect.Complete<>(command, published));
        store.deliver(log, batch.number());
    }

    /** Returns how much may be published on a log now; zero or less if it must wait. */
    private long creditBytes(LocalLog local) {
        PublisherLog log = local.log;
        if (!flow.isBusy(log)) local.burstOffset = log.endOffset();
        int children = 0;
        long roomBytes = SendWindow.MAX_BYTES;
        for (PublisherLog.Link link : log.links()) {
            if (!link.child || log.isReliable() && sender.isSilent(link.peer)) continue;
            long bytes = Math.min(sender.roomBytes(link.peer), slowStartBytes(local, link));
            // Reliable batches can wait for a slower child, within its limit. Best-effort ones would be evicted.
            roomBytes = children++ > 0 && log.isReliable() ? Math.max(roomBytes, bytes) : Math.min(roomBytes, bytes);
        }
        // The first batch builds the tree. Without this wait, the next ones would be announced one by one.
        boolean awaitsTree = children == 0
                && log.highest > 0
                && !context.neighbors.isEmpty()
                && context.nowNanos - local.startNanos
                        < context.adaptiveTimeout(16 * context.settings.ackTimeoutNanos());
        return awaitsTree ? 0 : Math.min(roomBytes, flow.creditBytes(log));
    }

    /**
     * Returns how much more a child may be sent, as in TCP's slow start (RFC 5681): what every member could send at once, and
     * a part of what it has acked of this burst. Meanwhile this node hears of other bursts, and its window shrinks to its share.
     */
    private long slowStartBytes(LocalLog local, PublisherLog.Link child) {
        PublisherLog log = local.log;
        PublisherLog.Retained unacked = log.isReliable() ? log.retained.get(child.ackedUpTo() + 1) : null;
        // No ack may be due from a child that is catching up.
        if (unacked == null || !sender.isPending(log, unacked.data.number(), child.peer)) return SendWindow.MAX_BYTES;
        long ackedOffset = unacked.data.start().offset();
        long grownBytes = Math.max(0, ackedOffset - local.burstOffset) / SLOW_START_DIVISOR;
        return ackedOffset + flow.leastWindowBytes() + grownBytes - log.endOffset();
    }

    /** Switches to a new generation, after this node's was superseded or used by another process. */
    void onNewGeneration(long generation) {
        context.generation = Math.max(context.generation + 1, generation);
        for (LocalLog local : locals.values()) local.log.local = false; // a clone of this process may continue it
        locals.clear();
    }

    /** Removes the logs that have expired. Their next batches start at 1 in a new generation. */
    void sweep() {
        if (locals.values().removeIf(local -> context.logs.get(local.log.key) != local.log)) context.generation++;
    }

    // ---- reports

    void countDeliveries(long command, TopicCommand.CountDeliveries request) {
        LocalLog local = locals.get(keyOf(request.publisher()));
        if (local == null
                || !local.log.publisher.equals(request.publisher())
                || local.log.hasExpired(request.number(), context.nowNanos)) {
            context.effects.add(
                    new Effect.Reject<>(command, RejectionReason.EXPIRED, "the message is no longer retained"));
            return;
        }
        int members = 1;
        List<String> missing = new ArrayList<>();
        for (Member member : context.node().freshSnapshot().members()) {
            if (!member.isLive() || member.name().equals(context.self)) continue;
            members++;
            Report report = local.reported.get(member.name());
            if (report == null || report.first() > request.number() || report.last() < request.number())
                missing.add(member.name());
        }
        Delivery delivery = new Delivery(members, missing, context.node().isJoining());
        context.effects.add(new Effect.Complete<>(command, delivery));
        if (missing.isEmpty()) return;
        local.lowestAsked = Math.min(local.lowestAsked, request.number());
        if (context.nowNanos < local.inquireNanos) return;
        local.inquireNanos = context.nowNanos + context.settings.ackTimeoutNanos();
        context.effects.add(new Effect.Broadcast<>(new TopicMessage.Inquire(local.log.key, local.lowestAsked)));
        local.lowestAsked = Long.MAX_VALUE;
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
        long low = log.completeUpTo();
        Member publisher = context.node().member(log.publisher.origin());
        if (low < number || publisher == null) return;
        pendingInquiries.remove(log.key);
        if (low <= log.skippedUpTo) return; // a batch that was given up does not count as received
        Report report = new Report(log.key, context.self, context.node().self().generation(), log.skippedUpTo + 1, low);
        context.send(publisher.address(), report);
    }

    void onReport(Report report) {
        PublisherLog log = context.logs.get(report.publisher());
        LocalLog local = log == null ? null : locals.get(keyOf(log.publisher));
        Member member = context.node().member(report.member());
        // A report may arrive after its sender has failed or restarted.
        if (local == null
                || local.log != log
                || member == null
                || !member.isLive()
                || member.generation() != report.generation()) return;
        long last = Math.min(report.last(), log.highest);
        local.reported.merge(
                member.name(),
                new Report(log.key, member.name(), member.generation(), report.first(), last),
                (older, newer) -> newer.last() >= older.last() ? newer : older);
    }

    void onLeft(String member) {
        for (LocalLog local : locals.values()) local.reported.remove(member);
    }
}
