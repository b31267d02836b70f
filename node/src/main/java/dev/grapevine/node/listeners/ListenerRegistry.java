package dev.grapevine.node.listeners;

import static dev.grapevine.node.logging.OperatorLog.LOG;

import dev.grapevine.NodeHealth;
import dev.grapevine.NodeHealth.Kind;
import dev.grapevine.NodeHealth.Reason;
import dev.grapevine.Subscription;
import dev.grapevine.core.Event;
import dev.grapevine.core.Limits;
import dev.grapevine.node.health.HealthMonitor;
import dev.grapevine.node.health.RecentFaults;
import dev.grapevine.runtime.Driver;
import dev.grapevine.runtime.RuntimeEvent.EventsLost;
import dev.grapevine.topic.TopicEvent;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The subscriptions of a node. Each has its own {@link Queue}, so none delays another. Thread-safe. */
public final class ListenerRegistry implements NodeHealth.Check {
    /** An event that this library makes for its typed listeners. {@link dev.grapevine.Grapevine#onEvent} does not see it. */
    public interface InternalEvent extends Event {}

    /** The bounded queue of one listener, which it calls in order and one event at a time. */
    interface Queue {
        /** Starts calling the listener, unless it has started. {@code executor} must neither block nor run a task on the calling thread. */
        public void open(Executor executor);

        /** Stops calling the listener. */
        void close();

        /** Queues an event. Returns false if it was dropped. */
        boolean offer(Event event);

        public long queuedBytes();

        /** Counts a second, and returns for how many the listener has kept events waiting without taking one. */
        int countIdleSecond();
    }

    /** @param onDrop called when the queue has no room for an event, possibly on the event loop */
    private record Subscriber(String description, Predicate<Event> filter, Queue queue, Consumer<Event> onDrop) {}

    private static final ThreadLocal<Executor> INTERNAL_EXECUTOR = new ThreadLocal<>(); // set during internally()
    private static final long LOG_INTERVAL_NANOS = 10_000_000_000L;
    private static final int MAX_STARTUP_EVENTS = 16_384;

    private final String node;
    private final long maxQueueBytes;
    private final Limits limits;
    private final List<Subscriber> subscribers = new CopyOnWriteArrayList<>();
    private final SubscribedTopics subscribedTopics = new SubscribedTopics();
    private final AtomicLong lastSubscriberId = new AtomicLong();
    private final RecentFaults drops = new RecentFaults();
    private volatile List<Reason> stalls = List.of();
    // The rest is guarded by this.
    private final List<Event> startupEvents = new ArrayList<>(); // replayed to listeners that are added before open()
    private @Nullable Driver driver; // null until open()
    private final Map<String, List<Subscriber>> byTopic = new LinkedHashMap<>(); // those that are not in subscribers
    private long queued;
    private long dropped;
    private long nextLogNanos = Long.MIN_VALUE;

    /** @param maxQueueBytes the limit of each listener's queue */
    public ListenerRegistry(String node, long maxQueueBytes, Limits limits) {
        this.node = node;
        this.maxQueueBytes = maxQueueBytes;
        this.limits = limits;
    }

    /**
     * Adds a listener that loses events if its queue is full. In their place it gets an {@link EventsLost}, whatever the filter says.
     *
     * @param description what it listens to, for the log
     * @param filter runs on the event loop, so it must not call application code
     */
    public Subscription add(String description, Predicate<Event> filter, Consumer<? super Event> listener) {
        return add(new Subscriber(
                description, filter, new ListenerQueue(listener, null, maxQueueBytes, limits), event -> {}));
    }

    /** Adds a listener for events of one type; {@code onLost} gets the number of dropped ones, in their place. */
    public <E extends Event> Subscription add(
            Class<E> type, Predicate<? super E> filter, Consumer<? super E> listener, LongConsumer onLost) {
        return add(type.getSimpleName(), event -> type.isInstance(event) && filter.test(type.cast(event)), event -> {
            if (event instanceof EventsLost(long count)) onLost.accept(count);
            else listener.accept(type.cast(event));
        });
    }

