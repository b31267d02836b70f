package dev.grapevine.topic;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.membership.MembershipEvent.SelfChanged;
import dev.grapevine.membership.Status;
import dev.grapevine.protocol.Drainable;
import dev.grapevine.protocol.Protocol;
import dev.grapevine.protocol.ProtocolContext;
import dev.grapevine.protocol.SequenceRange;
import dev.grapevine.topic.TopicContext.BatchId;
import dev.grapevine.topic.TopicContext.Task;
import dev.grapevine.topic.TopicContext.Timer;
import dev.grapevine.topic.TopicMessage.Acked;
import dev.grapevine.topic.TopicMessage.Available;
import dev.grapevine.topic.TopicMessage.Urgency;
import dev.grapevine.topic.TopicMessage.Watermark;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Objects;
import java.util.StringJoiner;
import java.util.function.LongPredicate;

/**
 * Pub/sub over epidemic broadcast trees (Plumtree: Leitão, Pereira, Rodrigues, SRDS 2007), with one tree per publisher
 * and these additions:
 * <ul>
 *   <li>The unit is a {@link Batch} of messages on any topics, so a topic has no log, tree or window of its own.
 * <li>Links start lazy. Each node requests a publisher's first batch from the first peer that announces it, and those
 *     requests form the tree.
 * <li>Pushes are acked cumulatively. An unacked batch is re-announced to the child, which acks or requests it. So a
 *     lost payload is retransmitted once, and a lost ack costs no payload.
 * <li>A node that sees a gap requests the missing batches from its parent immediately.
 * <li>A node that gets a batch by another path notifies its parent immediately. Nodes do not push to peers that are
 *     known to have a batch.
 * <li>While a child is silent, its parent also announces to random members; see {@link GossipFallback}.
 * <li>Anti-entropy repairs whatever else was missed and serves late joiners.
 * <li>A push omits the topics that nobody behind its link subscribes to; see {@link Interests}.
 * </ul>
 *
 * <p>Memory is bounded whatever peers send. {@link FlowControl} slows a publisher down before any member would lose messages.
 */
public final class TopicProtocol implements Protocol<TopicMessage, TopicCommand>, Drainable {
    /** The longest that a slow member or subscriber holds a publisher back. A choice: it outlasts a long GC pause. */
    public static final long CUT_OFF_NANOS = 10_000_000_000L;

    private static final int MAX_DESCRIBED_TOPICS = 16;

    /** Cumulative counts, of messages rather than batches. {@code payloadsReceived} includes duplicates. */
    public record Metrics(
            long published, long delivered, long payloadsSent, long payloadsReceived, long controlSent, long lost) {}

    final TopicContext context;
    private final Backfill backfill;
    private final Interests interests;
    final MessageStore store;
    private final GapRepair gapRepair;
    private final FlowControl flow;
    private final Sender sender;
    private final Acks acks;
    private final GossipFallback fallback;
    private final BroadcastTree tree;
    private final PublishQueue publishQueue;

    private final OutageTracker outages;

    /**
     * Creates the protocol.
     *
     * @param self this node's name
     * @param generation greater than in any earlier process with that name
     */
    public TopicProtocol(String self, long generation, TopicSettings settings) {
        context = new TopicContext(self, generation, settings);
        backfill = new Backfill(context);
        interests = new Interests(context);
        flow = new FlowControl(context);
        store = new MessageStore(context, backfill, flow);
        fallback = new GossipFallback(context);
        outages = new OutageTracker(context);
        acks = new Acks(context, flow);
        gapRepair = new GapRepair(context, store, outages, flow);
        sender = new Sender(context, gapRepair);
        tree = new BroadcastTree(context, store, gapRepair, sender, acks, flow);
        publishQueue = new PublishQueue(context, store, tree, sender, flow);
    }

