package dev.grapevine.topic;

import dev.grapevine.topic.TopicContext.Timer;
import dev.grapevine.topic.TopicMessage.TopicEnd;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The last sequence number of each topic in one log, which tells the topics that lost batches belonged to. A loss starts as a
 * number of messages. Each topic whose numbers then jump accounts for some, and what remains is reported without a topic. So
 * this is only a cache: forgetting a topic costs precision, but never hides a loss.
 */
final class TopicSequences {
    /** How many topics are remembered after their last batch is evicted. */
    static final int MAX_IDLE = 256;

    // A batch with more has so many topics that looking them up would take a quarter of the time for its messages.
    private static final int MAX_HEADER_BYTES = 2_048;
    private static final int MIN_TOPICS = 4; // whatever the other logs use
    private static final int BUFFER_BYTES_PER_TOPIC = 1_024;
    // Time for the batches after a gap to arrive.
    private static final long ATTRIBUTION_NANOS = TopicProtocol.CUT_OFF_NANOS;

    private static final class Last {
        long sequence;
        long number; // of its batch
        long accountedAfter; // in later batches up to that one, each of its messages was seen or reported
    }

    private final TopicContext context;
    private final PublisherId publisher;
    private final LinkedHashMap<String, Last> topics = new LinkedHashMap<>(2, 0.75f, true); // longest idle first
    private boolean hasAllTopics;
    private boolean assignsNumbers;
    private long lost; // messages whose topic is not known yet
    private long lostAfter; // they are in the batches after this one
    private long lostUpTo; // and up to this one
    private long lostTopics; // a TopicSummary
    private long lostPublishedNanos; // at the latest
    private long skipped; // the same for those that need no report
    private long skippedUpTo; // the last batch with such messages

    TopicSequences(TopicContext context, PublisherId publisher) {
        this.context = context;
        this.publisher = publisher;
        hasAllTopics = !publisher.isContinued();
    }

    boolean contains(String topic) {
        return topics.containsKey(topic);
    }

    /** Returns whether this run may start the numbers of a topic again that the log, with this summary, has had before. */
    boolean mayStartAgain(Run run, long summary) {
        return run.firstSequence() == 1
                && (contains(run.topic()) || !hasAllTopics || skipped != 0)
                && TopicSummary.mayContain(summary, TopicFilter.bucket(run.topic()));
    }

    long next(String topic) {
        assignsNumbers = true;
        Last last = topics.get(topic);
        return last == null ? 1 : last.sequence + 1;
    }

    /** Handles the next batch in order. */
    void onBatch(long number, Runs runs) {
        if (runs.headers().length > MAX_HEADER_BYTES && lost == 0 && !assignsNumbers) {
            onSkipped(runs.count(), number);
            return;
        }
        for (Runs.Cursor run = runs.cursor(); run.next(); )
            advance(run.topic(), run.firstSequence() - 1, run.lastSequence(), number);
    }

    /** Handles a peer's word on where a topic ended in the batches that were just given up. */
    void onEnd(TopicEnd end) {
        Last last = topics.get(end.topic());
        if (last == null || last.number < end.number())
            advance(end.topic(), end.sequence(), end.sequence(), end.number());
    }

    private void advance(String topic, long missingUpTo, long sequence, long number) {
        Last last = topics.get(topic);
        boolean isKnown = last != null || hasAllTopics;
        if (last == null) last = add(topic);
        boolean isAccounted = isKnown
                && (missingUpTo == last.sequence || missingUpTo > last.sequence && attribute(topic, last, missingUpTo));
        if (!isAccounted) last.accountedAfter = number;
        last.sequence = sequence;
        last.number = number;
    }

    private Last add(String topic) {
        boolean isFull = context.trackedTopics >= context.settings.bufferBytes() / BUFFER_BYTES_PER_TOPIC;
        if (isFull && topics.size() >= MIN_TOPICS) forgetOldest();
        Last last = new Last();
        topics.put(topic, last);
        context.trackedTopics++;
        return last;
    }

    /** Returns whether the jump in a topic's numbers was reported as a loss. */
    private boolean attribute(String topic, Last last, long missingUpTo) {
        long missing = missingUpTo - last.sequence;
        if (skipped != 0 && last.number < skippedUpTo) {
            // If it counted lost messages too, none would seem to be left, and other topics would account for the loss.
            if (lost == 0) skipped -= missing;
            return false;
        }
        if (missing > lost) return false;
        lost -= missing;
        if (lost == 0) context.timers.cancel(new Timer.Attribute(this));
        context.publishLost(publisher, topic, last.sequence + 1, missingUpTo, lostPublishedNanos);
        return true;
    }

    /** Notes lost messages between two points of the log, which had been published by that time. */
    void onLost(long messages, Position start, Position end, long publishedNanos) {
        if (messages <= 0) return;
        if (lost == 0) lostAfter = start.number();
        lostUpTo = end.number();
        lostTopics |= end.topics();
        lostPublishedNanos = publishedNanos;
        lost += messages;
        context.setIfUnset(new Timer.Attribute(this), context.nowNanos + ATTRIBUTION_NANOS);
    }

    /** Notes messages in batches up to {@code number} whose headers this node does not read, and that are no loss. */
    void onSkipped(long messages, long number) {
        if (messages <= 0) return;
        skipped += messages;
        skippedUpTo = number;
    }

    /** Reports the lost messages that no topic has accounted for. */
    void reportRemainder() {
        PublisherLog log = context.logs.get(publisher.key());
        if (log != null && log.awaitsBatchAfterLoss()) { // its header will tell
            context.timers.set(new Timer.Attribute(this), context.nowNanos + ATTRIBUTION_NANOS);
            return;
        }
        if (TopicSummary.mayContainAny(lostTopics, context.subscribed)) {
            List<String> accounted = topics.entrySet().stream()
                    .filter(topic ->
                            topic.getValue().accountedAfter <= lostAfter && topic.getValue().number >= lostUpTo)
                    .map(Map.Entry::getKey)
                    .toList();
            // The publisher may have numbered a topic from 1 again, in the gap or after it, which leaves no jump.
            if (log == null || log.contiguous().topics() == TopicSummary.ALL) accounted = List.of();
            context.lost += lost;
            context.publish(
                    new TopicEvent.LostOnUnknownTopics(publisher, lost, lostPublishedNanos, lostTopics, accounted));
        }

        if (log != null) onSkipped(lost, log.contiguousUpTo());
        lost = 0;
    }

    /** Returns the topics whose last batch is at most {@code number}, as far as they are among the longest idle. */
    List<TopicEnd> endsUpTo(long number) {
        return topics.entrySet().stream()
                .limit(MAX_IDLE)
                .filter(topic -> topic.getValue().number <= number)
                .map(topic -> new TopicEnd(topic.getKey(), topic.getValue().sequence, topic.getValue().number))
                .toList();
    }

    /** Forgets topics whose last batch precedes {@code number}, down to {@link #MAX_IDLE}. */
    void trim(long number) {
        while (topics.size() > MAX_IDLE && topics.firstEntry().getValue().number < number) forgetOldest();
    }

    void clear() {
        while (!topics.isEmpty()) forgetOldest();
    }

    private void forgetOldest() {
        topics.pollFirstEntry();
        context.trackedTopics--;
        hasAllTopics = false;
    }
}
