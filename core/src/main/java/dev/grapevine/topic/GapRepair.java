package dev.grapevine.topic;

import dev.grapevine.core.Address;
import dev.grapevine.core.CoverageProbe;
import dev.grapevine.core.Limit;
import dev.grapevine.internal.Backoff;
import dev.grapevine.internal.Invariant;
import dev.grapevine.membership.Member;
import dev.grapevine.topic.TopicContext.BatchId;
import dev.grapevine.topic.TopicContext.Timer;
import dev.grapevine.topic.TopicMessage.Available;
import dev.grapevine.topic.TopicMessage.Gone;
import dev.grapevine.topic.TopicMessage.Urgency;
import dev.grapevine.topic.TopicMessage.Watermark;
import dev.grapevine.wire.Hash;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Detects and requests missing batches: first from peers that announced them, and finally by anti-entropy from any
 * member.
 */
final class GapRepair {
    /** The longest wait for the parent's push of an announced batch. A choice: well within the cut-off time. */
    static final long MAX_LAG_NANOS = 3_000_000_000L;

    private static final int MAX_PUBLISHERS = 20_000;
    private static final int MAX_ATTEMPTS = 10;
    private static final int MISSES_TO_GRAFT = 2;
    private static final int MAX_GRAFTS = 1_024;

    /** The repair state of one missing batch. */
    static final class Missing {
        final List<Address> announcers = new ArrayList<>(2); // peers that have it
        final long sinceNanos;
        long graceUntilNanos; // no request before then while the parent is still pushing
        int attempts;
        int backupLevel = Integer.MAX_VALUE; // the lowest of the announcers
        long requestedNanos = Long.MIN_VALUE;
        boolean graft; // whether the last request was also a graft

        @Nullable
        Address requestedFrom;

        Missing(long sinceNanos) {
            this.sinceNanos = sinceNanos;
        }
    }

    /** A catch-up request for batches up to {@code last}, to a peer that has them up to {@code watermark}. */
    private record CatchUpRequest(Address peer, long atNanos, long last, long watermark) {}

    /** Batches from {@code first} on are expected without a request. */
    private record Transit(long first, long untilNanos) {}

    /** The members that report a gap as evicted, the range that they all agree on, and when the others were last asked. */
    private record LossReport(long low, Position last, List<Address> reporters, long askedNanos) {}

    private final TopicContext context;
    private final MessageStore store;
    private final OutageTracker outages;
    private final FlowControl flow;
    private final int batchesPerRequest;
    private final LinkedHashMap<BatchId, Missing> missing = new LinkedHashMap<>();
    private final LinkedHashMap<Long, Long> pendingGrafts =
            new LinkedHashMap<>(); // when a graft was sent, by publisher
    private final LinkedHashMap<Long, LossReport> lossReports = new LinkedHashMap<>();
    private final LinkedHashMap<Long, CatchUpRequest> catchUps =
            new LinkedHashMap<>(); // the last catch-up request per publisher
    private final LinkedHashMap<Long, Transit> transits = new LinkedHashMap<>(); // by publisher
    private long lastCompareNanos = Long.MIN_VALUE / 2;
    private int emptyComparisons; // consecutive ones that found nothing
    private long progressWhenCompared = -1;
    private long digestNanos = Long.MIN_VALUE / 2; // when the digest was last computed
    long digestUntilNanos = Long.MAX_VALUE; // when the digest may change without any input
    int digest;

    GapRepair(TopicContext context, MessageStore store, OutageTracker outages, FlowControl flow) {
        this.context = context;
        this.store = store;
        this.outages = outages;
        this.flow = flow;
        batchesPerRequest = context.batchesPerRequest;
    }

    // ---- single batches

    /** Records that {@code from} has a batch that this node lacks. Returns null if too many are missing. */
    @Nullable
    Missing addMissing(BatchId id, Address from, long delayNanos) {
        Missing entry = missing.get(id);
        // A backup link waits until the one before it has had the time to repair the tree within the zone.
        int level = context.topology.backupLevel(from, id.publisher());
        long dueNanos = context.nowNanos
                + context.adaptiveTimeout(delayNanos + level * 2 * context.settings.graftTimeoutNanos());
        if (entry == null) {
            if (context.limits.isReached(Limit.MISSING_BATCHES, missing.size())) return null;
            entry = new Missing(context.nowNanos);
            missing.put(id, entry);
            context.timers.set(id, dueNanos);
        } else if (entry.attempts == 0 && level < entry.backupLevel) context.setNoLater(id, dueNanos);
        entry.backupLevel = Math.min(entry.backupLevel, level);
        if (!entry.announcers.contains(from) && !context.limits.isReached(Limit.ANNOUNCERS, entry.announcers.size()))
            entry.announcers.add(from);
        return entry;
    }