    @Override
    public void handle(
            Input<TopicMessage, TopicCommand> input, ProtocolContext node, List<Effect<TopicMessage>> effects) {
        context.begin(node, effects);
        if (input instanceof Input.Tick && context.timers.nextDeadlineNanos() > context.nowNanos) {
            context.flush(); // often the only reason for a tick
            return;
        }
        switch (input) {
            case Input.Received(Address from, TopicMessage message) -> onMessage(from, message);
            case Input.CommandReceived(long id, TopicCommand.Publish publish) -> publishQueue.publish(id, publish);
            case Input.CommandReceived(long id, TopicCommand.CountDeliveries request) ->
                publishQueue.countDeliveries(id, request);
            case Input.CommandReceived(long id, TopicCommand.Pause(long subscriber, String topic)) -> {
                flow.pause(subscriber, topic);
                effects.add(new Effect.Complete<>(id));
            }
            case Input.CommandReceived(long id, TopicCommand.Resume(long subscriber)) -> {
                flow.resume(subscriber);
                effects.add(new Effect.Complete<>(id));
            }
            case Input.CommandReceived(long id, TopicCommand.Subscribe(TopicFilter topics)) -> {
                interests.subscribe(topics);
                effects.add(new Effect.Complete<>(id));
            }
            case Input.MembershipChanged(MemberChanged change) -> onMemberChanged(change);
            case Input.MembershipChanged(SelfChanged(Member self, Member before)) -> {
                if (self.generation() != before.generation()) publishQueue.onNewGeneration(self.generation());
                if (!self.zone().equals(before.zone()))
                    context.topology.update(self, before, node, context.neighbors, tree::neighborDown);
            }
            case Input.MembershipChanged(MembershipEvent.Rejoined rejoined) -> outages.onOutage(rejoined.silentNanos());
            case Input.MembershipChanged(MembershipEvent.Paused paused) -> outages.onPause(paused.pauseNanos());
            case Input.MembershipChanged(MembershipEvent.SelfDeclaredFailed declared) -> outages.onSelfDeclaredFailed();
            case Input.ClockJumped(long nanos) -> {
                if (nanos > 0) outages.onSuspend(nanos);
                if (nanos < 0 || context.joinedNanos != Long.MAX_VALUE) store.onSuspend(nanos);
            }
            case Input.DigestMismatch(Address peer) -> gapRepair.compare(peer);
            case Input.SendFailed(Address peer) -> sender.onSendFailed(peer);
            case Input.RttMeasured(Member member, long nanos) -> {
                if (context.neighbors.contains(member.address())) context.peer(member.address()).rttNanos = nanos;
                context.addRoundTrip(nanos);
                long stepNanos = outages.onAck();
                if (stepNanos == 0) {
                    gapRepair.refreshDigest();
                    return; // this happens every second and needs no further work
                }
                store.onClockStep(stepNanos);
            }
            default -> {}
        }
        tick();
        publishQueue.drain();
        outages.onEvicted(context.evictedBeforeNanos);

        if (input instanceof Input.Tick) context.flush();
        gapRepair.digestUntilNanos = Long.MIN_VALUE;
        gapRepair.refreshDigest();
    }

    @Override
    public List<SequenceRange> syncRanges() {
        List<SequenceRange> ranges = new ArrayList<>();
        for (PublisherLog log : context.logs.values()) {
            if (!log.isReliable() || log.retained.isEmpty()) continue;
            // Only what is retained: a newcomer must not wait for a message that this node has given up.
            for (Long first = log.retained.firstKey(); first != null && first <= log.contiguousUpTo(); ) {
                long last = first;
                while (last < log.contiguousUpTo() && log.retained.containsKey(last + 1)) last++;
                ranges.add(new SequenceRange(log.key, first, last));
                first = log.retained.higherKey(last);
            }
            for (Available run : log.beyondGap(Long.MAX_VALUE, context.maxAhead))
                ranges.add(new SequenceRange(log.key, run.first(), run.number()));
        }
        return ranges;
    }

    @Override
    public boolean contains(SequenceRange range) {
        PublisherLog log = context.logs.get(range.source());
        return log != null
                && (log.local
                        || log.hasSeen(range.first(), range.last())
                                && log.incomplete.headMap(range.last(), true).isEmpty());
    }

    @Override
    public boolean isWrite(Object command) {
        return command instanceof TopicCommand.Publish publish && !publish.isOnCredit();
    }

    @Override
    public boolean hasQueuedWrites() {
        return !publishQueue.isEmpty();
    }

    @Override
    public List<SequenceRange> rangesToDrain(LongPredicate adopted) {
        List<SequenceRange> ranges = new ArrayList<>();
        for (PublisherLog log : context.logs.values()) {
            if (!log.isReliable() || log.retained.isEmpty()) continue;
            if (!log.publisher.origin().equals(context.self) && !adopted.test(log.key)) continue;
            for (Long first = log.retained.firstKey(); first != null && first <= log.completeUpTo(); ) {
                long last = log.receivedFrom(first, Long.MAX_VALUE);
                if (last >= first) ranges.add(new SequenceRange(log.key, first, last));
                first = log.retained.higherKey(Math.max(first, last));
            }
        }
        return ranges;
    }

    @Override
    public void adopt(SequenceRange range, Address leaver) {
        PublisherLog log = context.logs.get(range.source());
        if (log == null) return;
        log.adoptedFrom = leaver;
        for (PublisherLog.Retained batch :
                log.retained.subMap(range.first(), range.last() + 1).values()) {
            batch.isGivenUp = false; // the leaver has it
            backfill.awaits(log, batch, TopicFilter.ALL);
        }
    }