    /** Adds a listener for the messages of a topic. Those that do not fit its queue are published as a loss. */
    public Subscription addSubscriber(String topic, SubscriberQueue.Receiver receiver, Driver driver) {
        Queue queue = new SubscriberQueue(lastSubscriberId.incrementAndGet(), topic, receiver, driver, maxQueueBytes);
        return add(
                topic,
                new Subscriber("topic " + topic, event -> event instanceof TopicEvent.Delivered, queue, event -> {
                    if (event instanceof TopicEvent.Delivered run)
                        publish(new SkippedMessages(run.publisher(), topic, run.firstSequence(), run.lastSequence()));
                }));
    }

    /** Adds a listener for the losses that may concern a topic. */
    public Subscription addLossListener(String topic, Coalescing<Event> coalescing, Consumer<Event> listener) {
        Predicate<Event> isLoss = event -> !(event instanceof TopicEvent.Delivered) && concerns(event, topic);
        return add(
                topic,
                new Subscriber(
                        "losses", isLoss, new ListenerQueue(listener, coalescing, maxQueueBytes, limits), event -> {}));
    }

    private Subscription add(String topic, Subscriber subscriber) {
        subscribedTopics.add(topic);
        synchronized (this) {
            byTopic.computeIfAbsent(topic, absent -> new ArrayList<>(1)).add(subscriber);
            for (Event event : List.copyOf(startupEvents)) if (concerns(event, topic)) offer(subscriber, event);
            // The events that came after those were not kept, and may have been messages of this topic.
            if (startupEvents.size() == MAX_STARTUP_EVENTS)
                offer(byTopic.getOrDefault(topic, List.of()), new TopicEvent.Missed(0));
            open(subscriber.queue());
        }

        return () -> {
            if (remove(topic, subscriber)) subscribedTopics.remove(topic);
            subscriber.queue().close();
        };
    }

    /** Returns the topics that have listeners. */
    public synchronized List<String> topics() {
        return new ArrayList<>(byTopic.keySet());
    }

    public synchronized List<SubscriberQueue> subscribersOf(String topic) {
        return byTopic.getOrDefault(topic, List.of()).stream()
                .map(Subscriber::queue)
                .filter(SubscriberQueue.class::isInstance)
                .map(SubscriberQueue.class::cast)
                .toList();
    }

    private synchronized boolean remove(String topic, Subscriber subscriber) {
        List<Subscriber> all = byTopic.get(topic);
        if (all == null || !all.remove(subscriber)) return false;
        if (all.isEmpty()) byTopic.remove(topic);
        return true;
    }

    private static boolean concerns(Event event, String topic) {
        if (event instanceof TopicEvent.LostOnUnknownTopics lost) return lost.mayConcern(topic);
        return topic.equals(topicOf(event)) || event instanceof TopicEvent.Missed;
    }

    private static @Nullable String topicOf(Event event) {
        if (event instanceof TopicEvent.Delivered run) return run.topic();
        if (event instanceof TopicEvent.Lost lost) return lost.topic();
        return event instanceof SkippedMessages skipped ? skipped.topic() : null;
    }

    private static boolean mayConcernAnyTopic(Event event) {
        return event instanceof TopicEvent.Missed || event instanceof TopicEvent.LostOnUnknownTopics;
    }

    /** Adds a listener that loses nothing: if it falls behind, events with the same key are merged. */
    public <E extends Event> Subscription addCoalescing(
            Coalescing<E> coalescing, Predicate<? super E> filter, Consumer<? super E> listener) {
        Class<E> type = coalescing.type();
        return add(new Subscriber(
                type.getSimpleName(),
                event -> type.isInstance(event) && filter.test(type.cast(event)),
                new ListenerQueue(event -> listener.accept(type.cast(event)), coalescing, maxQueueBytes, limits),
                event -> {}));
    }