    /** Requests a batch from {@code from} with a graft, unless another request is pending. */
    boolean requestWithGraft(BatchId id, Address from) {
        Missing existing = missing.get(id);
        if (existing != null && existing.requestedFrom != null || context.nowNanos < inTransitUntilNanos(id))
            return false;
        Long graftSentNanos = pendingGrafts.get(id.publisher());
        // The pending graft will bring this batch too.
        if (graftSentNanos != null
                && context.nowNanos - graftSentNanos < context.adaptiveTimeout(context.settings.ackTimeoutNanos()))
            return false;
        Missing entry = addMissing(id, from, context.settings.ackTimeoutNanos());
        if (entry == null) return false;
        if (pendingGrafts.size() > MAX_GRAFTS) pendingGrafts.pollFirstEntry();
        pendingGrafts.put(id.publisher(), context.nowNanos);
        PublisherLog log = context.logs.get(id.publisher());
        // Later batches may be in flight to others before the new parent receives the graft.
        boolean newest = log == null || id.number() >= log.highest;
        request(id, newest ? id.number() + batchesPerRequest - 1 : id.number(), entry, from, true);
        return true;
    }

    /**
     * Requests a batch that only {@code from} will deliver, unless a request was just sent.
     *
     * @param graft whether to ask for eager push of the following batches
     */
    void requestAgain(BatchId id, Address from, boolean graft) {
        Missing entry = addMissing(id, from, context.settings.ackTimeoutNanos());
        if (entry == null) return;
        // The response may be in flight. If not, the timer retries.
        boolean justRequested = entry.requestedFrom != null
                && context.nowNanos - entry.requestedNanos
                        < context.adaptiveTimeout(context.settings.requestTimeoutNanos() / 2);
        if (!justRequested) request(id, id.number(), entry, from, graft && context.neighbors.contains(from));
    }

    private void request(BatchId id, long last, Missing entry, Address peer, boolean graft) {
        entry.requestedFrom = peer;
        entry.requestedNanos = context.nowNanos;
        entry.graft = graft;
        entry.attempts++;
        PublisherLog log = context.logs.get(id.publisher());
        PublisherLog.Link link = log == null ? null : log.linkOrNull(peer);
        if (graft && link != null) link.prunedNanos = Long.MIN_VALUE; // accept pushes from this peer again
        context.send(peer, new TopicMessage.Want(id.publisher(), id.number(), last, graft));
        long timeout = context.retryTimeout(context.settings.requestTimeoutNanos(), entry.attempts - 5);
        context.timers.set(id, context.nowNanos + timeout);
    }

    void onMissingTimeout(BatchId id) {
        Missing entry = missing.get(id);
        if (entry == null) return;
        PublisherLog log = context.logs.get(id.publisher());
        if (entry.attempts >= MAX_ATTEMPTS || log != null && (log.local || log.hasSeen(id.number()))) {
            missing.remove(id); // later announcements and comparisons can find it again
            return;
        }
        long waitUntilNanos = log == null || entry.attempts > 0 ? 0 : pushExpectedUntilNanos(log, id, entry);
        waitUntilNanos = Math.max(waitUntilNanos, inTransitUntilNanos(id));
        if (context.nowNanos < waitUntilNanos) {
            context.timers.set(id, waitUntilNanos);
            return;
        }
        Invariant.check(!entry.announcers.isEmpty(), "a missing batch has a peer to ask");
        Address next = choosePeer(id, entry, log == null ? null : log.parent);
        entry.announcers.remove(next);
        entry.announcers.add(next); // to the end of the queue
        // A few losses probably happened further up the tree. Grafting elsewhere would leave two eager links.
        boolean graft = true;
        boolean hasParent = log != null && log.parent != null && context.neighbors.contains(log.parent);
        if (log != null && hasParent) {
            boolean isNotParent = !next.equals(log.parent);
            graft = isNotParent && log.misses >= MISSES_TO_GRAFT;
            if (isNotParent) log.misses++;
        }
        request(id, id.number(), entry, next, graft && context.neighbors.contains(next));
        if (!hasParent && entry.graft) requestFollowing(id, next);
    }

