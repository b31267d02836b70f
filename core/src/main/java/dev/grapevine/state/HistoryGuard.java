package dev.grapevine.state;

import dev.grapevine.core.Address;
import dev.grapevine.core.CoverageProbe;
import dev.grapevine.core.Limit;
import dev.grapevine.internal.Backoff;
import dev.grapevine.state.StateMessage.Handshake;
import dev.grapevine.state.StateMessage.OriginVersion;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps replicas from merging unless each has passed all that the other has forgotten. Clocks only decide when a {@link
 * Checkpoint} is forgotten, so a wrong one can cause a refusal, but revives nothing.
 *
 * <p>Every message has a {@link Stamp}. If that is not enough, the message is dropped, and a {@link Handshake} decides.
 * Of two sides that cannot merge, one <em>sets its state aside</em> and fetches the other's, as a newcomer does.
 */
final class HistoryGuard {
    private final ReplicaContext context;
    private final Checkpoints checkpoints;
    private final Outbox outbox;
    private final FullReconciliation reconciliation;
    private final ReplicationWaits waits;
    private final SizeLimit limit;
    private final Consumer<Address> exchange;
    private final Runnable newGeneration;
    private final List<Origin> earlierOrigins = new ArrayList<>(0); // of this process, before it had joined a history
    private long resumedMillis;
    private long behindMillis; // when it last lacked state after a start, or for an overflow; 0 once it has caught up
    private @Nullable Address source; // the last peer that had what it lacks
    private @Nullable Stamp target; // of the last message that showed what it lacks
    private long behindUntilNanos = Long.MIN_VALUE; // after a long pause, or after it gave way
    private long firstEntryNanos = Long.MAX_VALUE; // if it got that without a cluster
    private boolean hasHeardPeer;
    private boolean isFromDisk;
    private @Nullable HistoryPoll poll;
    private @Nullable Lineage awaitsGeneration; // the side to give way to then
    private long nextConflictNanos = Long.MIN_VALUE; // or a newcomer would go back and forth between two sides
    private long requests; // for the origins of awaited checkpoints

    /** @param exchange begins anti-entropy with a peer */
    HistoryGuard(
            ReplicaContext context,
            Outbox outbox,
            FullReconciliation reconciliation,
            ReplicationWaits waits,
            SizeLimit limit,
            Consumer<Address> exchange,
            Runnable newGeneration) {
        this.context = context;
        this.outbox = outbox;
        this.reconciliation = reconciliation;
        this.waits = waits;
        this.limit = limit;
        this.exchange = exchange;
        this.newGeneration = newGeneration;
        checkpoints = context.store.checkpoints;
    }

    /**
     * Returns when this side was started from its disks, if it has since neither caught up with a member that kept
     * running nor made a checkpoint; otherwise 0.
     */
    long resumedMillis() {
        return resumedMillis;
    }

    void onRestored() {
        checkpoints.update();
        isFromDisk = !checkpoints.horizon().equals(Horizon.NONE);
        if (checkpoints.horizon().cluster() != 0) resumedMillis = Math.max(1, context.clock.wallMillis());
        else if (isFromDisk) firstEntryNanos = Long.MIN_VALUE;
        updateStamp();
    }

    /**
     * A process that was paused or suspended for {@code maxSeparation} must not outvote one that has kept running. It gets as long
     * to meet that as old disks do. A step of the wall clock looks the same, so this decides only who gives way, and not whether.
     */
    void onResume(long pauseNanos) {
        if (pauseNanos >= context.settings.maxSeparationNanos())
            behindUntilNanos = context.nowNanos + Checkpointer.intervalNanos(context.settings);
    }

    /** Returns whether to handle a message with this stamp. */
    boolean admits(Address from, Stamp stamp) {
        if (awaitsGeneration != null) return false;
        if (stamp.cluster() != 0 && checkpoints.horizon().cluster() == 0)
            setHorizon(new Horizon(stamp.cluster(), 0, 0));
        if (!canMerge(stamp)) {
            if (outbox.hasSpareGossipBytes()) outbox.send(from, new Handshake(lineage(), false));
            return false;
        }
        hasHeardPeer = true;
        if (!stamp.isResumed()) target = stamp;
        checkCaughtUp();
        if (mayLackHistory() && !stamp.isResumed()) {
            source = from;
            noteBehind();
        } else if (from.equals(source)) source = null;
        return true;
    }