    private synchronized Subscription add(Subscriber subscriber) {
        subscribers.add(subscriber);
        for (Event event : List.copyOf(startupEvents)) offer(subscriber, event);
        if (startupEvents.size() == MAX_STARTUP_EVENTS)
            drops.add(new Reason(
                    Kind.LISTENER_STALLED,
                    List.of(subscriber.description()),
                    "a listener for " + subscriber.description() + " may have missed events, since "
                            + MAX_STARTUP_EVENTS + " came before it: add it before the setup callback waits"));
        open(subscriber.queue());
        return () -> {
            subscribers.remove(subscriber);
            subscriber.queue().close();
        };
    }

    private synchronized void open(Queue queue) {
        Executor internal = INTERNAL_EXECUTOR.get();
        if (internal != null) queue.open(internal);
        else if (driver != null) queue.open(driver.listenerExecutor());
    }

    /**
     * Adds listeners of this library. Those that {@code registration} adds on this thread run on this executor from now on, so
     * that neither the application's executor nor its setup callback can hold them up.
     */
    public <T> T internally(Executor executor, Supplier<T> registration) {
        Executor outer = INTERNAL_EXECUTOR.get(); // a registration may create a feature that has listeners of its own
        INTERNAL_EXECUTOR.set(executor);
        try {
            return registration.get();
        } finally {
            INTERNAL_EXECUTOR.set(outer);
        }
    }

    /** Starts calling the listeners. */
    public synchronized void open(Driver driver) {
        this.driver = driver;
        startupEvents.clear();
        subscribedTopics.open(driver);
        for (Subscriber subscriber : allSubscribers()) subscriber.queue().open(driver.listenerExecutor());
    }

    /** Returns false while a new listener still gets the events since the start. */
    public synchronized boolean isOpen() {
        return driver != null;
    }

    /** Queues an event for the listeners that want it. Never blocks or calls a listener. */
    public synchronized void publish(Event event) {
        if (driver == null && startupEvents.size() < MAX_STARTUP_EVENTS) startupEvents.add(event);
        for (Subscriber subscriber : subscribers) offer(subscriber, event);
        String topic = topicOf(event);
        if (topic != null) offer(byTopic.getOrDefault(topic, List.of()), event);
        else if (mayConcernAnyTopic(event)) for (List<Subscriber> all : byTopic.values()) offer(all, event);
    }

    private void offer(List<Subscriber> all, Event event) {
        for (Subscriber subscriber : all) offer(subscriber, event);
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
        drops.add(reason(subscriber, Kind.MESSAGES_LOST, "is too slow, and has lost events"));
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

    @Override
    public void onSecond() {
        drops.onSecond();
        List<Reason> found = new ArrayList<>();
        for (Subscriber subscriber : allSubscribers())
            if (subscriber.queue().countIdleSecond() >= HealthMonitor.STALL_SECONDS)
                found.add(
                        reason(subscriber, Kind.TOPIC_STALLED, "does not return, or its executor has no free thread"));
        found.addAll(drops.reasons());
        stalls = found;
    }

    private static Reason reason(Subscriber subscriber, Kind kindForTopics, String problem) {
        String message = "a listener for " + subscriber.description() + " " + problem + ": take a thread dump";
        return subscriber.queue() instanceof SubscriberQueue queue
                ? new Reason(kindForTopics, List.of(queue.topic), message)
                : new Reason(Kind.LISTENER_STALLED, List.of(subscriber.description()), message);
    }

    @Override
    public List<Reason> reasons() {
        return stalls;
    }

    /** Adds the numbers of queued and dropped events to the driver's counters. */
    public synchronized void addTo(Map<String, Long> metrics) {
        metrics.merge("events", queued, Long::sum);
        metrics.merge("events_lost", dropped, Long::sum);
    }

    public long queuedBytes() {
        return allSubscribers().stream()
                .mapToLong(subscriber -> subscriber.queue().queuedBytes())
                .sum();
    }

    private synchronized List<Subscriber> allSubscribers() {
        List<Subscriber> all = new ArrayList<>(subscribers);
        byTopic.values().forEach(all::addAll);
        return all;
    }
}