    @Override
    public long heldUpTo(SequenceRange range) {
        PublisherLog log = context.logs.get(range.source());
        return log == null ? 0 : log.receivedFrom(range.first(), range.last());
    }

    @Override
    public String describe(SequenceRange range) {
        PublisherLog log = Objects.requireNonNull(context.logs.get(range.source()));
        Map<String, LongSummaryStatistics> topics = new LinkedHashMap<>();
        for (PublisherLog.Retained batch :
                log.retained.subMap(range.first(), range.last() + 1).values())
            for (Runs.Cursor run = batch.data.runs().cursor(); run.next(); ) {
                LongSummaryStatistics sequences =
                        topics.computeIfAbsent(run.topic(), topic -> new LongSummaryStatistics());
                sequences.accept(run.firstSequence());
                sequences.accept(run.lastSequence());
            }
        String origin = log.publisher.origin();
        if (topics.isEmpty() || topics.size() > MAX_DESCRIBED_TOPICS)
            return "messages of " + origin + " on " + topics.size() + " topics";
        StringJoiner text = new StringJoiner(", ");
        topics.forEach((topic, sequences) -> text.add(
                "messages " + sequences.getMin() + ".." + sequences.getMax() + " of " + origin + " on topic " + topic));
        return text.toString();
    }

    @Override
    public long nextDeadlineNanos() {
        return Math.min(context.outboxNanos, context.timers.nextDeadlineNanos());
    }

    @Override
    public int digest(long nowNanos) {
        return gapRepair.digest;
    }

    // ---- members

    private void onMemberChanged(MemberChanged change) {
        Member member = change.member();
        Address address = member.address();
        Member before = change.before();
        outages.onMemberChanged(change);
        boolean restarted = before != null && before.generation() != member.generation();
        if (before != null && !before.isLive() && member.isLive()) gapRepair.onMemberReturned();
        // The peer restarted and lost its messages and its position in the trees, but stays a neighbor.
        if (restarted && context.neighbors.contains(address)) {
            tree.neighborDown(address);
            context.neighbors.add(address);
        }
        List<Address> neighborsBefore = member.status() == Status.FAILED && context.neighbors.contains(address)
                ? List.copyOf(context.neighbors)
                : List.of();
        context.topology.update(member, before, context.node(), context.neighbors, tree::neighborDown);
        if (!neighborsBefore.isEmpty() && !context.logs.isEmpty())
            for (Address neighbor : context.neighbors)
                if (!neighborsBefore.contains(neighbor)) context.peer(neighbor).replacedNanos = context.nowNanos;
        if (context.joinedNanos == Long.MAX_VALUE && !context.neighbors.isEmpty())
            context.joinedNanos = context.nowNanos;
        if (!member.isLive() || restarted) publishQueue.onLeft(member.name());
        context.liveMembers = Math.max(1, context.node().liveMembers());
    }

    // ---- time

    private void tick() {
        while (true) {
            long deadline = context.timers.nextDeadlineNanos();
            Timer due = context.timers.pollDue(context.nowNanos);
            if (due == null) return;
            // If this node's own timer fired late, extend the timeout instead of blaming the peer.
            boolean isTimeout = due instanceof Timer.Retry || due instanceof BatchId;
            if (isTimeout && context.nowNanos - deadline > context.settings.ackDelayNanos()) {
                context.addDelaySample(context.nowNanos - deadline);
                context.timers.set(due, context.nowNanos + context.settings.ackDelayNanos());
                continue;
            }
            switch (due) {
                case Task task -> run(task);
                case Timer.Retry(Address peer) -> sender.retry(peer);
                case Timer.Probe(long publisher) -> {
                    PublisherLog log = context.logs.get(publisher);
                    if (log == null) continue;
                    flow.probe(log);
                    acks.updateParent(log);
                }
                case Timer.Attribute(TopicSequences sequences) -> sequences.reportRemainder();
                case Timer.Backfill(long publisher) -> {
                    PublisherLog log = context.logs.get(publisher);
                    if (log == null) continue;
                    for (long number : backfill.poll(log)) store.deliver(log, number);
                    onProgress(log);
                }
                case Timer.Remind remind -> gapRepair.remind(remind);
                case BatchId missing -> gapRepair.onMissingTimeout(missing);
            }
        }
    }