    /** The next message may be long in coming, and until then this replica would give way to any rival. */
    private void checkCaughtUp() {
        if (!mayLackHistory()) target = null;
        if (target == null || !checkpoints.hasCaughtUpWith(target.newest())) return;
        target = null;
        resumedMillis = 0;
        behindMillis = 0;
    }

    /** Returns whether this replica lacks state that it is getting from a peer just now, or has no memory for. */
    boolean isCatchingUp() {
        return behindMillis != 0
                && Math.abs(context.clock.wallMillis() - behindMillis) < StateSettings.MIN_SEPARATION_NANOS / 1_000_000;
    }

    private boolean hasSource() {
        return source != null && context.members.livePeers().contains(source);
    }

    private void noteBehind() {
        behindMillis = Math.max(1, context.clock.wallMillis());
    }

    private boolean mayLackHistory() {
        return resumedMillis != 0 || behindMillis != 0;
    }

    private boolean canMerge(Stamp stamp) {
        Horizon own = checkpoints.horizon();
        if (stamp.equals(Stamp.NONE)) return !own.hasForgotten();
        if (own.cluster() != 0 && stamp.horizon() == (int) own.id()) return true;
        for (Checkpoint checkpoint : checkpoints.cuts())
            if (stamp.horizon() == (int) checkpoint.id()) {
                setHorizon(checkpoint.asHorizon());
                return true;
            }
        // The sender has yet to hear of this horizon.
        return own.hasForgotten()
                && Stream.concat(Stream.of(own.id()), checkpoints.passed().keySet().stream())
                        .anyMatch(id -> stamp.newest() == id.intValue() && checkpoints.followsHorizon(id));
    }

    private Lineage lineage() {
        return lineage(context.settings.maxSeparationNanos());
    }

    /** @param separationNanos for how long the other side remembers */
    private Lineage lineage(long separationNanos) {
        Set<Long> passed = new TreeSet<>(checkpoints.inherited());
        passed.removeAll(checkpoints.passed().keySet());
        for (Checkpoint cut : checkpoints.cuts()) passed.add(cut.id());
        boolean hasLostPoll = poll != null && poll.isConceded && context.nowNanos < poll.untilNanos;
        boolean isBehind =
                behindMillis != 0 || context.nowNanos < behindUntilNanos || hasWaitedLongerThan(separationNanos);
        return new Lineage(checkpoints.horizon(), List.copyOf(passed), resumedMillis, isBehind, hasLostPoll, hasData());
    }

    /** A node that waits for its seeds makes no checkpoints, so their absence does not show that its state is new. */
    private boolean hasWaitedLongerThan(long nanos) {
        return context.nowNanos - nanos >= firstEntryNanos
                && checkpoints.newest() == checkpoints.horizon().cluster();
    }

    /** Returns for how long a peer remembers at least. That is less than {@code maxSeparation} if its memory is short. */
    private long separationNanos(Lineage peer) {
        long millis = Math.clamp(peer.rememberedMillis(), 0, context.settings.maxSeparationNanos() / 1_000_000);
        return Math.max(StateSettings.MIN_SEPARATION_NANOS, millis * 1_000_000);
    }

    private boolean hasData() {
        return context.store.visible.usage.collectionCount() > 0;
    }

    void onHandshake(Address from, Handshake handshake) {
        if (awaitsGeneration != null) return;
        Lineage peer = handshake.lineage();
        Lineage own = lineage(separationNanos(peer));
        if (!peer.isBehind() && peer.resumedMillis() == 0 && peer.horizon().cluster() != 0) source = from;
        if (poll != null) poll.onReply(from, peer, own);
        if (own.canFollow(peer) || own.canJoin(peer) && !peer.canFollow(own)) {
            boolean isNew = own.horizon().id() != peer.horizon().id();
            if (!own.canFollow(peer)) join(peer);
            else if (isNew) setHorizon(peer.horizon());
            if (isNew) exchange.accept(from);
        } else if (!peer.canFollow(own)
                && !peer.canJoin(own)
                && context.members.livePeers().contains(from)) onConflict(from, own, peer);
        if (poll != null && !poll.isConceded && poll.isLost(own)) concede(poll);
        if (!handshake.isReply()) outbox.send(from, new Handshake(lineage(), true));
    }