    /** A new parent will not push what it has already announced, so waiting for that would only add a timeout. */
    private void requestFollowing(BatchId grafted, Address parent) {
        for (int ahead = 1; ahead < batchesPerRequest; ahead++) {
            BatchId id = new BatchId(grafted.publisher(), grafted.number() + ahead);
            Missing entry = missing.get(id);
            if (entry == null
                    || entry.attempts > 0
                    || !entry.announcers.contains(parent)
                    || context.nowNanos < inTransitUntilNanos(id)) return;
            request(id, id.number(), entry, parent, true);
        }
    }

    /**
     * Returns until when the parent may still push a batch. It pushes in order, so while it makes progress a later batch
     * is in its queue, and a copy from elsewhere would only add to the load.
     */
    private long pushExpectedUntilNanos(PublisherLog log, BatchId id, Missing entry) {
        if (log.pushedNanos <= entry.sinceNanos) return 0;
        if (id.number() < log.highest) return entry.graceUntilNanos;
        long stalledNanos = log.pushedNanos + context.adaptiveTimeout(context.settings.graftTimeoutNanos());
        return Math.max(entry.graceUntilNanos, Math.min(stalledNanos, entry.sinceNanos + MAX_LAG_NANOS));
    }

    /** Postpones the requests for batches that are on their way, here and in the subtree that waits for them too. */
    void onInTransit(Address from, TopicMessage.InTransit transit) {
        long key = transit.publisher();
        PublisherLog log = context.logs.get(key);
        Transit before = transits.get(key);
        boolean awaitsEarlier = before != null
                && before.first < transit.first()
                && context.nowNanos < before.untilNanos
                && (log == null || !log.hasSeen(before.first));
        if (awaitsEarlier) return;
        transits.putLast(
                key, new Transit(transit.first(), context.nowNanos + 2 * context.settings.graftTimeoutNanos()));
        if (transits.size() > MAX_GRAFTS) transits.pollFirstEntry();
        if (log == null || !from.equals(log.parent) || transit.hops() == TopicMessage.MAX_HOPS) return;
        for (PublisherLog.Link link : log.links())
            if (link.child)
                context.send(link.peer, new TopicMessage.InTransit(key, transit.first(), transit.hops() + 1));
    }

    private long inTransitUntilNanos(BatchId id) {
        Transit transit = transits.get(id.publisher());
        return transit != null && id.number() >= transit.first ? transit.untilNanos : 0;
    }

    // Chooses the peer to ask: the parent, otherwise the nearest announcer. Retries go round robin.
    private Address choosePeer(BatchId id, Missing entry, @Nullable Address parent) {
        if (entry.attempts > 0) return entry.announcers.getFirst();
        if (parent != null && entry.announcers.contains(parent)) return parent;
        return Collections.min(
                entry.announcers,
                Comparator.<Address>comparingInt(peer -> context.topology.backupLevel(peer, id.publisher()))
                        .thenComparingLong(context::rttNanos));
    }

    /**
     * Handles a burst that stopped before these announced batches, which suggests that an ancestor has died. Unless
     * the parent resumes, they are requested early; nodes closer to the root go first.
     */
    void onBurstStalled(PublisherLog log, long first, long last) {
        long waitNanos = context.settings.ackTimeoutNanos()
                + Math.min(log.hops, 32) * context.settings.ackDelayNanos()
                + 2 * log.lagNanos;
        long due = context.nowNanos + context.adaptiveTimeout(waitNanos);
        for (long number = first; number <= last; number++) {
            BatchId id = new BatchId(log.key, number);
            Missing entry = missing.get(id);
            if (entry == null || entry.attempts > 0 || entry.graceUntilNanos != 0) continue;
            entry.graceUntilNanos = context.timers.deadlineNanos(id);
            context.setNoLater(id, due);
        }
    }

