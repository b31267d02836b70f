package dev.grapevine.topic;

import dev.grapevine.core.CoverageProbe;
import dev.grapevine.internal.Invariant;
import dev.grapevine.topic.TopicContext.Task;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;

/**
 * Retains batches for their retention window, delivers them in the guaranteed order, and evicts the oldest at the
 * memory limit.
 */
final class MessageStore {
    // A choice: the tree of a publisher that sends once a minute is never freed.
    private static final long TREE_IDLE_NANOS = 120_000_000_000L;
    // A choice: ample for anti-entropy, and within a retention of one minute.
    private static final long WINDOW_START_TIMEOUT_NANOS = 50_000_000_000L;
    private static final int LOG_BYTES = 1_024; // estimated memory of an empty log

    private final TopicContext context;
    private final Backfill backfill;
    private final FlowControl flow;
    private final ArrayDeque<PublisherLog> arrivals =
            new ArrayDeque<>(); // the log of each retained batch, oldest first
    private int evictedEarly; // entries of arrivals whose batch was already evicted
    long retainedBytes;

    MessageStore(TopicContext context, Backfill backfill, FlowControl flow) {
        this.context = context;
        this.flow = flow;
        this.backfill = backfill;
    }

    /**
     * Creates the log of a publisher whose newest batch dates from {@code publishedNanos}. At the limit, evicts the
     * least recently used log.
     */
    PublisherLog open(PublisherId publisher, long publishedNanos) {
        if (context.logs.size() >= context.settings.bufferBytes() / LOG_BYTES) {
            for (PublisherLog oldest : context.logs.values()) {
                if (oldest.local && !oldest.retained.isEmpty()) continue;
                while (!oldest.retained.isEmpty()) evictEarly(oldest, false);
                remove(oldest);
                // Add a margin, because other nodes estimate a slightly later publication time.
                long newestNanos = oldest.newestNanos + context.settings.settleNanos() / 4;
                context.evictedBeforeNanos = Math.max(context.evictedBeforeNanos, newestNanos);
                break;
            }
        }
        PublisherLog log = new PublisherLog(context, publisher, publishedNanos);
        context.logs.put(log.key, log);
        context.setNoLater(Task.SWEEP, context.nowNanos + TopicContext.SWEEP_NANOS);
        return log;
    }

    private void remove(PublisherLog log) {
        context.logs.remove(log.key);
        log.sequences.clear();
    }

    void retain(PublisherLog log, PublisherLog.Retained batch) {
        if (!log.local) context.progress++;
        log.markSeen(batch.data);
        log.retained.put(batch.data.number(), batch);
        assert log.hasSeen(batch.data.number()) : "a retained batch counts as seen, so that its copies are dropped";
        log.touchedNanos = context.nowNanos;
        if (batch.publishedNanos > log.newestNanos) {
            log.newestNanos = batch.publishedNanos;
            log.suspendedNanos = 0;
        }
        context.logs.putLast(log.key, log);
        if (log.isReliable()) context.setIfUnset(Task.COMPARE, context.nowNanos + context.settings.settleNanos());
        context.setNoLater(Task.SWEEP, context.nowNanos + TopicContext.SWEEP_NANOS);
        arrivals.add(log);
        retainedBytes += batch.data.weight();
        while (retainedBytes > context.settings.bufferBytes()) makeRoom();
    }

    /** Evicts the oldest batch. If a member may still be waited for to get that, a busy log gives way instead. */
    private void makeRoom() {
        while (consumeEarlyEviction(arrivals.element())) arrivals.remove();
        PublisherLog oldest = arrivals.element();
        long ageNanos = context.nowNanos - oldest.retained.firstEntry().getValue().receivedNanos;
        PublisherLog log = ageNanos < TopicProtocol.CUT_OFF_NANOS ? flow.logToEvict(oldest) : oldest;
        if (log == oldest) evict(arrivals.remove(), false);
        else evictEarly(log, false);
    }

    /** Evicts the log's first batch, after it has been delivered or reported as lost. */
    private void evict(PublisherLog log, boolean expired) {
        long number = log.retained.firstKey();
        // Batches older than an expired one have expired everywhere. When memory runs out, FIFO topics must skip them
        // too.
        boolean skipGap = expired ? log.isReliable() : log.isFifo();
        PublisherLog.Retained evicted = log.retained.firstEntry().getValue();
        if (skipGap && number > log.contiguousUpTo() + 1 && number <= log.contiguousUpTo() + context.maxAhead)
            skipGapUpTo(log, evicted.data.start());
        if (!expired) CoverageProbe.BATCH_EVICTED_EARLY.hit();
        // One that has only just arrived can be the log's first, if it fills a gap.
        if (log.incomplete.remove(number) != null || !evicted.isDelivered) {
            evicted.isGivenUp = true;
            deliver(log, number);
        }
        log.remove(evicted);
        log.onEvicted(evicted.publishedByNanos(), evicted.suspendedNanos);
        retainedBytes -= evicted.data.weight();
    }