    // A switch of its own: one that mixes constants and patterns stalls the event loop for tens of milliseconds when it
    // is linked.
    private void run(Task task) {
        switch (task) {
            case FLUSH_ACKS -> acks.flush();
            case FLUSH_LAZY -> sender.flushLazy();
            case REPORT_TRANSIT -> sender.reportTransit();
            case REPORT_EVICTIONS -> outages.reportEvictions();
            case FLUSH_INTERESTS -> interests.flush();
            case SWEEP -> {
                store.sweep();
                tree.sweep();
                publishQueue.sweep();
            }
            case DRAIN -> {}
            case CHECK_CHILDREN -> fallback.check();
            case COMPARE -> {
                if (!gapRepair.isActive()) return;
                for (Address peer : context.node().samplePeers(1))
                    gapRepair.compare(context.node().preferOwnZone(peer));
                context.timers.set(Task.COMPARE, context.nowNanos + context.settings.settleNanos());
            }
        }
    }

    // ---- messages

    private void onMessage(Address from, TopicMessage message) {
        if (context.peers.get(from) instanceof PeerLink link) link.heardNanos = context.nowNanos;
        switch (message) {
            case TopicMessage.Payload payload -> onPayload(from, payload);
            case TopicMessage.Announce(Urgency urgency, List<Available> available) -> {
                for (Available entry : available) tree.onAnnounced(from, urgency, entry);
            }
            case TopicMessage.Want(long publisher, long first, long last, boolean graft) -> {
                PublisherLog log = context.logs.get(publisher);
                if (log == null) return;
                if (graft) tree.graft(log, from);
                sender.serve(log, from, first, last);
            }
            case TopicMessage.Prune(long publisher) -> {
                PublisherLog log = context.logs.get(publisher);
                if (log != null) tree.onPrune(log, from);
            }
            case TopicMessage.Ack(List<Acked> acked) -> {
                for (Acked entry : acked) onAck(from, entry);
            }
            case TopicMessage.WindowProbe(long publisher) -> {
                PublisherLog log = context.logs.get(publisher);
                if (log != null) acks.ackNow(log, from, 0);
                else acks.ackWithoutLog(publisher, from, 0); // the first batch may still be on its way
            }
            case TopicMessage.Compare compare -> gapRepair.onCompare(from, compare.ageMillis(), compare.hashes());
            case TopicMessage.Watermarks(List<Watermark> watermarks) -> {
                for (Watermark watermark : watermarks) gapRepair.onWatermark(from, watermark);
            }
            case TopicMessage.Gone gone -> {
                PublisherLog log = context.logs.get(gone.publisher().key());
                if (log != null) backfill.onGone(log, from, gone.last().number());
                gapRepair.onGone(from, gone);
            }
            case TopicMessage.InTransit transit -> onInTransit(from, transit);
            case TopicMessage.Inquire inquiry -> publishQueue.onInquiry(inquiry);
            case TopicMessage.Report report -> publishQueue.onReport(report);
            case TopicMessage.Interest(long publisher, TopicFilter topics) -> {
                PublisherLog log = context.logs.get(publisher);
                if (log != null) interests.onInterest(log, from, topics);
            }
        }
    }

    private void onPayload(Address from, TopicMessage.Payload payload) {
        PublisherLog known = context.logs.get(payload.key());
        if (known != null && payload.requested()) backfill.onCopy(known, from, payload.batch());
        PublisherLog log = tree.onPayload(from, payload);
        if (log == null) return;
        if (!payload.requested()) interests.onPushed(log, payload.batch().runs());
        onProgress(log);
    }

    private void onAck(Address from, Acked acked) {
        PublisherLog log = context.logs.get(acked.publisher());
        if (log == null) return;
        sender.onAck(log, from, acked);
        flow.onAck(log, from, acked);
        acks.updateParent(log);
    }

    /** If the batch has arrived, its ack may be lost, and it would fill the sender's window until its long timeout. */
    private void onInTransit(Address from, TopicMessage.InTransit transit) {
        PublisherLog log = context.logs.get(transit.publisher());
        if (log == null || !log.hasSeen(transit.first())) gapRepair.onInTransit(from, transit);
        else if (transit.hops() == 0) acks.ackNow(log, from, transit.first());
    }

    /** Tells those who wait for it that more of a log has arrived. */
    private void onProgress(PublisherLog log) {
        publishQueue.report(log);
        acks.updateParent(log);
    }

    // ---- accessors

    /** Returns whether this node had joined the cluster by a time on its monotonic clock. */
    public boolean hadJoined(long nanos) {
        return nanos >= context.joinedNanos;
    }

    /** Returns the cumulative counts. */
    public Metrics metrics() {
        return new Metrics(
                context.published,
                context.delivered,
                context.payloadsSent,
                context.payloadsReceived,
                context.controlSent,
                context.lost);
    }
}