    /** Handles a pushed batch that arrived before its predecessors, which are lost or reordered. */
    void onGap(PublisherLog log, long first, long last, Address from) {
        long start = Math.max(Math.max(first, log.contiguousUpTo() + 1), last - context.limits.get(Limit.GAP_BATCHES));
        Limit.GAP_BATCHES.crossedIf(start > first && start > log.contiguousUpTo() + 1);
        long due = context.nowNanos + context.adaptiveTimeout(context.settings.ackDelayNanos() / 2);
        for (long number = start; number <= last; number++) {
            if (log.hasSeen(number)) continue;
            BatchId id = new BatchId(log.key, number);
            Missing entry = addMissing(id, from, context.settings.ackDelayNanos() / 2);
            // The batch was announced, and the tree has evidently lost it. For reliable batches the parent notices
            // too and retries.
            if (entry != null && entry.attempts == 0 && !log.isReliable() && context.timers.deadlineNanos(id) > due) {
                entry.announcers.remove(from);
                entry.announcers.addFirst(from);
                context.timers.set(id, due);
            }
        }
    }

    /**
     * Handles a requested batch. Pipelines the next catch-up request if the last one is nearly done, and takes an RTT
     * sample if the request was not retried.
     */
    void onResponse(PublisherLog log, long number, Address from) {
        long publisher = log.key;
        CatchUpRequest catchUp = catchUps.get(publisher);
        // A short gap between responses is a lost packet, whose batches may expire before a comparison finds them.
        if (catchUp != null
                && log.retained.lowerKey(number) instanceof Long before
                && number - before <= batchesPerRequest)
            for (long skipped = Math.max(before, log.contiguousUpTo()) + 1; skipped < number; skipped++)
                addMissing(new BatchId(publisher, skipped), from, context.settings.graftTimeoutNanos());
        if (catchUp != null
                && catchUp.watermark() > catchUp.last()
                && number > catchUp.last() - Math.ceilDiv(batchesPerRequest, 4)
                && from.equals(catchUp.peer()))
            catchUp(from, new Watermark(publisher, catchUp.watermark()), log, catchUp.last());
        Missing entry = missing.get(new BatchId(publisher, number));
        if (entry != null && entry.attempts == 1 && from.equals(entry.requestedFrom))
            context.addDelaySample(context.nowNanos - entry.requestedNanos + context.settings.ackDelayNanos());
    }

    /** Stops repairing a batch that has arrived. Returns null if it was not missing. */
    @Nullable
    Missing onReceived(long publisher, long number) {
        Missing entry = missing.isEmpty() ? null : missing.remove(new BatchId(publisher, number));
        if (entry == null) return null;
        context.timers.cancel(new BatchId(publisher, number));
        if (entry.graft) pendingGrafts.remove(publisher);
        return entry;
    }

    // ---- anti-entropy

    private boolean isInAntiEntropy(PublisherLog log, long sinceNanos) {
        return log.isReliable() && log.newestNanos > sinceNanos && context.nowNanos < antiEntropyUntilNanos(log);
    }

    private long antiEntropyUntilNanos(PublisherLog log) {
        return log.newestNanos
                - log.suspendedNanos
                + log.publisher.windowNanos()
                + context.settings.antiEntropyWindowNanos();
    }

    /** Returns whether batches arrived recently enough to run periodic anti-entropy. */
    boolean isActive() {
        for (PublisherLog log : context.logs.sequencedValues().reversed()) {
            if (context.nowNanos - log.touchedNanos >= 16 * context.settings.settleNanos()) return false;
            if (log.isReliable() && !log.retained.isEmpty()) return true;
        }
        return false;
    }

    /**
     * Recomputes the digest if anything may have changed. It covers only idle publishers, because under steady traffic
     * no two nodes ever have the same batches.
     */
    void refreshDigest() {
        if (context.nowNanos < digestUntilNanos || context.nowNanos - digestNanos < context.settings.settleNanos() / 8)
            return;
        digestNanos = context.nowNanos;
        digestUntilNanos = Long.MAX_VALUE;
        long hash = 0;
        for (PublisherLog log : context.logs.values()) {
            if (!isInAntiEntropy(log, context.evictedBeforeNanos)) continue;
            long idleNanos = log.touchedNanos + 4 * context.settings.settleNanos();
            boolean isIdle = context.nowNanos >= idleNanos;
            if (isIdle) hash ^= hash(log, log.contiguousUpTo());
            digestUntilNanos = Math.min(digestUntilNanos, isIdle ? antiEntropyUntilNanos(log) : idleNanos);
        }
        digest = Long.hashCode(hash);
    }

