package dev.grapevine.runtime;

import dev.grapevine.core.Event;
import java.util.ArrayDeque;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The bounded queue between the event loop and a listener. Events are delivered in order, one at a time, and never on
 * the event loop. On overflow the newest events are dropped and replaced by a {@link RuntimeEvent.EventsLost}.
 */
final class EventDispatcher {
    private final String name;
    private final Consumer<? super Event> listener;
    private final Executor executor;
    private final boolean isUserExecutor;
    private final int capacity;
    private final CounterArray counters;
    private final ArrayDeque<Event> queue = new ArrayDeque<>(); // guarded by this
    private long lost; // guarded by this
    private boolean draining; // guarded by this
    private boolean rejected; // guarded by this; whether the executor rejected the last task

    EventDispatcher(
            DriverSettings settings, Consumer<? super Event> listener, Executor executor, CounterArray counters) {
        this.name = settings.name;
        this.listener = listener;
        this.executor = executor;
        this.isUserExecutor = settings.listeners != null;
        this.capacity = settings.maxQueuedEvents;
        this.counters = counters;
    }

    /** Enqueues an event without blocking. Called on the event loop. */
    void put(Event event) {
        synchronized (this) {
            if (queue.size() >= capacity) {
                lost++;
                counters.add(Counter.EVENTS_LOST, 1);
                return;
            }
            if (lost > 0) reportLost();
            queue.add(event);
            counters.add(Counter.EVENTS, 1);
            if (draining) return;
            draining = true;
        }
        if (isUserExecutor)
            WorkerPool.SHARED.execute(this::scheduleDrain); // a user's executor may block, or run the listener inline
        else scheduleDrain();
    }

    private void scheduleDrain() {
        long events = counters.get(Counter.EVENTS);
        try {
            executor.execute(this::drain);
        } catch (Throwable e) { // may be a user's executor
            synchronized (this) {
                draining = counters.get(Counter.EVENTS) != events; // one that came meanwhile has relied on this attempt
                if (draining) WorkerPool.SHARED.execute(this::scheduleDrain);
                if (rejected) return; // already logged
                rejected = true;
            }
            RuntimeLog.LOG.warn("{}: the listener executor rejected a task; events stay queued", name, e);
        }
    }

    private void reportLost() {
        RuntimeLog.LOG.warn("{}: listeners are too slow; {} events were dropped", name, lost);
        queue.add(new RuntimeEvent.EventsLost(lost));
        lost = 0;
    }

    private void drain() {

        for (Event event; (event = next()) != null; ) {
            try {
                listener.accept(event);
            } catch (Throwable e) { // keep delivering
                RuntimeLog.LOG.error("{}: uncaught exception in a listener for {}", name, event, e);
            }
        }
    }

    private synchronized @Nullable Event next() {
        rejected = false;
        Event event = queue.poll();
        if (event == null && lost > 0) {
            reportLost();
            event = queue.poll();
        }
        if (event == null) draining = false;
        return event;
    }
}
