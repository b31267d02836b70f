package dev.grapevine.topic;

import dev.grapevine.core.Address;
import dev.grapevine.core.CoverageProbe;
import dev.grapevine.core.Limit;
import dev.grapevine.topic.TopicContext.Timer;
import dev.grapevine.topic.TopicMessage.Acked;
import dev.grapevine.wire.Hash;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * End-to-end flow control for reliable topics, with credit as in TCP's receive window. Each ack carries a limit: the
 * offset up to which the node has room. Its parent gets the lowest limit of the node and its other neighbors, so the
 * publisher learns the lowest of all. Neighbors outside the tree count too, which protects a member that has no parent.
 * All windows together are half of what a node retains, so that nothing is evicted before every member has it.
 *
 * <p>A subscriber whose queue is filling pauses its topic. Paused topics travel with the limits, so at most a
 * window follows, and the publisher goes on with its other topics.
 * Neither it nor a member can hold a
 * publisher back for longer than {@link TopicProtocol#CUT_OFF_NANOS}.
 */
final class FlowControl {
    private static final long MIN_WINDOW_BYTES = Messages.MAX_BATCH_BYTES;
    private static final long MIN_INITIAL_BYTES = 256 << 10;
    private static final long BUSY_BYTES =
            256 << 10; // a publisher that sends this much within the cut-off time is busy

    private static final int HIGHEST_RANK = 3;

    private record Pause(String topic, long untilNanos) {}

    private final TopicContext context;

    private final long totalBytes;
    private final Map<Long, Pause> pauses = new LinkedHashMap<>(); // by subscriber
    private final LinkedHashMap<Long, Long> busyUntilNanos = new LinkedHashMap<>(); // by publisher, earliest first
    // When members that are no neighbors last acked a batch from this node, earliest first.
    private final LinkedHashMap<Address, Long> fetchedNanos = new LinkedHashMap<>();

    FlowControl(TopicContext context) {
        this.context = context;

        totalBytes = context.settings.windowBytes();
    }

    // ---- this node

    void pause(long subscriber, String topic) {
        pauses.put(subscriber, new Pause(topic, context.nowNanos + TopicProtocol.CUT_OFF_NANOS));
    }

    void resume(long subscriber) {
        pauses.remove(subscriber);
    }

    /** Returns whether a subscriber on this node has paused one of a log's topics. */
    boolean hasPausedTopic(PublisherLog log) {
        for (Pause pause : pauses.values())
            if (context.nowNanos < pause.untilNanos && log.sequences.contains(pause.topic)) return true;
        return false;
    }

    /** Returns the hashes of the topics that this node or a neighbor other than its parent has paused. */
    Set<Long> paused(PublisherLog log) {
        Set<Long> topics = ownPaused(log);
        for (PublisherLog.Link link : log.links())
            if (counts(log, link)) link.window.addPausedTo(topics, context.nowNanos);
        return topics;
    }

    private Set<Long> ownPaused(PublisherLog log) {
        Set<Long> topics = new TreeSet<>();
        for (Pause pause : pauses.values())
            if (log.isReliable() && context.nowNanos < pause.untilNanos) topics.add(Hash.of(pause.topic));
        return topics;
    }

    /** Returns the paused topics for an ack, like {@link #limitFor}. */
    List<Long> pausedFor(PublisherLog log, Address peer) {
        Set<Long> topics = peer.equals(log.parent) ? paused(log) : ownPaused(log);
        return topics.isEmpty()
                ? List.of()
                : topics.stream().limit(TopicMessage.MAX_ENTRIES).toList();
    }

    /** Returns the window of one publisher. The busy ones share the total. */
    long windowBytes() {
        while (!busyUntilNanos.isEmpty() && busyUntilNanos.firstEntry().getValue() <= context.nowNanos)
            busyUntilNanos.pollFirstEntry();
        return Math.max(MIN_WINDOW_BYTES, totalBytes / Math.max(1, busyUntilNanos.size()));
    }

    /** Returns the window that a publisher would have if every member were busy. */
    long leastWindowBytes() {
        return Math.max(MIN_WINDOW_BYTES, totalBytes / context.liveMembers);
    }

    boolean isBusy(PublisherLog log) {
        return busyUntilNanos.get(log.key) instanceof Long untilNanos && context.nowNanos < untilNanos;
    }

    /**
     * Returns the log that gives up its first batch while even the oldest one is young: that log or a busy one. Publishers that
     * start together do not know their shares yet, so what is still awaited goes last. Otherwise a log gives way if it holds a
     * window and a half, which leaves the others a quarter of the buffer.
     */
    PublisherLog logToEvict(PublisherLog oldest) {
        long shareBytes = windowBytes() * 3 / 2;
        PublisherLog chosen = oldest;
        int highest = evictionRank(oldest, shareBytes);
        for (Long key : busyUntilNanos.sequencedKeySet().reversed()) {
            if (highest == HIGHEST_RANK) break;
            PublisherLog log = context.logs.get(key);
            if (log == null || log.retained.isEmpty()) continue;
            int rank = evictionRank(log, shareBytes);
            if (rank > highest) {
                chosen = log;
                highest = rank;
            }
        }
        return chosen;
    }

    private int evictionRank(PublisherLog log, long shareBytes) {
        return (isFirstAwaited(log) ? 0 : 2) + (log.retainedBytes() >= shareBytes ? 1 : 0);
    }

    /** Returns whether a log's first batch lies behind a gap here, or may be missing at a neighbor that is waited for. */
    private boolean isFirstAwaited(PublisherLog log) {
        if (!log.isReliable()) return false;
        PublisherLog.Retained first = log.retained.firstEntry().getValue();
        long number = first.data.number();
        if (number > log.completeUpTo()) return true;
        // A neighbor that has come since the last batch has no link yet, and nobody else may have a copy for it.
        if (log.hasUnackedLocal() && log.links().size() < context.neighbors.size()) return true;
        for (PublisherLog.Link link : log.links())
            if (counts(log, link)
                    && link.window.limit() < Position.MAX_OFFSET
                    && link.firstUnknown(number) == number
                    && !first.isHeldBy(link.peer)) return true;
        return false;
    }

    /** Handles a batch that was just published or received. */
    void onBatch(PublisherLog log, Batch batch) {
        // A burst shows in its first batch, and those who start at the same time must learn of it early.
        if (batch.weight() >= SendWindow.FLOW_BYTES || batch.end().offset() % BUSY_BYTES < batch.weight()) {
            busyUntilNanos.putLast(log.key, context.nowNanos + TopicProtocol.CUT_OFF_NANOS);
            if (busyUntilNanos.size() > totalBytes / MIN_WINDOW_BYTES) busyUntilNanos.pollFirstEntry();
        }
        if (!log.isReliable()) return; // it takes its share of the buffer, but waits for nobody
        if (!fetchedNanos.isEmpty() && hasSilentLink(log)) linkFetchers();
        long startOffset = Math.max(0, log.endOffset() - batch.weight());
        long windowBytes = windowBytes();
        long initialBytes = Math.max(MIN_INITIAL_BYTES, windowBytes / 8);
        for (PublisherLog.Link link : log.links(context.neighbors)) {
            // The parent reports no limit, and would otherwise seem far behind as soon as the tree changes.
            if (counts(log, link)) link.window.openIfNew(startOffset, initialBytes);
            else link.window.open(startOffset, initialBytes);
            link.window.shrink(windowBytes, shareLimit(log, link.ackedUpTo()));
            // A child's acks bring its limit unasked.
            if (!link.child && counts(log, link) && link.window.takeRefresh(log.endOffset()))
                context.send(link.peer, new TopicMessage.WindowProbe(log.key));
            probeLaterIfClosed(log, link);
        }
    }

    private static boolean hasSilentLink(PublisherLog log) {
        for (PublisherLog.Link link : log.links()) if (link.window.isCutOffForSilence()) return true;
        return false;
    }

    /**
     * The limits of the members behind a silent neighbor may reach the publisher in no other way. So those that have fetched
     * from this node become its neighbors, until the topology changes. They may have had nothing to fetch for as long as a
     * window can stay closed.
     */
    private void linkFetchers() {
        fetchedNanos.values().removeIf(nanos -> context.nowNanos - nanos > 2 * TopicProtocol.CUT_OFF_NANOS);
        if (context.neighbors.containsAll(fetchedNanos.keySet())) return;
        fetchedNanos.keySet().retainAll(context.node().freshSnapshot().livePeers());
        for (Address fetcher : fetchedNanos.keySet())
            if (context.neighbors.add(fetcher)) {
                CoverageProbe.FETCHER_LINKED.hit();
                context.peer(fetcher).replacedNanos = context.nowNanos;
                // Only a child reports the limits of its own neighbors.
                for (PublisherLog log : context.logs.values())
                    if (log.isReliable() && log.hasLinks()) log.link(fetcher).child = true;
            }
    }

    private void noteFetcher(Address peer) {
        fetchedNanos.putLast(peer, context.nowNanos);
        if (context.limits.isExceeded(Limit.FETCHERS, fetchedNanos.size())) fetchedNanos.pollFirstEntry();
    }

    /** Returns the limit for an ack. Only the parent's includes the neighbors, so that there are no cycles. */
    long limitFor(PublisherLog log, Address peer) {
        if (!log.isReliable()) return 0;
        long limit = Math.min(ownLimit(log), Position.MAX_OFFSET);
        return peer.equals(log.parent) ? Math.min(limit, neighborsLimit(log)) : limit;
    }

    /** Notes the limit in an ack to the parent. */
    void onReported(PublisherLog log, long limit, List<Long> paused) {
        log.reportedLimit = limit;
        log.reportedPaused = paused;
        log.updateOffset = log.endOffset() + Math.max(0, limit - log.endOffset()) / 2;
    }

    /** Returns whether the parent needs an update: half of its window is used and there is more, or pauses changed. */
    boolean isUpdateDue(PublisherLog log, Address parent) {
        return log.endOffset() >= log.updateOffset && limitFor(log, parent) > log.reportedLimit
                || !pausedFor(log, parent).equals(log.reportedPaused);
    }

    /** Returns how many bytes this node may publish now; zero or less if it must wait. */
    long creditBytes(PublisherLog log) {
        return log.isReliable() ? Math.min(ownLimit(log), neighborsLimit(log)) - log.endOffset() : windowBytes();
    }

    private long ownLimit(PublisherLog log) {
        long complete = log.completeUpTo();
        PublisherLog.Retained incomplete = complete < log.contiguousUpTo() ? log.retained.get(complete + 1) : null;
        return (incomplete == null ? log.contiguous() : incomplete.data.start()).offset() + windowBytes();
    }

    // ---- neighbors

    // The parent is left out, because its limit reaches the publisher anyway.
    private static boolean counts(PublisherLog log, PublisherLog.Link link) {
        return !link.peer.equals(log.parent);
    }

    private static long neighborsLimit(PublisherLog log) {
        long limit = Position.MAX_OFFSET;
        for (PublisherLog.Link link : log.links()) if (counts(log, link)) limit = Math.min(limit, link.window.limit());
        return limit;
    }

    void onAck(PublisherLog log, Address from, Acked acked) {
        PublisherLog.Link link = log.linkOrNull(from);
        if (link == null && context.topology.isStable()) noteFetcher(from);
        if (link == null || !log.isReliable()) return;
        long limit = Math.min(acked.limit(), shareLimit(log, acked.low()));
        link.window.onAck(limit, log.endOffset(), context.nowNanos);
        link.window.onPaused(acked.paused(), context.nowNanos);
        probeLaterIfClosed(log, link);
    }

    /** A neighbor may not have known of the other busy publishers, but this node retains only this log's share for it. */
    private long shareLimit(PublisherLog log, long ackedUpTo) {
        return log.retained.get(ackedUpTo + 1) instanceof PublisherLog.Retained next
                ? next.data.start().offset() + windowBytes()
                : Position.MAX_OFFSET;
    }

    private long closedForNanos(PublisherLog log, PublisherLog.Link link) {
        return counts(log, link) ? link.window.closedForNanos(log.endOffset(), context.nowNanos) : -1;
    }

    /** Returns for how long a neighbor has held back the publisher, or else one of its topics; negative if neither. */
    private long heldForNanos(PublisherLog log, PublisherLog.Link link) {
        long closedNanos = closedForNanos(log, link);
        return closedNanos < 0 && counts(log, link) ? link.window.pausedForNanos(context.nowNanos) : closedNanos;
    }

    private void probeLaterIfClosed(PublisherLog log, PublisherLog.Link link) {
        long closedNanos = heldForNanos(log, link);
        if (closedNanos < 0) return;
        long backoffNanos = Math.clamp(
                closedNanos / 4, context.settings.roundTripNanos(), context.settings.announceIntervalNanos());
        context.setNoLater(new Timer.Probe(log.key), context.nowNanos + backoffNanos);
    }

    /** Asks the neighbors that hold a publisher back for their limits, or cuts them off. */
    void probe(PublisherLog log) {
        for (PublisherLog.Link link : log.links()) {
            if (heldForNanos(log, link) < 0) continue;
            long responseNanos = context.adaptiveTimeout(context.settings.graftTimeoutNanos());
            if (closedForNanos(log, link) >= 0
                    && link.window.cutOffIfOverdue(behindSinceNanos(log, link), responseNanos, context.nowNanos))
                context.publish(new TopicEvent.CutOff(log.publisher, link.peer));
            else context.send(link.peer, new TopicMessage.WindowProbe(log.key));
            probeLaterIfClosed(log, link);
        }
    }

    // Taken from the data rather than from a timer, so that a slow member gains no time by opening its window a little.
    private long behindSinceNanos(PublisherLog log, PublisherLog.Link link) {
        if (link.ackedUpTo() >= log.highest) return context.nowNanos;
        PublisherLog.Retained unacked = log.retained.get(link.ackedUpTo() + 1);
        PeerLink peer = context.peer(link.peer);
        // Otherwise each dead member that takes the place of another would hold the publisher back anew.
        if (peer.isSilentReplacement()) return context.nowNanos - TopicProtocol.CUT_OFF_NANOS;
        long linkedNanos = peer.createdNanos;
        return unacked == null ? linkedNanos : Math.max(linkedNanos, unacked.receivedNanos);
    }
}