    /** Returns the time after which batches may still be on their way. On congested links, that is seconds ago. */
    private long settledNanos() {
        return context.nowNanos - context.adaptiveTimeout(context.settings.settleNanos());
    }

    private long watermark(PublisherLog log) {
        return log.watermarkAt(settledNanos());
    }

    // A watermark stops at the first gap. If nobody can fill that, what follows it must be compared separately.
    private List<Available> beyondGap(PublisherLog log) {
        return log.beyondGap(settledNanos(), batchesPerRequest);
    }

    private long hash(PublisherLog log, long watermark) {
        long hash = Hash.mix(log.key ^ Hash.mix(watermark));
        for (Available run : beyondGap(log)) hash = Hash.join(hash, Hash.join(run.first(), run.number()));
        return hash;
    }

    /** Ends the backoff of comparisons: what the other side of a partition has published may expire soon. */
    void onMemberReturned() {
        emptyComparisons = 0;
    }

    /** Starts a comparison with {@code peer}. */
    void compare(Address peer) {
        // Back off while comparisons find nothing: differences caused by eviction cannot be repaired.
        long progress = context.progress;
        boolean progressed = progress != progressWhenCompared || outages.outageEndNanos >= lastCompareNanos;
        if (progressed) emptyComparisons = 0;
        // Not while news may be spreading by pull: that takes O(log N) rounds, which a backoff would stretch to O(N).
        int retries = emptyComparisons - (int) (2 * Math.log(context.liveMembers) + 4);
        long roundNanos = context.settings.settleNanos();
        if (context.nowNanos - lastCompareNanos < Backoff.delay(roundNanos, retries, 64 * roundNanos)) return;
        if (!progressed) emptyComparisons++;
        progressWhenCompared = progress;
        lastCompareNanos = context.nowNanos;
        int count = 1;
        while (count < TopicMessage.MAX_HASHES
                && context.limits.isExceeded(Limit.PUBLISHERS_PER_HASH, Math.ceilDiv(context.logs.size(), count)))
            count *= 2;
        long sinceNanos = context.evictedBeforeNanos;
        context.send(peer, new TopicMessage.Compare(context.ageMillis(sinceNanos), hashes(count, sinceNanos)));
    }

    private List<Integer> hashes(int count, long sinceNanos) {
        int[] hashes = new int[count];
        for (PublisherLog log : context.logs.values())
            if (isInAntiEntropy(log, sinceNanos)) hashes[(int) log.key & count - 1] ^= (int) hash(log, watermark(log));
        return Arrays.stream(hashes).boxed().toList();
    }

    void onCompare(Address from, int ageMillis, List<Integer> remote) {
        long sinceNanos = context.evictedBeforeNanos;
        if (ageMillis < Integer.MAX_VALUE) {
            sinceNanos = Math.max(sinceNanos, context.nowNanos - ageMillis * 1_000_000L);
            outages.onEvicted(sinceNanos);
        }
        List<Integer> local = hashes(remote.size(), sinceNanos);
        List<PublisherLog> differing = new ArrayList<>();
        for (PublisherLog log : context.logs.values()) {
            int hash = (int) log.key & remote.size() - 1;
            if (isInAntiEntropy(log, sinceNanos) && !local.get(hash).equals(remote.get(hash))) differing.add(log);
        }
        sendWatermarks(from, differing);
        for (PublisherLog log : differing)
            context.send(
                    from,
                    beyondGap(log),
                    TopicMessage.MAX_ENTRIES / Limit.BATCHES_PER_REQUEST.defaultValue(),
                    runs -> new TopicMessage.Announce(Urgency.LAZY, runs));
    }

