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
final class Mailbox {
    private final Loop loop;
    private final String name;
    private final Consumer<? super Event> listener;
    private final Executor executor;
    private final boolean isForeign;
    private final int capacity;
    private final Counters counters;
    private final ArrayDeque<Event> waiting = new ArrayDeque<>(); // guarded by this
    private long lost; // guarded by this
    private boolean draining; // guarded by this
    private boolean refused; // guarded by this; whether the executor rejected the last task

    Mailbox(Loop loop, HostSettings settings, Consumer<? super Event> listener, Executor executor, Counters counters) {
        this.loop = loop;
        this.name = settings.name;
        this.listener = listener;
        this.executor = executor;
        this.isForeign = settings.listeners != null;
        this.capacity = settings.maxWaitingEvents;
        this.draining = settings.held;
        this.counters = counters;
    }

    /** Enqueues an event without blocking. Called on the event loop. */
    void put(Event event) {
        synchronized (this) {
            if (waiting.size() >= capacity) {
                lost++;
                counters.add(Counter.EVENTS_LOST, 1);
                return;
            }
            if (lost > 0) reportLost();
            waiting.add(event);
            counters.add(Counter.EVENTS, 1);
            if (draining) return;
            draining = true;
        }
        if (isForeign) loop.complete(this::begin); // a user's executor may block, or run the listener inline
        else begin();
    }

    /** Starts delivery to a listener that was held back. */
    void open() {
        synchronized (this) {
            draining = !waiting.isEmpty();
            if (!draining) return;
        }
        begin();
    }

    private void begin() {
        try {
            executor.execute(this::drain);
        } catch (Throwable fault) { // may be a user's executor
            synchronized (this) {
                draining = false;
                if (refused) return; // already logged
                refused = true;
            }
            RuntimeLog.LOG.warn("{}: the executor for listeners refuses work; events wait", name, fault);
        }
    }

    private void reportLost() {
        RuntimeLog.LOG.warn("{}: its listeners are too slow and missed {} events", name, lost);
        waiting.add(new RuntimeEvent.EventsLost(lost));
        lost = 0;
    }

    private void drain() {

        for (Event event; (event = next()) != null; ) {
            try {
                listener.accept(event);
            } catch (Throwable fault) { // keep delivering
                RuntimeLog.LOG.error("{}: a listener threw on {}", name, event, fault);
            }
        }
    }

    private synchronized @Nullable Event next() {
        refused = false;
        Event event = waiting.poll();
        if (event == null && lost > 0) {
            reportLost();
            event = waiting.poll();
        }
        if (event == null) draining = false;
        return event;
    }
}
