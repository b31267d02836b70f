package dev.grapevine.state;

import dev.grapevine.membership.Member;
import java.util.Iterator;
import java.util.Map;
import java.util.TreeMap;

/**
 * Keeps a restarted member's node state visible for a grace period. The new process rewrites its persisted state; until
 * all of it has arrived, the old values stay, so that readers see no gap.
 */
final class RestartGrace {
    private static final int GRACE_INTERVALS = 50; // gossip intervals without any node state from the new process

    private final StateReplica replica;
    private final TreeMap<Origin, Long> ended = new TreeMap<>(); // origins of ended processes, and when they ended

    RestartGrace(StateReplica replica) {
        this.replica = replica;
    }

    /** Starts the grace period for the node state of a process that has ended. */
    void start(Origin origin) {
        replica.store.detach(origin);
        ended.put(origin, replica.nowNanos);
    }

    /** Removes old node state whose grace period is over. */
    void tick() {
        long next = Long.MAX_VALUE;
        for (Iterator<Map.Entry<Origin, Long>> iterator = ended.entrySet().iterator(); iterator.hasNext(); ) {
            Map.Entry<Origin, Long> entry = iterator.next();
            Origin origin = entry.getKey();
            long untilNanos = untilNanos(origin, entry.getValue());
            if (untilNanos > replica.nowNanos) {
                next = Math.min(next, untilNanos);
                continue;
            }
            iterator.remove();
            int hidden = replica.store.visible.expire(origin.node());
            replica.publish(new StateEvent.NodeStateExpired(origin.node(), origin.runId(), hidden));
        }
        if (next != Long.MAX_VALUE) replica.timers.set(StateReplica.Timer.EXPIRE, next);
    }

    private long untilNanos(Origin origin, long endedNanos) {
        Member member = replica.members.get(origin.node());
        if (member == null
                || member.generation() <= origin.runId()
                || origin.node().equals(replica.nodeStateOrigin.node())) return replica.nowNanos;
        OriginLog log = replica.store.logs.get(new Origin(member.name(), member.generation(), false));
        if (log != null && log.complete > 0)
            return replica.nowNanos; // restored state counts as complete only once all of it is here
        long lastNanos = log == null ? endedNanos : Math.max(endedNanos, log.changedNanos);
        return lastNanos + GRACE_INTERVALS * replica.settings.intervalNanos();
    }
}