    private void onConflict(Address from, Lineage own, Lineage peer) {
        if (context.nowNanos < nextConflictNanos || peer.horizon().cluster() == 0 || peer.wasStoppedDuring(own)) return;
        if (own.horizon().cluster() == 0 || own.wasStoppedDuring(peer)) giveWay(peer);
        else if (own.rank() != peer.rank()) {
            if (own.rank() < peer.rank() && !context.timers.isSet(ReplicaContext.Timer.ASK_RIVAL)) giveWay(peer);
        } else if (poll == null || context.nowNanos >= poll.untilNanos) {
            poll = new HistoryPoll(from, peer, context);
            for (Address member : poll.awaited()) outbox.send(member, new Handshake(lineage(), false));
        }
    }

    /**
     * Members that list different peers can each lose a poll against the other, and would then all set their state aside. So
     * a loser first lowers its rank, and gives way only to a peer that has not done so too, as in Dekker's algorithm. It waits an
     * interval before it asks, since earlier handshakes may be on their way.
     */
    private void concede(HistoryPoll lost) {
        lost.isConceded = true;
        lost.untilNanos = context.nowNanos + context.settings.collectNanos();
        context.schedule(ReplicaContext.Timer.ASK_RIVAL, context.nowNanos + context.settings.intervalNanos());
    }

    void askRival() {
        if (poll != null) outbox.send(poll.rivalAddress, new Handshake(lineage(), false));
    }

    private void join(Lineage peer) {
        resumedMillis = peer.resumedMillis();
        target = null;
        noteBehind();
        checkpoints.inherit(peer.passed());
        setHorizon(peer.horizon());
        poll = null;
    }

    private void setHorizon(Horizon next) {
        checkpoints.setHorizon(next);
        updateStamp();
    }

    /**
     * Until the sides have had time to meet, this replica then neither votes nor wins against one that has kept its state. Otherwise
     * all members could change sides, and a history could win that has lost on each of its own members.
     */
    private void giveWay(Lineage peer) {
        poll = null;
        nextConflictNanos = context.nowNanos + context.settings.collectNanos();
        behindUntilNanos = Math.max(behindUntilNanos, context.nowNanos + StateSettings.MIN_SEPARATION_NANOS);
        OriginLog ownLog = context.store.logs.get(context.sharedOrigin);
        if (ownLog == null || isKept(ownLog, peer)) setAside(peer);
        else {
            CoverageProbe.OWN_WRITES_SET_ASIDE.hit();
            awaitsGeneration = peer; // or this process would use its versions again
            newGeneration.run();
        }
    }

    /** Must precede the renumbering of this node's writes. */
    void beforeNewGeneration() {
        if (awaitsGeneration == null) {
            if (isNewcomer()) earlierOrigins.add(context.sharedOrigin);
            return;
        }
        setAside(awaitsGeneration);
        waits.onSetAside(context.sharedOrigin);
        awaitsGeneration = null;
    }

    /**
     * A process that started after both horizons is known to one side only, and neither has forgotten anything about it. This
     * side has made no checkpoint since it started, so a process that one lists is older, whatever its clock said.
     */
    private boolean isKept(OriginLog log, Lineage peer) {
        if (!log.origin.shared() || isTooNewToBeOutOfDate()) return true;
        long forgotten = Math.max(peer.horizon().id(), checkpoints.horizon().checkpoint());
        return isNewcomer()
                && context.nowNanos < separationNanos(peer)
                && (log.origin.equals(context.sharedOrigin)
                        || earlierOrigins.contains(log.origin)
                        || log.checkpointed == 0 && log.startedMillis > Horizon.millisOf(forgotten));
    }

    /** It has only what other newcomers sent it so recently that no cluster has forgotten anything since, by any clock. */
    private boolean isTooNewToBeOutOfDate() {
        return checkpoints.horizon().cluster() == 0
                && !isFromDisk
                && context.nowNanos < StateSettings.MIN_SEPARATION_NANOS;
    }

    private boolean isNewcomer() {
        return resumedMillis != 0 || checkpoints.horizon().cluster() == 0;
    }

