package dev.grapevine.state;

import dev.grapevine.state.StateEvent.Changed;
import java.util.List;
import java.util.TreeMap;

/**
 * Publishes changed values to the application. The changes of one owner's facts are published in the order of their
 * versions. They may arrive in another order from a comparison of all entries, so each waits until everything before it
 * is here.
 */
final class Changes {
    private final StateReplica replica;
    private final TreeMap<Origin, TreeMap<Long, Changed>> heldBack = new TreeMap<>();

    Changes(StateReplica replica) {
        this.replica = replica;
    }

    void publish() {
        List<Changed> changes = replica.store.shown.changes;
        if (changes.isEmpty() && heldBack.isEmpty()) return;
        for (Changed each : changes) {
            for (Sibling sibling : each.after().siblings()) replica.clock.saw(sibling.timestamp());
            if (each.key().isShared() || each.after().equals(Entry.ABSENT)) publish(each);
            else {
                VersionVector past = each.after().context(); // names its owner's origin only
                heldBack.computeIfAbsent(past.origin(0), none -> new TreeMap<>())
                        .put(past.version(0), each);
            }
        }
        changes.clear();
        heldBack.forEach((facts, waiting) -> {
            long complete = replica.store.logs.of(facts).complete;
            while (!waiting.isEmpty() && waiting.firstKey() <= complete)
                publish(waiting.pollFirstEntry().getValue());
        });
        heldBack.values().removeIf(TreeMap::isEmpty);
    }

    /** An owner's facts are about to be dropped, so no earlier change will arrive. Publishes the waiting ones. */
    void publishAll(Origin facts) {
        publish();
        TreeMap<Long, Changed> waiting = heldBack.remove(facts);
        if (waiting != null) waiting.values().forEach(this::publish);
    }

    private void publish(Changed change) {
        if (!change.key().isShared() && isSame(change.before(), change.after())) return; // only restarted
        replica.publish(change);
    }

    private static boolean isSame(Entry before, Entry after) {
        return before.hasValue()
                && after.hasValue()
                && !before.latest().origin().equals(after.latest().origin())
                && before.latest().value().equals(after.latest().value());
    }
}
