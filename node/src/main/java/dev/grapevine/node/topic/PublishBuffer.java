package dev.grapevine.node.topic;

import static dev.grapevine.node.logging.OperatorLog.LOG;
import static dev.grapevine.node.metrics.LocalMeters.sample;

import dev.grapevine.Meters;
import dev.grapevine.Metric;
import dev.grapevine.RejectedException;
import dev.grapevine.Topic;
import dev.grapevine.TopicOptions;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.node.health.FailingOperations;
import dev.grapevine.node.health.MachineHealth;
import dev.grapevine.node.metrics.LocalMeters;
import dev.grapevine.runtime.Driver;
import dev.grapevine.topic.TopicCommand.Published;
import dev.grapevine.topic.TopicMessage;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Numbers what a node publishes and collects it into batches, on the callers' threads. It never waits in order to batch: the
 * first message wakes the event loop, and those that follow until the loop takes it travel with it.
 *
 * <p>With each batch the machine grants credit, which all topics with the same options share. Messages within it are accepted
 * here, and the machine sends them at once. The others wait, each topic on its own, until flow control admits them. Thread-safe.
 */
public final class PublishBuffer {
    static final byte[] NO_BYTES = {};

    private static final long LOG_INTERVAL_NANOS = 10_000_000_000L;
    private static final int WAITING_OVERHEAD_BYTES = 128; // estimated memory of a waiting message's future
    private static final int BATCH_OVERHEAD_BYTES = 512; // and of its batch and command
    private static final int BUFFER_BYTES_PER_TOPIC = 2_048;
    private static final long SWEEP_NANOS = 60_000_000_000L;

    /** The credit of the topics with the same options. */
    private static final class Credit {
        long bytes;
        long usedBytes; // by the batches that the machine has not completed
        long generation; // of the node, with which it ends
        Set<Long> paused = Set.of();

        @Nullable
        PendingBatch open;
    }

    private final String node;
    private final Driver driver;
    private final LongSupplier nodeGeneration;
    private final MachineHealth health;
    private final FailingOperations operations;
    private final long bufferBytes;

    // The rest is guarded by this.
    private final Map<TopicOptions, Credit> credits = new LinkedHashMap<>();
    private Map<TopicId, TopicOutbox> topics = new LinkedHashMap<>();
    private int addedTopics; // since the last sweep
    private boolean isSweepScheduled;
    private byte[] spare = NO_BYTES;
    private long waitingBytes;
    private long rejected;
    private long nextLogNanos = Long.MIN_VALUE;
    private boolean isLeaving;

    /** @param bufferBytes the limit of one topic's waiting messages */
    public PublishBuffer(
            String node,
            Driver driver,
            LongSupplier nodeGeneration,
            MachineHealth health,
            LocalMeters meters,
            FailingOperations operations,
            long bufferBytes) {
        this.operations = operations;
        this.node = node;
        this.driver = driver;
        this.nodeGeneration = nodeGeneration;
        this.health = health;
        this.bufferBytes = bufferBytes;
        meters.add(this::addMetrics);
    }

    private synchronized void addMetrics(List<Meters.Sample> samples) {
        samples.add(sample(Metric.TOPIC_PUBLISH_QUEUE_BYTES, waitingBytes));
        samples.add(sample(Metric.TOPIC_MESSAGES_REJECTED, rejected));
    }

    /** Returns the outbox of a topic. Whoever keeps it continues the topic's numbering even after a {@link #sweep}. */
    synchronized TopicOutbox outbox(TopicId id) {
        TopicOutbox known = topics.get(id);
        return known != null ? known : register(new TopicOutbox(id));
    }

    /** See {@link Topic#publish}. */
    CompletableFuture<Topic.Publication> publish(TopicOutbox outbox, byte[] message, byte[] headers) {
        if (message.length > TopicMessage.MAX_BYTES)
            return reject(
                    outbox,
                    RejectionReason.TOO_LARGE,
                    "a message has at most " + TopicMessage.MAX_BYTES + " bytes: " + message.length);
        Topic.Publication accepted;
        synchronized (this) {
            TopicOutbox topic = outbox.isRegistered ? outbox : register(outbox);
            topic.isRecentlyUsed = true;
            long generation = nodeGeneration.getAsLong();
            if (topic.generation != generation && topic.run == null && topic.waitingBytes == 0) topic.nextSequence = 1;
            topic.generation = generation;
            Credit credit = credit(topic.id.options());
            if (!covers(credit, topic, message, headers)) return enqueue(credit, topic, message, headers);
            accepted = accept(credit, topic, message, headers);
        }
        CompletableFuture<Topic.Publication> result = driver.promise();
        result.complete(accepted);
        return result;
    }

