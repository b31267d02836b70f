package dev.grapevine.node.listeners;

import dev.grapevine.RejectedException;
import dev.grapevine.runtime.Driver;
import dev.grapevine.topic.TopicCommand;
import dev.grapevine.topic.TopicFilter;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Keeps the machine informed of the topics that have listeners. Thread-safe. */
final class SubscribedTopics {
    // All guarded by this.
    private final Map<Integer, Integer> listenersByBucket = new HashMap<>();
    private final BitSet buckets = new BitSet();
    private @Nullable Driver driver; // null until open(); until then the machine delivers every topic
    private boolean isSubmitted;

    synchronized void open(Driver driver) {
        this.driver = driver;
        submit();
    }

    /** Counts a listener. Returns once the machine knows, so that the listener misses nothing that is published later. */
    void add(String topic) {
        Driver pending;
        synchronized (this) {
            int bucket = TopicFilter.bucket(topic);
            buckets.set(bucket);
            if (listenersByBucket.merge(bucket, 1, Integer::sum) == 1) submit();
            pending = isSubmitted ? driver : null;
        }
        try {
            if (pending != null) pending.read(() -> true); // queued behind the command
        } catch (RejectedException overloaded) {
            remove(topic);
            throw overloaded;
        }
    }

    synchronized void remove(String topic) {
        int bucket = TopicFilter.bucket(topic);
        if (listenersByBucket.computeIfPresent(bucket, (key, count) -> count == 1 ? null : count - 1) != null) return;
        buckets.clear(bucket);
        submit();
    }

    private void submit() {
        if (driver == null || isSubmitted) return;
        isSubmitted = true;
        driver.submit(this::command, outcome -> {});
    }

    private synchronized TopicCommand command() {
        isSubmitted = false;
        return new TopicCommand.Subscribe(TopicFilter.of(buckets));
    }
}
