package dev.grapevine.node.listeners;

import dev.grapevine.core.Event;
import dev.grapevine.runtime.Driver;
import dev.grapevine.topic.Messages;
import dev.grapevine.topic.TopicCommand;
import dev.grapevine.topic.TopicEvent.Delivered;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The queue of one topic subscriber. It refers to the batches that the node retains anyway, and unpacks them on the
 * listener's thread. When it is half full it pauses the topic's publishers; the other half takes what they have already
 * sent. It drops batches only if they go on regardless. Thread-safe.
 */
public final class SubscriberQueue implements ListenerRegistry.Queue {
    private static final long BATCH_OVERHEAD_BYTES = 256; // as much as flow control counts
    private static final int HYSTERESIS_BYTES = 256 << 10;
    private static final int MESSAGES_PER_TASK =
            4_096; // then other listeners get a turn on an executor with few threads

    /** Gets each message as a range of its batch's bytes. */
    public interface Receiver {
        void onMessage(Delivered batch, long sequence, int offset, int length, Instant at);
    }

    /** The batch that is being delivered. */
    private static final class Current {
        final Delivered batch;
        final Messages.Cursor cursor;
        final Instant at;
        long nextSequence;

        Current(Delivered batch, Instant at) {
            this.batch = batch;
            this.at = at;
            cursor = batch.messages().cursor();
            nextSequence = batch.firstSequence();
        }
    }

    private final long id;
    final String topic;
    private final Receiver receiver;
    private final Driver driver;
    private final long maxBytes;
    private volatile @Nullable Executor executor; // null before open() and after close()
    private @Nullable Current current; // used by one task at a time

    private final AtomicLong calls = new AtomicLong(); // likewise, but read by others
    // The rest is guarded by this.
    private final ArrayDeque<Delivered> queue = new ArrayDeque<>(); // the first stays until it is delivered
    private long queuedBytes;
    // One message may be larger than the whole queue, and must not displace those that were sent before the pause.
    private long largestBytes;
    private boolean isRunning;
    private boolean isPaused;
    private boolean isClosed;
    private long queuedMessages; // ever
    private long sampledCalls;
    private int idleSeconds;

    /** @param id unique in this process */
    SubscriberQueue(long id, String topic, Receiver receiver, Driver driver, long maxBytes) {
        this.id = id;
        this.topic = topic;
        this.receiver = receiver;
        this.driver = driver;
        this.maxBytes = maxBytes;
    }

    @Override
    public void open(Executor executor) {
        synchronized (this) {
            if (this.executor == null) this.executor = executor;
        }
        schedule();
    }

    @Override
    public synchronized void close() {
        isClosed = true;
        executor = null;
        queue.clear();
        queuedBytes = 0;
        updatePause();
    }

    @Override
    public boolean offer(Event event) {
        boolean isQueued = add((Delivered) event);
        schedule();
        return isQueued;
    }

    private synchronized boolean add(Delivered batch) {
        if (isClosed) return true;
        if (queuedBytes - largestBytes >= maxBytes) return false;
        queue.add(batch);
        queuedMessages += batch.messages().count();
        queuedBytes += bytes(batch);
        largestBytes = Math.max(largestBytes, bytes(batch));
        updatePause();
        return true;
    }

    /** The messages that wait, and the age of the oldest that is unfinished. */
    public record Lag(long messages, long nanos, boolean isPaused) {}

    public synchronized Lag lag() {
        return new Lag(
                queuedMessages - calls.get(),
                queue.isEmpty() ? 0 : driver.machineNanos() - queue.element().atNanos(),
                isPaused);
    }

    private static long bytes(Delivered batch) {
        return BATCH_OVERHEAD_BYTES + batch.messages().sizeBytes();
    }

    private void updatePause() {
        boolean pauses = queuedBytes >= maxBytes / 2 - (isPaused ? HYSTERESIS_BYTES : 0);
        if (pauses == isPaused) return;
        isPaused = pauses;
        driver.submit(() -> pauses ? new TopicCommand.Pause(id, topic) : new TopicCommand.Resume(id), outcome -> {});
    }

    // The task starts outside the lock, which is the first thing that it needs.
    private void schedule() {
        Executor running = executor;
        synchronized (this) {
            if (isRunning || running == null || queue.isEmpty()) return;
            isRunning = true;
        }
        running.execute(this::deliver);
    }

    // An exception from the listener propagates to the executor, which reports it; a new task continues.
    private void deliver() {
        try {
            for (int i = 0; i < MESSAGES_PER_TASK && executor != null; i++) {
                Current next = current;
                if (next == null || next.nextSequence > next.batch.lastSequence())
                    current = next = advance(next != null);
                if (next == null) return;
                int length = next.cursor.next();
                int offset = next.cursor.end() - length;
                calls.setOpaque(calls.getPlain() + 1);
                receiver.onMessage(next.batch, next.nextSequence++, offset, length, next.at);
            }
        } finally {
            synchronized (this) {
                isRunning = false;
            }
            schedule();
        }
    }

    private synchronized @Nullable Current advance(boolean hasFinishedOne) {
        if (hasFinishedOne && !queue.isEmpty()) queuedBytes -= bytes(queue.remove());
        largestBytes = Math.min(largestBytes, queuedBytes);
        updatePause();
        Delivered batch = queue.peek();
        return batch == null ? null : new Current(batch, driver.instant(batch.atNanos()));
    }

    @Override
    public synchronized int countIdleSecond() {
        long before = sampledCalls;
        sampledCalls = calls.get();
        idleSeconds = sampledCalls == before && sampledCalls < queuedMessages ? idleSeconds + 1 : 0;
        return idleSeconds;
    }

    @Override
    public synchronized long queuedBytes() {
        return queuedBytes;
    }
}