    /** Evicts the log's first batch out of arrival order. */
    private void evictEarly(PublisherLog log, boolean expired) {
        evict(log, expired);
        log.evictedEarly++;
        if (++evictedEarly > arrivals.size() / 2) arrivals.removeIf(this::consumeEarlyEviction);
    }

    private boolean consumeEarlyEviction(PublisherLog next) {
        if (next.evictedEarly == 0) return false;
        next.evictedEarly--;
        evictedEarly--;
        Invariant.check(evictedEarly >= 0, "early evictions are counted once for the store and once for their log");
        return true;
    }

    // ---- delivering

    /** Delivers a new batch, or holds it back until its predecessors are here. */
    void deliver(PublisherLog log, long number) {
        PublisherLog.Retained batch = log.retained.get(number);
        if (batch == null) return;
        if (!log.isFifo()) {
            publish(log, number, batch);
        } else {
            if (number > log.deliveredUpTo + 1) CoverageProbe.BATCH_HELD_BACK.hit();
            if (number > log.deliveredUpTo + 1) backfill.awaits(log, batch, context.subscribed);
            deliverInOrder(log);
        }
    }

    private void deliverInOrder(PublisherLog log) {
        while (true) {
            PublisherLog.Retained batch = log.retained.get(log.deliveredUpTo + 1);
            if (batch != null) {
                if (!publish(log, log.deliveredUpTo + 1, batch)) return;
                log.deliveredUpTo++;
            } else if (log.deliveredUpTo < log.contiguousUpTo()) { // continue after batches that were skipped
                Long next = log.retained.higherKey(log.deliveredUpTo);
                log.deliveredUpTo = next == null ? log.contiguousUpTo() : Math.min(log.contiguousUpTo(), next - 1);
            } else {
                return;
            }
        }
    }

    private boolean publish(PublisherLog log, long number, PublisherLog.Retained batch) {
        if (batch.isDelivered) return true;
        if (backfill.awaits(log, batch, context.subscribed)) return false;
        batch.isDelivered = true;
        boolean isFiltered = false;
        for (Runs.Cursor run = batch.data.runs().cursor(); run.next(); ) {
            if (!context.subscribed.contains(run.bucket())) {
                isFiltered = true;
            } else if (run.isPresent()) {
                Messages messages = run.messages();
                if (!log.local) context.delivered += messages.count();
                context.publish(new TopicEvent.Delivered(
                        log.publisher,
                        run.topic(),
                        run.firstSequence(),
                        messages,
                        batch.from,
                        batch.hops,
                        context.nowNanos));
            } else if (log.isReliable()) {
                log.skippedUpTo = Math.max(log.skippedUpTo, number);
                context.publishLost(
                        log.publisher, run.topic(), run.firstSequence(), run.lastSequence(), batch.publishedByNanos());
            }
        }
        if (isFiltered)
            context.publish(new TopicEvent.Filtered(
                    log.publisher, batch.data.runs().headers(), batch.from, batch.hops, context.nowNanos));
        return true;
    }

    // ---- loss

    /** Reports the missing batches up to {@code last}, which were published by that time, as lost, and continues after them. */
    void reportLostUpTo(PublisherLog log, Position last, List<TopicMessage.TopicEnd> ends, long publishedNanos) {
        context.progress++;
        CoverageProbe.BATCHES_LOST.hit();
        log.sequences.onLost(
                log.missingUpTo(last),
                log.contiguous(),
                last,
                Math.min(publishedNanos, log.missingPublishedByNanos(last)));
        continueAfter(log, last, ends);
    }

    /**
     * Skips the missing batches up to {@code last}. They are not reported as lost if even the next one predates the
     * node's join, unless it received the one before them.
     */
    private void skipGapUpTo(PublisherLog log, Position last) {
        PublisherLog.Retained next = log.retained.get(last.number() + 1);
        long publishedNanos = next == null ? log.evictedNanos : next.publishedByNanos();
        if (publishedNanos < context.joinedNanos) skipFromBeforeJoin(log, last, List.of(), publishedNanos);
        else reportLostUpTo(log, last, List.of(), context.nowNanos);
    }

    private void skipGaps(PublisherLog log) {
        for (Position end; (end = log.gapEnd()) != null && end.number() < log.contiguousUpTo() + context.maxAhead; )
            skipGapUpTo(log, end);
    }

    /** Batches from before this node joined are no loss, unless they leave a hole after one that it has received. */
    void skipFromBeforeJoin(PublisherLog log, Position last, List<TopicMessage.TopicEnd> ends, long publishedNanos) {
        Position gapEnd = log.gapEnd();
        if (!log.gapFollowsMessage())
            skip(log, gapEnd != null && gapEnd.number() < last.number() ? gapEnd : last, ends);
        if (log.contiguousUpTo() < last.number()) reportLostUpTo(log, last, ends, publishedNanos);
    }

    /** Continues after {@code last} without reporting a loss. */
    void skip(PublisherLog log, Position last, List<TopicMessage.TopicEnd> ends) {
        log.sequences.onSkipped(log.missingUpTo(last), last.number());
        continueAfter(log, last, ends);
    }

