package dev.grapevine.state;

import dev.grapevine.core.Address;
import dev.grapevine.core.CoverageProbe;
import dev.grapevine.membership.Member;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the cluster from forgetting anything while a live member is catching up, as a replication slot does in PostgreSQL.
 * Otherwise a sync that outlasts the separation would start over for ever.
 *
 * <p>A member <em>lags</em> while it has not passed a checkpoint that a peer had passed some seconds ago. It announces that
 * in its node state. Safety does not depend on it: without the announcement, the {@link HistoryGuard} refuses the member.
 */
final class Laggards {
    // No checkpoint is forgotten within the minimum separation, so the other half is left for the announcement to
    // spread.
    private static final long LAG_NANOS = StateSettings.MIN_SEPARATION_NANOS / 2;

    /** A checkpoint that a peer has passed, as its {@link Stamp} names it. */
    private record Goal(int checkpoint, Address peer, long sinceNanos) {}

    private final ReplicaContext context;
    private final Checkpoints checkpoints;
    private final SizeLimit limit;
    private final String self;
    private final Set<String> announced = new TreeSet<>();
    private @Nullable Goal goal;
    private long passedCount; // when this class last looked
    private long graceUntilNanos = Long.MIN_VALUE; // a member that has reached one goal may lag behind the next

    Laggards(ReplicaContext context, SizeLimit limit) {
        this.context = context;
        this.limit = limit;
        checkpoints = context.store.checkpoints;
        self = context.nodeStateOrigin.node();
    }

    /** Returns whether a live member lags, or did so a moment ago. */
    boolean exist() {
        return context.nowNanos < graceUntilNanos || announced.stream().anyMatch(this::isLive);
    }

    /** Such a member must write no checkpoint. That would become the peer's newest, and hide the one that it has not passed. */
    boolean isBehindPeer() {
        return goal != null;
    }

    private boolean isLive(String name) {
        return context.members.get(name) instanceof Member member && member.isLive();
    }

    void onReplaced(StateKey key, Entry after) {
        if (key.isShared() || !key.name().equals(Namespaces.LAGGING)) return;
        if (after.hasValue()) announced.add(key.owner());
        else if (announced.remove(key.owner()) && isLive(key.owner()))
            graceUntilNanos = context.nowNanos + StateSettings.MIN_SEPARATION_NANOS;
    }

    /** Notes the stamp of a message that was admitted. */
    void onStamp(Address from, Stamp stamp) {
        if (stamp.equals(Stamp.NONE) || goal != null && !goal.peer.equals(from)) return;
        if (checkpoints.hasPassedLowerHalf(stamp.newest())) goal = null;
        else if (goal == null) goal = new Goal(stamp.newest(), from, context.nowNanos);
    }

    /** Called after every input. A member that cannot hold the state would never catch up, so it announces nothing. */
    void announce() {
        if (goal != null && passedCount != checkpoints.passedCount() && checkpoints.hasPassedLowerHalf(goal.checkpoint))
            goal = null;
        passedCount = checkpoints.passedCount();
        boolean isLate = goal != null && context.nowNanos - goal.sinceNanos >= LAG_NANOS;
        if (goal != null && isLate && !context.members.livePeers().contains(goal.peer)) goal = null;
        boolean lags = goal != null && isLate && !limit.hasOverflowed();
        if (lags == announced.contains(self)) return;
        StateKey key = StateKey.nodeState(self, Namespaces.LAGGING);
        if (lags) {
            CoverageProbe.LAG_ANNOUNCED.hit();
            context.store.put(context.nodeStateOrigin, key, null, Value.of(new byte[0]), 0);
        } else context.store.remove(context.nodeStateOrigin, key, null);
        context.onLocalWrite(context.nodeStateOrigin);
    }
}
