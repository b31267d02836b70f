package dev.grapevine.state;

import dev.grapevine.membership.Member;
import java.util.Iterator;
import java.util.Map;
import java.util.TreeMap;

/**
 * Keeps the facts of restarted members visible. The new process writes its stored facts again; until all of them are
 * here, the old ones stay, so that no reader sees a gap.
 */
final class EarlierLives {
    private static final int PATIENCE_PERIODS = 50; // without any of the new process's facts

    private final StateReplica replica;
    private final TreeMap<Origin, Long> ended = new TreeMap<>(); // origins of ended processes, and when they ended

    EarlierLives(StateReplica replica) {
        this.replica = replica;
    }

    /** The process that wrote these facts has ended. */
    void ended(Origin facts) {
        replica.store.keepVisible(facts);
        ended.put(facts, replica.nowNanos);
    }

    /** Removes old facts that nothing will replace any more. */
    void tick() {
        long next = Long.MAX_VALUE;
        for (Iterator<Map.Entry<Origin, Long>> each = ended.entrySet().iterator(); each.hasNext(); ) {
            Map.Entry<Origin, Long> life = each.next();
            Origin facts = life.getKey();
            long untilNanos = untilNanos(facts, life.getValue());
            if (untilNanos > replica.nowNanos) {
                next = Math.min(next, untilNanos);
                continue;
            }
            each.remove();
            int hidden = replica.store.shown.hide(facts.node());
            replica.publish(new StateEvent.NodeStateExpired(facts.node(), facts.runId(), hidden));
        }
        if (next != Long.MAX_VALUE) replica.timers.set(StateReplica.Timer.BURY, next);
    }

    private long untilNanos(Origin facts, long endedNanos) {
        Member now = replica.members.get(facts.node());
        if (now == null || now.generation() <= facts.runId() || facts.node().equals(replica.facts.node()))
            return replica.nowNanos;
        OriginLog log = replica.store.logs.get(new Origin(now.name(), now.generation(), false));
        if (log != null && log.complete > 0) return replica.nowNanos; // its stored facts only count once all are here
        long lastNanos = log == null ? endedNanos : Math.max(endedNanos, log.changedNanos);
        return lastNanos + PATIENCE_PERIODS * replica.settings.intervalNanos();
    }
}