    private void continueAfter(PublisherLog log, Position last, List<TopicMessage.TopicEnd> ends) {
        log.skipTo(last, ends);
        if (log.isFifo()) deliverInOrder(log);
    }

    // ---- expiry

    /**
     * Handles an apparent host suspend of {@code nanos}; a negative value retracts one. Peers may have dropped these
     * publishers from anti-entropy meanwhile. This node still keeps its logs for the full time, because it may have
     * been a clock step and copies may still circulate. But it ages its batches, so that they do not outlive the
     * peers' deduplication state.
     */
    void onSuspend(long nanos) {
        for (PublisherLog log : context.logs.values()) {
            for (PublisherLog.Retained batch : log.retained.values())
                batch.suspendedNanos = Math.max(0, batch.suspendedNanos + nanos);
            if (nanos > 0 && log.hasUnackedLocal()) continue; // stays in anti-entropy, so that others learn of it
            log.suspendedNanos = Math.max(0, log.suspendedNanos + nanos);
            log.evictedSuspendedNanos = Math.max(0, log.evictedSuspendedNanos + nanos);
        }
        // Sweep now: such an old batch would appear to predate its receiver.
        if (!context.logs.isEmpty()) context.setNoLater(Task.SWEEP, context.nowNanos);
    }

    /** Takes the publishers back into anti-entropy that a supposed suspend of {@code nanos} has taken out of it. */
    void onClockStep(long nanos) {
        for (PublisherLog log : context.logs.values()) {
            log.suspendedNanos = Math.max(0, log.suspendedNanos - nanos);
            log.evictedSuspendedNanos = Math.max(0, log.evictedSuspendedNanos - nanos);
        }
        context.progress++; // so that comparisons do not back off
    }

    /** Drops what has expired and schedules the next sweep. An empty log needs no sweep until it expires. */
    void sweep() {
        long next = Long.MAX_VALUE;
        for (PublisherLog log : List.copyOf(context.logs.values())) next = Math.min(next, sweep(log));

        context.peers
                .entrySet()
                .removeIf(entry -> entry.getValue().isIdle() && !context.neighbors.contains(entry.getKey()));
        if (!context.neighbors.containsAll(context.peers.keySet())) next = context.nowNanos;
        if (next != Long.MAX_VALUE)
            context.setNoLater(Task.SWEEP, Math.max(next, context.nowNanos + TopicContext.SWEEP_NANOS));
    }

    /** Sweeps one log and returns when it needs the next sweep. */
    private long sweep(PublisherLog log) {
        long windowNanos = log.publisher.windowNanos();
        long next = Long.MAX_VALUE;
        for (Map.Entry<Long, PublisherLog.Retained> first;
                (first = log.retained.firstEntry()) != null;
                evictEarly(log, true)) {
            long untilNanos = log.expiryNanos(first.getValue());
            if (context.nowNanos < untilNanos) {
                next = untilNanos;
                break;
            }
        }
        // No member has reported the oldest retained batch, so skip the gap after a timeout. It is a loss even if it
        // predates the join, since members out of reach may still retain it.
        Position gapEnd = log.gapEnd();
        if (log.isReliable() && log.contiguousUpTo() == 0 && gapEnd != null && gapEnd.number() < context.maxAhead) {
            if (context.nowNanos < log.touchedNanos + WINDOW_START_TIMEOUT_NANOS) {
                next = Math.min(next, log.touchedNanos + WINDOW_START_TIMEOUT_NANOS);
            } else {
                log.onEvicted(context.nowNanos, 0); // or a member that asks for it would take it for ancient
                reportLostUpTo(log, gapEnd, List.of(), context.nowNanos);
            }
        }
        // The expiry of a batch ends the wait for those before it, also if it was evicted for memory.
        if (log.isReliable() && log.retained.isEmpty() && log.gapEnd() != null) {
            if (context.nowNanos < log.newestNanos + windowNanos) next = Math.min(next, log.newestNanos + windowNanos);
            else skipGaps(log);
        }
        log.sequences.trim(log.retained.isEmpty() ? Long.MAX_VALUE : log.retained.firstKey());
        if (!log.retained.isEmpty()) return next;
        // Only this node can report the loss of what no peer has acked, so that does not age while it is alone.
        if (log.isReliable() && log.hasUnackedLocal()) {
            if (context.node().liveMembers() == 1) log.renew(context.nowNanos - windowNanos);
            next = Math.min(next, context.nowNanos + context.settings.antiEntropyWindowNanos() / 2);
        }
        long untilNanos = log.newestNanos + windowNanos + context.settings.historyNanos();
        if (context.nowNanos >= untilNanos) {
            remove(log);
            return Long.MAX_VALUE;
        }
        long treeNanos = log.touchedNanos + TREE_IDLE_NANOS;
        if (context.nowNanos >= treeNanos) log.clearTree();
        else untilNanos = Math.min(untilNanos, treeNanos);
        return Math.min(next, untilNanos);
    }
}