    /**
     * Reminds a returned member of publishers that left anti-entropy early because of an apparent host suspend. If that
     * was only a clock step, the member might otherwise never learn of them. Repeats with backoff for as long as the
     * monotonic clock would still compare them. Other members are not notified, because they had the batches and may have
     * dropped their logs.
     */
    void remind(Timer.Remind due) {
        List<PublisherLog> droppedEarly = new ArrayList<>();
        for (PublisherLog log : context.logs.values()) {
            long untilNanos = antiEntropyUntilNanos(log);
            if (context.nowNanos < untilNanos || context.nowNanos >= untilNanos + log.suspendedNanos) continue;
            if (log.isReliable() && log.newestNanos >= due.sinceNanos()) droppedEarly.add(log);
        }
        Member member = context.node().member(due.member());
        // The clock may also jump before the member has caught up.
        boolean catchingUp = due.waitNanos() <= context.settings.catchUpNanos() && !context.logs.isEmpty();
        if (droppedEarly.isEmpty() && !catchingUp || member == null) return;
        if (member.isLive()) sendWatermarks(member.address(), droppedEarly);
        long waitNanos = Backoff.delay(due.waitNanos(), 1, context.settings.antiEntropyWindowNanos() / 8);
        context.timers.set(
                new Timer.Remind(due.member(), due.sinceNanos(), waitNanos), context.nowNanos + due.waitNanos());
    }

    /** Sends a peer this node's high-water marks for these logs. */
    void sendWatermarks(Address to, List<PublisherLog> publisherLogs) {
        List<Watermark> watermarks = new ArrayList<>();
        for (PublisherLog log : publisherLogs) watermarks.add(new Watermark(log.key, watermark(log)));
        context.send(
                to,
                watermarks,
                Math.max(1, (context.node().maxDatagramBytes() - 8) / 18),
                TopicMessage.Watermarks::new);
    }

    void onWatermark(Address from, Watermark remote) {
        PublisherLog log = context.logs.get(remote.publisher());
        if (log != null && (log.local || !log.isReliable()) || remote.top() == 0) return;
        if (log != null && remote.top() <= log.contiguousUpTo()) return;
        if (log != null) log.onAdvertised(remote.top());
        CatchUpRequest before = catchUps.get(remote.publisher());
        if (before != null
                && !before.peer().equals(from)
                && context.nowNanos - before.atNanos() < 2 * context.settings.ackTimeoutNanos()) return;
        // For an unknown publisher, request only the newest batches first. They show whether there are more.
        catchUp(from, remote, log, log == null ? Math.max(0, remote.top() - batchesPerRequest) : log.contiguousUpTo());
    }

    /** Requests the first batches that are missing after {@code low}. */
    private void catchUp(Address from, Watermark remote, @Nullable PublisherLog log, long low) {
        if (log != null && flow.hasPausedTopic(log)) return; // a later comparison continues
        if (context.nowNanos < inTransitUntilNanos(new BatchId(remote.publisher(), low + 1))) return;
        int wanted = 0;
        long end = low;
        long rangeStart = -1;
        long last = Math.min(remote.top(), low + context.maxAhead);
        // While the parent pushes, newer batches are in its queue. Copies would only add to the load that delays them.
        if (log != null && context.nowNanos < log.pushedNanos + MAX_LAG_NANOS) last = Math.min(last, log.highest);
        for (long number = low + 1; number <= last + 1 && (wanted < batchesPerRequest || rangeStart >= 0); number++) {
            boolean isMissing = number <= last && wanted < batchesPerRequest && (log == null || !log.hasSeen(number));
            if (isMissing) {
                wanted++;
                end = number;
                if (rangeStart < 0) rangeStart = number;
            } else if (rangeStart >= 0) {
                context.send(from, new TopicMessage.Want(remote.publisher(), rangeStart, number - 1, false));
                rangeStart = -1;
            }
        }
        Limit.BATCHES_PER_REQUEST.crossedIf(wanted == batchesPerRequest);
        Invariant.check(wanted <= batchesPerRequest, "a step of catching up is bounded");
        if (wanted > 0) CoverageProbe.TOPIC_CAUGHT_UP.hit();
        recordCatchUp(remote.publisher(), from, end, remote.top());
    }

    private void recordCatchUp(long publisher, Address peer, long last, long watermark) {
        catchUps.putLast(publisher, new CatchUpRequest(peer, context.nowNanos, last, watermark));
        if (catchUps.size() > MAX_PUBLISHERS) catchUps.pollFirstEntry();
    }

    /** Requests everything before the first batch received from a publisher. */
    void requestBefore(PublisherLog log, long number, Address peer) {
        context.send(peer, new TopicMessage.Want(log.key, 1, number - 1, false));
        recordCatchUp(log.key, peer, number - 1, 0);
    }

