package dev.grapevine;

import dev.grapevine.runtime.Driver;
import dev.grapevine.topic.PublisherId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What the topics of one node share: their publish buffers, and the memory for messages that wait. Thread-safe. */
final class TopicRegistry {
    private static final Logger LOG = LoggerFactory.getLogger(Grapevine.class);
    private static final long LOG_INTERVAL_NANOS = 10_000_000_000L;
    private static final byte[] NO_BYTES = {};
    private static final int MIN_PURGE_SIZE = 1_024;

    private final String node;
    private final Driver driver;
    private final EventRouter router;
    private final long bufferBytes;
    private final Map<PublisherId, PublishBuffer> buffers = new ConcurrentHashMap<>();
    private final AtomicLong waitingBytes = new AtomicLong();
    private final AtomicLong lastSubscriberId = new AtomicLong();
    private final AtomicReference<byte[]> spare = new AtomicReference<>(NO_BYTES);
    private volatile long nextLogNanos = Long.MIN_VALUE;
    private volatile boolean isLeaving;
    private int purgeSize = MIN_PURGE_SIZE; // guarded by this

    /** @param bufferBytes the limit of one topic's waiting messages, and of one subscriber's queue */
    TopicRegistry(String node, Driver driver, EventRouter router, long bufferBytes) {
        this.node = node;
        this.driver = driver;
        this.router = router;
        this.bufferBytes = bufferBytes;
    }

    /** Returns the buffer of a topic. Idle ones are dropped whenever their number has doubled. */
    PublishBuffer buffer(PublisherId topic) {
        PublishBuffer buffer = buffers.get(topic);
        return buffer != null ? buffer : create(topic);
    }

    private synchronized PublishBuffer create(PublisherId topic) {
        if (buffers.size() >= purgeSize) {
            buffers.values().removeIf(PublishBuffer::retireIfIdle);
            purgeSize = Math.max(MIN_PURGE_SIZE, 2 * buffers.size());
        }
        return buffers.computeIfAbsent(topic, absent -> new PublishBuffer(topic, this, driver));
    }

    /** Returns working memory for a batch, which may be empty. One array serves all topics. */
    byte[] takeSpare() {
        return spare.getAndSet(NO_BYTES);
    }

    void putSpare(byte[] bytes) {
        if (bytes.length > 0) spare.set(bytes);
    }

    SubscriberQueue newSubscriberQueue(String topic, SubscriberQueue.Receiver receiver) {
        return new SubscriberQueue(lastSubscriberId.incrementAndGet(), topic, receiver, driver, bufferBytes);
    }

    /** Returns whether messages may be accepted on credit. If not, the machine rejects them and says why. */
    boolean acceptsMessages() {
        return !isLeaving && !driver.closed().isDone() && !router.health().hasNameConflict();
    }

    /** Returns this node's generation. Credit ends with it, because a new one numbers its messages from 1. */
    long generation() {
        return router.generation();
    }

    /** Hands all messages to the machine, so that the drain that follows includes them. */
    void beforeDrain() {
        isLeaving = true;
        List<PublisherId> topics = new ArrayList<>(buffers.keySet());
        topics.sort(Comparator.comparingLong(PublisherId::key)); // the same order in every run of a simulation
        for (PublisherId topic : topics) buffer(topic).flush();
    }

    /**
     * Reserves memory for a message that must wait. A topic may hold as much of two buffers as is still free, so that
     * stalled topics leave room for the others. Its first message may exceed that.
     */
    boolean reserve(String topic, long heldBytes, long bytes) {
        long freeBytes = 2 * bufferBytes - waitingBytes.get();
        if (heldBytes == 0 ? freeBytes > 0 : heldBytes + bytes <= freeBytes) {
            waitingBytes.addAndGet(bytes);
            return true;
        }
        if (driver.nowNanos() >= nextLogNanos) {
            nextLogNanos = driver.nowNanos() + LOG_INTERVAL_NANOS;
            driver.executor() // an appender may block
                    .execute(() ->
                            LOG.warn("{}: rejecting messages on topic {}: the publish queue is full", node, topic));
        }
        return false;
    }

    void release(long bytes) {
        waitingBytes.addAndGet(-bytes);
    }
}
