package dev.grapevine.node.listeners;

import dev.grapevine.core.Event;
import dev.grapevine.core.Limit;
import dev.grapevine.core.Limits;
import dev.grapevine.query.QueryReceived;
import dev.grapevine.runtime.RuntimeEvent.EventsLost;
import dev.grapevine.state.Entry;
import dev.grapevine.state.Sibling;
import dev.grapevine.state.StateEvent;
import dev.grapevine.topic.TopicEvent;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The bounded queue of one listener, which it calls in order and one event at a time. When it is full, further events
 * are merged by key if it has a {@link Coalescing}, and otherwise dropped and replaced by an {@link EventsLost}.
 * Thread-safe.
 */
final class ListenerQueue implements ListenerRegistry.Queue {
    private static final int EVENT_OVERHEAD_BYTES = 256; // estimated memory per event besides its payload
    private static final int EVENTS_PER_TASK = 256; // then other listeners get a turn on an executor with few threads

    private record Queued(Event event, long bytes) {}

    private final Consumer<? super Event> listener;
    private final @Nullable Coalescing<?> coalescing;
    private final long maxBytes;
    private final int coalesceAfter;
    // The rest is guarded by this.
    private final ArrayDeque<Queued> queue = new ArrayDeque<>();
    private final LinkedHashMap<Object, Event> coalesced = new LinkedHashMap<>(); // all newer than those in the queue
    private @Nullable Executor executor; // null before open() and after close()
    private long queuedBytes;
    private long lost; // dropped after the last event in the queue
    private boolean running;
    private int idleSeconds;

    ListenerQueue(Consumer<? super Event> listener, @Nullable Coalescing<?> coalescing, long maxBytes, Limits limits) {
        this.listener = listener;
        this.coalescing = coalescing;
        this.maxBytes = maxBytes;
        coalesceAfter = limits.get(Limit.QUEUED_CHANGES);
    }

    @Override
    public synchronized void open(Executor executor) {
        if (this.executor == null) this.executor = executor;
        schedule();
    }

    @Override
    public synchronized void close() {
        executor = null;
        queue.clear();
        coalesced.clear();
    }

    @Override
    public synchronized boolean offer(Event event) {
        long bytes = EVENT_OVERHEAD_BYTES + payloadBytes(event);
        boolean isFull = queuedBytes >= maxBytes; // so that an event larger than the limit can pass
        if (coalescing != null
                && (coalescing.isLossless()
                        || isFull
                        || Limit.QUEUED_CHANGES.crossedIf(queue.size() >= coalesceAfter)
                        || !coalesced.isEmpty())) {
            Object key = coalescing.keyOf(event);
            Event older = coalesced.remove(key); // the merged event moves to the end, which keeps a writer's order
            Event merged = older == null ? event : coalescing.merge(older, event);
            if (merged != null) coalesced.put(key, merged);
        } else if (isFull) {
            lost++;
            return false;
        } else {
            queueLoss();
            add(event, bytes);
        }
        schedule();
        return true;
    }

    private void queueLoss() {
        if (lost > 0) add(new EventsLost(lost), EVENT_OVERHEAD_BYTES);
        lost = 0;
    }

    private void add(Event event, long bytes) {
        queue.add(new Queued(event, bytes));
        queuedBytes += bytes;
    }

    private static long payloadBytes(Event event) {
        return switch (event) {
            case TopicEvent.Filtered batch -> batch.headers().length;
            case TopicEvent.Delivered message -> message.messages().sizeBytes();
            case dev.grapevine.rumor.Rumor rumor -> rumor.payload().length;
            case QueryReceived query -> query.payload().length;
            case StateEvent.Changed change -> valueBytes(change.before()) + valueBytes(change.after());
            default -> 0;
        };
    }

    private static long valueBytes(Entry entry) {
        long bytes = 0;
        for (Sibling sibling : entry.siblings()) bytes += sibling.value().size();
        return bytes;
    }

    private void schedule() {
        if (running || executor == null || queue.isEmpty() && coalesced.isEmpty() && lost == 0) return;
        running = true;
        executor.execute(this::deliver);
    }

    // An exception from the listener propagates to the executor, which reports it; a new task continues.
    private void deliver() {
        try {
            Event event;
            for (int i = 0; i < EVENTS_PER_TASK && (event = poll()) != null; i++) listener.accept(event);
        } finally {
            synchronized (this) {
                running = false;
                schedule();
            }
        }
    }

    private synchronized @Nullable Event poll() {
        if (executor == null) return null;
        idleSeconds = 0;
        if (queue.isEmpty()) queueLoss();
        Queued next = queue.poll();
        if (next == null)
            return coalesced.isEmpty() ? null : coalesced.pollFirstEntry().getValue();
        queuedBytes -= next.bytes();
        return next.event();
    }

    @Override
    public synchronized int countIdleSecond() {
        if (running && !(queue.isEmpty() && coalesced.isEmpty())) idleSeconds++;
        return idleSeconds;
    }

    @Override
    public synchronized long queuedBytes() {
        return queuedBytes;
    }
}
