package dev.grapevine.runtime;

import dev.grapevine.core.Event;
import java.util.ArrayDeque;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Carries events from the loop to a listener: in order, one at a time, and never on the loop. If the listener is too
 * slow, the newest events are dropped. An event in their place gives their number.
 */
final class Mailbox {
    private final Loop loop;
    private final String name;
    private final Consumer<? super Event> listener;
    private final Executor executor;
    private final boolean isForeign; // the executor belongs to the application
    private final int capacity;
    private final Counters counters;
    private final ArrayDeque<Event> waiting = new ArrayDeque<>(); // guarded by this
    private long lost; // guarded by this
    private boolean draining; // guarded by this
    private boolean refused; // guarded by this; whether the executor refused the last task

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

    /** Adds an event. Called on the loop; takes very little time. */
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
        if (isForeign) loop.complete(this::begin); // it may block, or run the listener itself
        else begin();
    }

    /** Starts to call a listener that was held back. */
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
        } catch (Throwable fault) { // the executor may belong to the application
            synchronized (this) {
                draining = false;
                if (refused) return; // logged already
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
            } catch (Throwable fault) { // the listener must still receive the next event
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