    private void setAside(Lineage peer) {
        String reason = checkpoints.horizon().cluster() == peer.horizon().cluster()
                ? "this node was apart from the cluster for longer than maxSeparation"
                : "it belongs to another installation, or to one that began apart more than maxSeparation ago";
        reconciliation.abort();
        Map<StateKey, Entry> dropped = context.store.forget(log -> !isKept(log, peer));
        boolean losesDeletes = awaitsGeneration != null;
        if (!losesDeletes && dropped.entrySet().stream().anyMatch(old -> hasReplaced(old.getKey(), old.getValue()))) {
            losesDeletes = true;
            earlierOrigins.forEach(waits::onReplacedSetAside);
            waits.onReplacedSetAside(context.sharedOrigin);
        }
        // These are about the history that ends here, whoever has written them.
        for (KeyedEntry left : context.store.historyEntries()) {
            dropped.putIfAbsent(left.key(), left.entry());
            context.store.remove(context.sharedOrigin, left.key(), null);
            context.onLocalWrite(context.sharedOrigin);
        }
        dropped.entrySet()
                .removeIf(old -> Checkpoint.isKey(old.getKey())
                        || !old.getValue().hasValue()
                        || old.getValue().hasSiblingsOf(context.store.entryOf(old.getKey())));
        join(peer);
        if (dropped.isEmpty() && !losesDeletes) return;
        CoverageProbe.STATE_SET_ASIDE.hit();
        context.publish(new StateEvent.SetAside(dropped, reason, context.nowNanos));
    }

    /**
     * Returns whether this process has written an entry, and relies on its version vector to remove the earlier values. A
     * timestamp needs none, and neither does an element that is added to a set.
     */
    private boolean hasReplaced(StateKey key, Entry entry) {
        return entry.context().get(context.sharedOrigin) != 0
                && !Checkpoint.isKey(key)
                && !Namespaces.isLww(key)
                && !(Namespaces.isSet(key) && entry.hasValue());
    }

    /** Draws the cluster's id, unless it has one. The replica must have shared entries. */
    void found() {
        if (checkpoints.horizon().cluster() == 0)
            setHorizon(new Horizon(Horizon.newId(checkpoints.horizon().foundedMillis(), context.random), 0, 0));
    }

    /**
     * Called after every input. The first member draws the id as soon as there is data that another installation could
     * harm, unless the others may have one already.
     */
    void update() {
        checkpoints.update();
        checkCaughtUp();
        if (checkpoints.horizon().cluster() == 0) {
            if (checkpoints.horizon().wallMillis() == 0 && context.store.logs.hasShared()) {
                checkpoints.setHorizon(new Horizon(0, 0, Math.max(1, context.clock.wallMillis())));
                firstEntryNanos = context.nowNanos;
            }
            if (hasData()
                    && !context.node().isAwaitingSeeds()
                    && context.view.selfIndex() == 0
                    && context.view.size()
                            >= Math.max(
                                    context.members.minLive(), context.node().liveMembers())
                    && (hasHeardPeer || context.view.size() == 1 && !isFromDisk)) found();
        }
        if (resumedMillis != 0
                && checkpoints.passed().get(checkpoints.newest()) instanceof Checkpoint newest
                && newest.wallMillis() > resumedMillis) resumedMillis = 0;
        if (limit.hasOverflowed() || behindMillis != 0 && hasSource()) noteBehind();
        else if (Horizon.millisOf(checkpoints.horizon().checkpoint()) > behindMillis)
            behindMillis = 0; // the source is gone
        updateStamp();
        if (checkpoints.awaited().isEmpty()) requests = 0;
        else if (!context.timers.isSet(ReplicaContext.Timer.REQUEST_RETIRED))
            context.schedule(
                    ReplicaContext.Timer.REQUEST_RETIRED,
                    context.nowNanos
                            + Backoff.delay(
                                    context.settings.intervalNanos(), requests++, context.settings.heartbeatNanos()));
    }

    private void updateStamp() {
        Horizon horizon = checkpoints.horizon();
        if (horizon.cluster() != 0) outbox.stamp = Stamp.of(horizon, checkpoints.newest(), mayLackHistory());
    }

    /** Archived origins are in no digest, so a replica that lacks some asks for them. That begins a full reconciliation. */
    void requestRetired(Address peer) {
        List<OriginVersion> missing = new ArrayList<>();
        for (Checkpoint checkpoint : checkpoints.awaited()) {
            VersionVector retired = checkpoint.retired();
            for (int i = 0; i < retired.size() && missing.size() < context.limits.get(Limit.ORIGINS_PER_PULL); i++)
                if (!context.store.isCompleted(retired.origin(i), retired.version(i)))
                    missing.add(new OriginVersion(
                            retired.origin(i).hash(), context.store.visibleVersion(retired.origin(i)), 0));
        }
        if (!missing.isEmpty() && !reconciliation.isRunning()) outbox.send(peer, new StateMessage.Request(missing));
    }
}
