package dev.grapevine;

import dev.grapevine.core.Event;
import dev.grapevine.runtime.Driver;
import dev.grapevine.runtime.RuntimeEvent.EventsLost;
import dev.grapevine.topic.TopicEvent;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The subscriptions of a node. Each has its own {@link Queue}, so none delays another. Thread-safe. */
final class ListenerRegistry {
    /** An event that this library makes for its typed listeners. {@link Grapevine#onEvent} does not see it. */
    interface InternalEvent extends Event {}

    /** The bounded queue of one listener, which it calls in order and one event at a time. */
    interface Queue {
        /** Starts calling the listener. {@code executor} must neither block nor run a task on the calling thread. */
        void open(Executor executor);

        /** Stops calling the listener. */
        void close();

        /** Queues an event. Returns false if it was dropped. */
        boolean offer(Event event);
    }

    /** @param onDrop called when the queue has no room for an event, possibly on the event loop */
    private record Subscriber(String description, Predicate<Event> filter, Queue queue, Consumer<Event> onDrop) {}

    private static final Logger LOG = LoggerFactory.getLogger(Grapevine.class);
    private static final long LOG_INTERVAL_NANOS = 10_000_000_000L;
    private static final int MAX_STARTUP_EVENTS = 16_384;

    private final String node;
    private final long maxQueueBytes;
    private final List<Subscriber> subscribers = new CopyOnWriteArrayList<>();
    // The rest is guarded by this.
    private final List<Event> startupEvents = new ArrayList<>(); // replayed to listeners that are added before open()
    private @Nullable Driver driver; // null until open()
    private long queued;
    private long dropped;
    private long nextLogNanos = Long.MIN_VALUE;

    /** @param maxQueueBytes the limit of each listener's queue */
    ListenerRegistry(String node, long maxQueueBytes) {
        this.node = node;
        this.maxQueueBytes = maxQueueBytes;
    }

    /**
     * Adds a listener that loses events if its queue is full. In their place it gets an {@link EventsLost}, whatever the filter says.
     *
     * @param description what it listens to, for the log
     * @param filter runs on the event loop, so it must not call application code
     */
    Subscription add(String description, Predicate<Event> filter, Consumer<? super Event> listener) {
        return add(description, filter, new ListenerQueue(listener, null, maxQueueBytes), event -> {});
    }

    /** Adds a listener for events of one type; {@code onLost} gets the number of dropped ones, in their place. */
    <E extends Event> Subscription add(
            Class<E> type, Predicate<? super E> filter, Consumer<? super E> listener, LongConsumer onLost) {
        return add(type.getSimpleName(), event -> type.isInstance(event) && filter.test(type.cast(event)), event -> {
            if (event instanceof EventsLost(long count)) onLost.accept(count);
            else listener.accept(type.cast(event));
        });
    }

    /** Adds a listener with a queue of its own kind; {@code onDrop} gets each dropped event, on the event loop. */
    Subscription add(String description, Predicate<Event> filter, Queue queue, Consumer<Event> onDrop) {
        return add(new Subscriber(description, filter, queue, onDrop));
    }

    /** Adds a listener that loses nothing: if it falls behind, events with the same key are merged. */
    <E extends Event> Subscription addCoalescing(
            Coalescing<E> coalescing, Predicate<? super E> filter, Consumer<? super E> listener) {
        Class<E> type = coalescing.type();
        return add(new Subscriber(
                type.getSimpleName(),
                event -> type.isInstance(event) && filter.test(type.cast(event)),
                new ListenerQueue(event -> listener.accept(type.cast(event)), coalescing, maxQueueBytes),
                event -> {}));
    }

    private synchronized Subscription add(Subscriber subscriber) {
        subscribers.add(subscriber);
        for (Event event : List.copyOf(startupEvents)) offer(subscriber, event);
        if (driver != null) subscriber.queue().open(driver.listenerExecutor());
        return () -> {
            subscribers.remove(subscriber);
            subscriber.queue().close();
        };
    }

    /** Starts calling the listeners. */
    synchronized void open(Driver driver) {
        this.driver = driver;
        startupEvents.clear();
        for (Subscriber subscriber : subscribers) subscriber.queue().open(driver.listenerExecutor());
    }

    /** Queues an event for the listeners that want it. Never blocks or calls a listener. */
    synchronized void publish(Event event) {
        if (driver == null && startupEvents.size() < MAX_STARTUP_EVENTS) startupEvents.add(event);
        for (Subscriber subscriber : subscribers) offer(subscriber, event);
    }

    private void offer(Subscriber subscriber, Event event) {
        if (!subscriber.filter().test(event)) return;
        int count =
                event instanceof TopicEvent.Delivered batch ? batch.messages().count() : 1;
        if (subscriber.queue().offer(event)) {
            queued += count;
            return;
        }
        dropped += count;
        long total = dropped;
        if (driver != null && driver.nowNanos() >= nextLogNanos) {
            nextLogNanos = driver.nowNanos() + LOG_INTERVAL_NANOS;
            driver.executor() // an appender may block
                    .execute(() -> LOG.warn(
                            "{}: a listener for {} is too slow; events dropped so far: {}",
                            node,
                            subscriber.description(),
                            total));
        }
        subscriber.onDrop().accept(event);
    }

    /** Adds the numbers of queued and dropped events to the driver's counters. */
    synchronized void addTo(Map<String, Long> metrics) {
        metrics.merge("events", queued, Long::sum);
        metrics.merge("events_lost", dropped, Long::sum);
    }
}
