package dev.grapevine.node.topic;

import dev.grapevine.RejectedException;
import dev.grapevine.TopicOptions;
import dev.grapevine.core.RejectionReason;
import java.lang.ref.Cleaner;
import java.lang.ref.WeakReference;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The options that a node's topics were opened with. Up to {@value #ALWAYS_KEPT} names are never forgotten, so a conflict
 * does not depend on the garbage collector. Beyond that, a name is forgotten once nothing uses its topic. Thread-safe.
 */
final class OpenTopics {
    static final int ALWAYS_KEPT = 1_024;

    /** Starts its thread only in a process that has so many topics. */
    private static final class Cleanup {
        static final Cleaner CLEANER = Cleaner.create();
    }

    /** @param id shared by all handles and subscriptions of the topic */
    private record Opened(WeakReference<TopicId> id, TopicOptions options, boolean isKept) {}

    private final Map<String, Opened> topics = new ConcurrentHashMap<>(); // added to under the lock of this

    /**
     * Returns the topic's id. The topic stays open at least as long as that is reachable.
     *
     * @throws RejectedException if it is open with other options
     */
    TopicId open(String name, TopicOptions options) {
        Opened opened = topics.get(name);
        TopicId id = opened != null && opened.options.equals(options) ? opened.id.get() : null;
        return id != null ? id : add(name, options);
    }

    private synchronized TopicId add(String name, TopicOptions options) {

        Opened opened = topics.get(name);
        if (opened != null && !opened.options.equals(options))
            throw new RejectedException(
                    RejectionReason.CONFLICT,
                    "cannot open topic " + name + " with " + options + ": it is open with " + opened.options);
        TopicId id = opened == null ? null : opened.id.get();
        if (id == null) {
            id = new TopicId(name, options);
            Opened added = new Opened(
                    new WeakReference<>(id), options, opened == null ? topics.size() < ALWAYS_KEPT : opened.isKept);
            topics.put(name, added);
            if (!added.isKept) Cleanup.CLEANER.register(id, () -> topics.remove(name, added));
        }
        return id;
    }

    boolean isOpen(String name) {
        return topics.containsKey(name);
    }

    int size() {
        return topics.size();
    }
}