    /** Handles a peer's report that it has evicted all batches up to {@code gone.last()}. */
    void onGone(Address from, Gone gone) {
        PublisherId publisher = gone.publisher();
        long key = publisher.key();
        // This is a response, so it was not queued during a local pause.
        long publishedNanos = context.nowNanos - gone.ageMillis() * 1_000_000L;
        long suspendedNanos = gone.suspendedMillis() * 1_000_000L;
        PublisherLog log = context.logs.get(key);
        if (log == null) {
            if (publishedNanos <= context.evictedBeforeNanos) return;
            if (context.isLocal(publisher) || !publisher.guarantee().isReliable()) return;
            // Keep a log from now on, or the next announcement would report the same loss again.
            log = store.open(publisher, publishedNanos);
            log.suspendedNanos = suspendedNanos;
        }
        if (log.local || gone.last().number() <= log.contiguousUpTo()) return;
        CatchUpRequest asked = catchUps.remove(key); // another peer may be asked at once
        // Go on with what this peer still has. By the next comparison, more of it would have expired.
        if (asked != null && asked.peer().equals(from)) {
            long low = Math.max(asked.last(), gone.last().number());
            if (low < asked.watermark()) catchUp(from, new Watermark(key, asked.watermark()), log, low);
        }
        Position last = gone.last();
        // On a slow link, batches that their sender has evicted may still be on their way. Only a gap is lost for sure.
        if (last.number() > log.highest
                && !log.retained.isEmpty()
                && context.nowNanos - log.touchedNanos < MAX_LAG_NANOS) {
            last = log.gapEnd();
            if (last == null) return;
        }
        // An expired batch is gone on all nodes. If the peer only ran out of memory or misjudges its age, several
        // members must confirm the loss. If this node has not seen so high a batch number, several responses are
        // required, so that one bad packet does no harm. They may all come from one member, which may be the only one
        // left from that time. Members that never had a batch do not respond, so a report also counts again when they
        // have had the time to send it.
        boolean expired = context.nowNanos - publishedNanos >= publisher.windowNanos()
                && !log.hasUnexpiredUpTo(last.number(), context.nowNanos);
        if (last.number() > log.highest || !expired) {
            LossReport report = lossReports.remove(key);
            boolean isFirstReport = report == null || report.low() != log.contiguousUpTo();
            if (report == null || isFirstReport)
                report = new LossReport(log.contiguousUpTo(), last, new ArrayList<>(), context.nowNanos);
            boolean asksAgain = context.nowNanos - report.askedNanos() >= context.adaptiveTimeout(MAX_LAG_NANOS);
            if (expired || asksAgain || !report.reporters().contains(from))
                report.reporters().add(from);
            if (report.last().number() < last.number()) last = report.last();
            int requiredReports = expired ? TopicContext.LOSS_CONFIRMATIONS : context.requiredLossConfirmations();
            if (report.reporters().size() < requiredReports) {
                long askedNanos = asksAgain ? context.nowNanos : report.askedNanos();
                lossReports.put(key, new LossReport(log.contiguousUpTo(), last, report.reporters(), askedNanos));
                if (expired) requestOne(log, from, last.number()); // triggers the next response
                else if (isFirstReport || asksAgain) askOthers(log, from);
                emptyComparisons = 0; // so that anti-entropy soon finds another reporter
                if (lossReports.size() > MAX_PUBLISHERS) lossReports.pollFirstEntry();
                return;
            }
        }
        log.newestNanos = Math.max(log.newestNanos, publishedNanos - suspendedNanos);
        log.onEvicted(publishedNanos, suspendedNanos);
        if (last.number() > log.highest) log.lossReportedNanos = context.nowNanos;
        if (publishedNanos <= log.sinceNanos) store.skip(log, last, gone.ends());
        else if (publishedNanos < context.joinedNanos) store.skipFromBeforeJoin(log, last, gone.ends(), publishedNanos);
        else store.reportLostUpTo(log, last, gone.ends(), publishedNanos);
    }

    // Anti-entropy would find the other reporters too, but under load the buffers turn over many times meanwhile.
    private void askOthers(PublisherLog log, Address reporter) {
        for (Address peer : context.neighbors)
            if (!peer.equals(reporter)) requestOne(log, peer, log.contiguousUpTo() + 1);
    }

    private void requestOne(PublisherLog log, Address peer, long number) {
        context.send(peer, new TopicMessage.Want(log.key, number, number, false));
    }
}
