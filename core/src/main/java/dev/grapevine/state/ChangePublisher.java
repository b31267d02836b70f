package dev.grapevine.state;

import dev.grapevine.state.StateEvent.Changed;
import java.util.List;
import java.util.TreeMap;

/**
 * Publishes changes to the application. Changes to one node's state are published in version order. A full
 * reconciliation may deliver them out of order, so each is held back until its predecessors are here.
 */
final class ChangePublisher {
    private final ReplicaContext context;
    private final TreeMap<Origin, TreeMap<Long, Changed>> heldBack = new TreeMap<>();

    ChangePublisher(ReplicaContext context) {
        this.context = context;
    }

    void publish() {
        for (StateEvent dropped : context.store.siblingLimit.dropped) context.publish(dropped);
        context.store.siblingLimit.dropped.clear();
        List<Changed> changes = context.store.visible.changes;
        if (changes.isEmpty() && heldBack.isEmpty()) return;
        for (Changed change : changes) {
            for (Sibling sibling : change.after().siblings()) context.clock.observe(sibling.timestamp());
            if (isInvisible(change)) continue;
            if (change.key().isShared() || change.after().isAbsent() || context.store.visible.isInherited(change.key()))
                publish(change);
            else {
                VersionVector vector = change.after().context(); // has only its owner's origin
                heldBack.computeIfAbsent(vector.origin(0), key -> new TreeMap<>())
                        .put(vector.version(0), change);
            }
        }
        changes.clear();
        if (heldBack.isEmpty()) return;
        heldBack.forEach((origin, waiting) -> {
            long complete = context.store.logs.of(origin).complete;
            while (!waiting.isEmpty() && waiting.firstKey() <= complete)
                publish(waiting.pollFirstEntry().getValue());
        });
        heldBack.values().removeIf(TreeMap::isEmpty);
    }

    /**
     * Publishes the held-back changes of a node whose state is about to be dropped, since no earlier change can arrive
     * any more.
     */
    void flush(Origin origin) {
        publish();
        TreeMap<Long, Changed> waiting = heldBack.remove(origin);
        if (waiting != null) waiting.values().forEach(this::publish);
    }

    private void publish(Changed change) {
        if (!change.key().isShared() && isSame(change.before(), change.after()))
            return; // rewritten unchanged after a restart
        context.publish(change);
    }

    /** Returns whether the change concerns only values that had already expired, or collects a delete. */
    private static boolean isInvisible(Changed change) {
        Entry before = change.before();
        Entry after = change.after();
        if (before.hasValue() && before.hasSiblingsOf(after) && !before.hasValuesOf(after))
            return false; // an audit's repair
        return (before.hasDeadline() || after.hasDeadline() || after.isAbsent()) && before.hasLiveSiblingsOf(after);
    }

    private static boolean isSame(Entry before, Entry after) {
        return before.hasValue()
                && after.hasValue()
                && !before.latest().origin().equals(after.latest().origin())
                && before.latest().value().equals(after.latest().value());
    }
}
