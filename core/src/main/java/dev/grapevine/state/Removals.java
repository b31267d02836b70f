package dev.grapevine.state;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Removes the traces of removals in last-writer-wins maps. Such a removal is first a value of its own, with a time, so
 * that it wins against older writes that it did not see. After all members were live for ten minutes, or if there are
 * too many such values, a node turns them into ordinary removals, which are soon forgotten. Any node may do that. Each
 * waits for a different time, so that mostly one does.
 */
final class Removals {
    static final long KEPT_NANOS = 600_000_000_000L;
    private static final int MOST = 100_000;
    private static final int AT_ONCE = 1_000;

    private final StateReplica replica;
    private final Map<StateKey, Long> since = new LinkedHashMap<>(); // of each removal, oldest first
    private final long patienceNanos;
    private long completeNanos;
    private boolean isComplete = true;

    Removals(StateReplica replica) {
        this.replica = replica;
        patienceNanos = KEPT_NANOS + Math.floorMod(replica.facts.hash(), KEPT_NANOS);
        replica.store.entries().forEach(this::replaced);
    }

    void replaced(StateKey key, Entry after) {
        if (!since.isEmpty()) since.remove(key);
        if (after.isTombstone() || after.hasValue()) return;
        since.put(key, replica.nowNanos);
        if (since.size() > MOST || !replica.timers.isSet(StateReplica.Timer.RETIRE)) setTimer();
    }

    /** A member that is away may have written before the removal and brings that write when it returns. */
    void membersChanged() {
        if (!isComplete) completeNanos = replica.nowNanos;
        isComplete = replica.members.isComplete();
    }

    /** Whether all members have been live for long enough after {@code sinceNanos}, so that nobody has unknown updates. */
    boolean areAllHereSince(long sinceNanos) {
        return isComplete && Math.max(sinceNanos, completeNanos) + patienceNanos <= replica.nowNanos;
    }

    private void setTimer() {
        long oldest = Math.max(since.values().iterator().next(), completeNanos);
        long soon = replica.nowNanos + replica.settings.intervalNanos();
        replica.timers.set(
                StateReplica.Timer.RETIRE, since.size() > MOST ? soon : Math.max(soon, oldest + patienceNanos));
    }

    /** Turns the removals that are due into ordinary ones. */
    void retire() {
        List<StateKey> due = new ArrayList<>();
        int excess = since.size() - MOST;
        for (Map.Entry<StateKey, Long> each : since.entrySet()) {
            if (!areAllHereSince(each.getValue()) && due.size() >= excess || due.size() == AT_ONCE) break;
            due.add(each.getKey());
        }
        for (StateKey key : due) replica.store.remove(replica.shared, key, null);
        if (!due.isEmpty()) replica.wrote(replica.shared);
        if (!since.isEmpty()) setTimer();
    }
}