    private Credit credit(TopicOptions options) {
        return credits.computeIfAbsent(options, absent -> new Credit());
    }

    private boolean covers(Credit credit, TopicOutbox topic, byte[] message, byte[] headers) {
        if (topic.waitingBytes > 0 || credit.usedBytes + PendingBatch.sizeOf(topic, message, headers) > credit.bytes)
            return false;
        if (credit.generation != topic.generation || !credit.paused.isEmpty() && credit.paused.contains(topic.hash))
            return false;
        // In these cases the machine rejects the message and says why.
        return !isLeaving && !driver.closed().isDone() && !health.hasNameConflict();
    }

    private Topic.Publication accept(Credit credit, TopicOutbox topic, byte[] message, byte[] headers) {
        int bytes = PendingBatch.sizeOf(topic, message, headers);
        PendingBatch batch = credit.open;
        if (batch == null || !batch.hasRoom(bytes)) {
            closeAndSubmit(batch);
            credit.open = batch = new PendingBatch(topic, true, takeSpare(), driver);
        }
        Topic.Publication publication =
                new LocalPublication(topic.id, topic.nextSequence, batch.published, driver, operations);
        batch.add(topic, message, headers);
        batch.reservedBytes += bytes;
        credit.usedBytes += bytes;
        submit(batch);
        return publication;
    }

    private CompletableFuture<Topic.Publication> enqueue(
            Credit credit, TopicOutbox topic, byte[] message, byte[] headers) {
        int bytes = PendingBatch.sizeOf(topic, message, headers);
        long memoryBytes = (long) bytes + WAITING_OVERHEAD_BYTES + (topic.waiting == null ? BATCH_OVERHEAD_BYTES : 0);
        // A topic may hold as much of two buffers as is still free, so that stalled topics leave room for the others.
        long freeBytes = 2 * bufferBytes - waitingBytes;
        if (topic.waitingBytes == 0 ? freeBytes <= 0 : topic.waitingBytes + memoryBytes > freeBytes)
            return rejectOverload(topic);
        PendingBatch batch = topic.waiting;
        if (batch == null || !batch.hasRoom(bytes)) {
            if (topic.run != null) closeAndSubmit(batch == null ? credit.open : batch);
            topic.waiting = batch = new PendingBatch(topic, false, batch == null ? NO_BYTES : takeSpare(), driver);
        }
        CompletableFuture<Topic.Publication> result = driver.promise();
        batch.add(topic, message, headers);
        batch.waiters.add(result);
        batch.reservedBytes += memoryBytes;
        topic.waitingBytes += memoryBytes;
        waitingBytes += memoryBytes;
        submitIfFirst(topic);
        return result;
    }

    private CompletableFuture<Topic.Publication> rejectOverload(TopicOutbox topic) {
        operations.onOverload(
                FailingOperations.Operation.PUBLISH,
                "the queue of topic " + topic.id.name() + " is full: publish less, or wait for earlier messages");
        if (driver.nowNanos() >= nextLogNanos) {
            nextLogNanos = driver.nowNanos() + LOG_INTERVAL_NANOS;
            driver.executor() // an appender may block
                    .execute(() -> LOG.warn(
                            "{}: rejecting messages on topic {}: the publish queue is full", node, topic.id.name()));
        }
        return reject(
                topic,
                RejectionReason.OVERLOADED,
                "the publish queue is full (" + topic.waitingBytes
                        + " bytes on this topic); wait until earlier messages are accepted");
    }

    private synchronized CompletableFuture<Topic.Publication> reject(
            TopicOutbox topic, RejectionReason reason, String why) {
        rejected++;
        return driver.failed(new RejectedException(reason, "cannot publish to " + topic.id.name() + ": " + why));
    }

    // ---- batches

    private byte[] takeSpare() {
        byte[] taken = spare;
        spare = NO_BYTES;
        return taken;
    }

    /** Ends the batches that a topic's next message could join. */
    synchronized void flush(String name) {
        credits.forEach((options, credit) -> {
            closeAndSubmit(credit.open);
            TopicOutbox topic = topics.get(new TopicId(name, options));
            if (topic != null) closeAndSubmit(topic.waiting);
        });
    }

