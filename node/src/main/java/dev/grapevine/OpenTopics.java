package dev.grapevine;

import dev.grapevine.core.RejectionReason;
import dev.grapevine.topic.PublisherId;
import dev.grapevine.wire.Wire;
import java.lang.ref.Reference;
import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The options that a node's topics were opened with. Up to {@value #ALWAYS_KEPT} names are never forgotten, so a conflict
 * does not depend on the garbage collector. Beyond that, a name is forgotten once nothing uses its topic. Thread-safe.
 */
final class OpenTopics {
    static final int ALWAYS_KEPT = 1_024;

    /** Refers to the id that all handles and subscriptions of a topic share. */
    private static final class Opened extends WeakReference<PublisherId> {
        final String name;
        final TopicOptions options;

        Opened(PublisherId id, TopicOptions options, ReferenceQueue<PublisherId> unused) {
            super(id, unused);
            this.name = id.topic();
            this.options = options;
        }
    }

    private final Map<String, Opened> topics = new ConcurrentHashMap<>(); // changed under the lock of this
    private final ReferenceQueue<PublisherId> unused = new ReferenceQueue<>();

    static void checkName(String name) {
        Wire.checkName("topic name", name, PublisherId.MAX_TOPIC_BYTES);
    }

    /** Returns the name and the options in the form that the machine takes. */
    static PublisherId idOf(String name, TopicOptions options) {
        checkName(name);
        return new PublisherId(
                name, "-", 0, options.guarantee(), (int) options.retention().toMillis());
    }

    /**
     * Returns the topic's id. The topic stays open at least as long as that is reachable.
     *
     * @throws RejectedException if it is open with other options
     */
    PublisherId open(String name, TopicOptions options) {
        Opened opened = topics.get(name);
        PublisherId id = opened != null && opened.options.equals(options) ? opened.get() : null;
        return id != null ? id : add(name, options);
    }

    private synchronized PublisherId add(String name, TopicOptions options) {
        for (Reference<?> next; (next = unused.poll()) != null; )
            if (topics.size() > ALWAYS_KEPT && next instanceof Opened gone) topics.remove(gone.name, gone);
        Opened opened = topics.get(name);
        if (opened != null && !opened.options.equals(options))
            throw new RejectedException(
                    RejectionReason.CONFLICT,
                    "cannot open topic " + name + " with " + options + ": it is open with " + opened.options);
        PublisherId id = opened == null ? null : opened.get();
        if (id == null) {
            id = idOf(name, options);
            topics.put(name, new Opened(id, options, unused));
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
