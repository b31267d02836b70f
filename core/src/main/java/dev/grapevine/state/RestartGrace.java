package dev.grapevine.state;

import dev.grapevine.core.CoverageProbe;
import dev.grapevine.membership.Member;
import java.util.Iterator;
import java.util.Map;
import java.util.TreeMap;

/**
 * Keeps a restarted member's node state visible for a grace period. The new process rewrites its persisted state; until
 * all of it has arrived, the old values stay, so that readers see no gap.
 */
final class RestartGrace {
    // Without any node state from the new process. A choice between a gap and stale values.
    private static final int GRACE_INTERVALS = 50;

    private final ReplicaContext context;
    private final TreeMap<Origin, Long> ended = new TreeMap<>(); // origins of ended processes, and when they ended

    RestartGrace(ReplicaContext context) {
        this.context = context;
    }

    /** Starts the grace period for the node state of a process that has ended. */
    void start(Origin origin) {
        context.store.detach(origin);
        ended.put(origin, context.nowNanos);
    }

    /** Removes old node state whose grace period is over. */
    void tick() {
        if (ended.isEmpty()) return;
        long next = Long.MAX_VALUE;
        for (Iterator<Map.Entry<Origin, Long>> iterator = ended.entrySet().iterator(); iterator.hasNext(); ) {
            Map.Entry<Origin, Long> entry = iterator.next();
            Origin origin = entry.getKey();
            long untilNanos = untilNanos(origin, entry.getValue());
            if (untilNanos > context.nowNanos) {
                next = Math.min(next, untilNanos);
                continue;
            }
            iterator.remove();
            int hidden = context.store.visible.expire(origin.node());
            if (hidden > 0) CoverageProbe.NODE_STATE_EXPIRED.hit();
            context.publish(new StateEvent.NodeStateExpired(origin.node(), origin.runId(), hidden));
        }
        if (next != Long.MAX_VALUE) context.timers.set(ReplicaContext.Timer.EXPIRE, next);
    }

    private long untilNanos(Origin origin, long endedNanos) {
        Member member = context.members.get(origin.node());
        if (member == null
                || member.generation() <= origin.runId()
                || origin.node().equals(context.nodeStateOrigin.node())) return context.nowNanos;
        OriginLog log = context.store.logs.get(new Origin(member.name(), member.generation(), false));
        if (log != null && log.complete > 0)
            return context.nowNanos; // restored state counts as complete only once all of it is here
        long lastNanos = log == null ? endedNanos : Math.max(endedNanos, log.changedNanos);
        return lastNanos + GRACE_INTERVALS * context.settings.intervalNanos();
    }
}