    /** Hands all messages to the machine, so that the drain that follows includes them. */
    public synchronized void beforeDrain() {
        isLeaving = true;
        for (TopicOutbox topic : topics.values()) closeAndSubmit(topic.waiting);
    }

    // Behind a batch that waits for flow control, another could only wait too, so it stays here and grows.
    private void submitIfFirst(TopicOutbox topic) {
        if (topic.waiting != null && topic.waiting.reservedBytes == topic.waitingBytes) submit(topic.waiting);
    }

    private void closeAndSubmit(@Nullable PendingBatch batch) {
        if (batch != null) submit(close(batch));
    }

    private void submit(PendingBatch batch) {
        if (batch.isSubmitted) return;
        batch.isSubmitted = true;
        driver.submit(() -> close(batch).command(), outcome -> onDone(batch, outcome));
    }

    private synchronized PendingBatch close(PendingBatch batch) {
        if (!batch.isOpen()) return batch;
        byte[] buffer = batch.close();
        if (buffer.length > spare.length) spare = buffer;
        if (batch.waitingTopic == null) credit(batch.options).open = null;
        else batch.waitingTopic.waiting = null;
        return batch;
    }

    private void onDone(PendingBatch batch, Object outcome) {
        release(batch, outcome);
        if (outcome instanceof Published published) batch.published.complete(published); // its dependents are async
        else driver.executor().execute(() -> batch.published.completeExceptionally((Throwable) outcome));
        TopicOutbox topic = batch.waitingTopic;
        if (topic == null) return;
        Runnable completion = () -> batch.completeWaiters(topic.id, outcome, driver, operations);
        if (batch.waiters.size() == 1) driver.completeLater(batch.waiters.getFirst(), completion);
        else driver.executor().execute(completion);
    }

    private synchronized void release(PendingBatch batch, Object outcome) {
        close(batch);
        Credit credit = credit(batch.options);
        credit.bytes = 0;
        if (outcome instanceof Published published) {
            credit.bytes = published.creditBytes();
            credit.paused = Set.copyOf(published.paused());
            credit.generation = nodeGeneration.getAsLong();
        }
        TopicOutbox topic = batch.waitingTopic;
        if (topic == null) {
            credit.usedBytes -= batch.reservedBytes;
            return;
        }
        topic.waitingBytes -= batch.reservedBytes;
        waitingBytes -= batch.reservedBytes;
        if (outcome instanceof Throwable) rejected += batch.waiters.size();
        if (outcome instanceof Throwable && topic.waitingBytes == 0) topic.nextSequence = batch.firstSequence;
        submitIfFirst(topic);
    }

    /** How far this node has got with publishing on a topic. */
    public record Progress(String topic, long published, long waitingBytes) {}

    public synchronized List<Progress> progress() {
        return topics.values().stream()
                .map(topic -> new Progress(topic.id.name(), topic.nextSequence - 1, topic.waitingBytes))
                .toList();
    }

    // ---- idle topics

    private TopicOutbox register(TopicOutbox topic) {
        TopicOutbox known = topics.get(topic.id);
        if (known != null) return known;
        if (++addedTopics > bufferBytes / BUFFER_BYTES_PER_TOPIC) sweep();
        topics.put(topic.id, topic);
        topic.isRegistered = true;
        scheduleSweep();
        return topic;
    }

    private void scheduleSweep() {
        if (isSweepScheduled
                || topics.size() <= OpenTopics.ALWAYS_KEPT
                || driver.closed().isDone()) return;
        isSweepScheduled = true;
        driver.delay(SWEEP_NANOS).thenRunAsync(this::onSweepDue, driver.executor());
    }

    private synchronized void onSweepDue() {
        isSweepScheduled = false;
        sweep();
        scheduleSweep();
    }

    /** Forgets the topics without a message since the last sweep, except for the first ones. */
    private void sweep() {
        Map<TopicId, TopicOutbox> kept = new LinkedHashMap<>(); // a new one, because a hash table never shrinks
        for (TopicOutbox topic : topics.values()) {
            topic.isRegistered = kept.size() < OpenTopics.ALWAYS_KEPT
                    || topic.isRecentlyUsed
                    || topic.run != null
                    || topic.waitingBytes > 0;
            topic.isRecentlyUsed = false;
            if (topic.isRegistered) kept.put(topic.id, topic);
        }
        topics = kept;
        addedTopics = 0;
        credits.values().removeIf(credit -> credit.usedBytes == 0);
    }
}
