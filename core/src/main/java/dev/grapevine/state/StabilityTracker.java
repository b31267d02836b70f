package dev.grapevine.state;

import dev.grapevine.core.Address;
import dev.grapevine.core.Convergence;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.internal.CommandRejectedException;
import dev.grapevine.protocol.TimedOut;
import dev.grapevine.state.StateMessage.OriginVersion;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Deque;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Tracks which members have which updates (stability detection).
 *
 * <p>A watch is a set of target versions, one for each of some origins, with an ack bitmap over the live members. A
 * member sets its bit once it has reached the target versions. A new watch travels down a tree, and the bits are
 * aggregated on the way back. If that fails, nodes gossip the watch and OR the bits. So no node handles N messages, and
 * a set bit stays true while that member's process runs. Replication waits, convergence reports and tombstone
 * collection all use watches.
 */
final class StabilityTracker {
    private static final int MAX_WATCHES = 1024;
    private static final int MAX_LOCAL_WATCHES = 8;
    private static final int MAX_WAITS = 10_000;
    private static final int MAX_UNREPLICATED = 4096;
    private static final int MAX_TARGET_ORIGINS = 64; // origins in one watch
    private static final int FANOUT = 8;
    private static final long TRACKING_NANOS = 60_000_000_000L;
    private static final long WATCH_TTL_NANOS = 60_000_000_000L;
    private static final long MAX_COMPLETION_SAMPLE_NANOS = 5_000_000_000L;

    private final StateReplica replica;
    private final StateStore store;
    private final Map<Long, Watch> watches = new LinkedHashMap<>();
    private final List<Wait> waits = new ArrayList<>();
    private final Deque<UnreplicatedWrite> unreplicated =
            new ArrayDeque<>(); // local writes that some member may lack, oldest first
    private final List<Origin> origins = new ArrayList<>(); // all origins of this node's process
    private LiveView view = LiveView.EMPTY;
    private long trackUntilNanos = Long.MIN_VALUE;
    private long trackSinceNanos;
    private long nextTimeoutNanos = Long.MAX_VALUE;
    private long garbageSinceNanos = Long.MAX_VALUE;
    private long meanCompletionNanos; // moving average of the time until a watch is complete
    private @Nullable Watch collectionWatch;
    private @Nullable Convergence lastReported;

    private static final class Watch {
        final long id;
        final List<OriginVersion> target;
        final VersionVector localTarget; // the target by origin if this node started the watch, otherwise empty
        final long agreement; // see StateMessage.Watch
        final long sinceNanos;
        long nextCompareNanos; // limits how often the agreement's hash is computed
        BitSet acks = new BitSet();
        int idleRounds;
        long nextNanos;
        long changedNanos;
        int subtree; // members below this node in the tree

        @Nullable
        Address parent; // gets a reply once the whole subtree has acked

        Watch(long id, List<OriginVersion> target, VersionVector localTarget, long agreement, long nowNanos) {
            this.agreement = agreement;
            this.id = id;
            this.target = target;
            this.localTarget = localTarget;
            sinceNanos = nowNanos;
            changedNanos = nowNanos;
        }

        boolean isLocal() {
            return localTarget.size() > 0;
        }
    }

    private static final class Wait {
        final long id;
        final int members;
        final long deadlineNanos;
        LocalWrite write;
        boolean viewChanged;

        Wait(long id, LocalWrite write, int members, long deadlineNanos) {
            this.deadlineNanos = deadlineNanos;
            this.id = id;
            this.write = write;
            this.members = members;
        }
    }

    private record UnreplicatedWrite(Origin origin, long version, long nanos) {}

    StabilityTracker(StateReplica replica) {
        this.replica = replica;
        store = replica.store;
        origins.add(replica.nodeStateOrigin);
        origins.add(replica.sharedOrigin);
    }

    /** Switches to this node's new origins, after the node state of {@code oldOrigin} was rewritten. */
    void onNewOrigins(Origin oldOrigin) {
        origins.remove(oldOrigin);
        origins.addFirst(replica.nodeStateOrigin);
        origins.add(replica.sharedOrigin);
        unreplicated.removeIf(item -> item.origin().equals(oldOrigin));
        watches.values().removeIf(item -> item.localTarget.get(oldOrigin) > 0);
        for (Wait wait : waits) {
            wait.write = current(wait.write);
            wait.viewChanged = false;
        }
    }

    /** Returns the current version of an awaited write, which changes if the node state was rewritten. */
    private LocalWrite current(LocalWrite write) {
        Origin origin = write.origin();
        boolean rewritten = origin.node().equals(replica.nodeStateOrigin.node())
                && origin.runId() < replica.nodeStateOrigin.runId();
        return rewritten
                ? new LocalWrite(write.key(), replica.nodeStateOrigin, store.visibleVersion(replica.nodeStateOrigin))
                : write;
    }

    /** Returns this node's last write. It may not be visible yet, while another writer's large value is on its way. */
    private long lastVersion(Origin origin) {
        OriginLog log = store.logs.get(origin);
        return log == null ? 0 : log.complete;
    }

    // ---- new watches ----

    /** Registers a wait; see {@link StateCommand.AwaitReplication}. */
    void addWait(long id, LocalWrite awaited, int members, long timeoutNanos) {
        LocalWrite write = current(awaited);
        if (!origins.contains(write.origin()))
            throw new IllegalArgumentException("only the node that made a write can wait for its replication");
        if (write.version() > lastVersion(write.origin()))
            throw new IllegalArgumentException("unknown write: version " + write.version());
        if (members > view.size())
            throw new CommandRejectedException(
                    RejectionReason.UNAVAILABLE,
                    "cannot wait for " + members + " replicas: only " + view.size() + " members are live");
        if (members < -1) throw new IllegalArgumentException("members must be at least -1: " + members);
        if (waits.size() >= MAX_WAITS)
            throw new CommandRejectedException(
                    RejectionReason.OVERLOADED, "too many pending replication waits: the limit is " + MAX_WAITS);
        long deadlineNanos = replica.nowNanos + Math.clamp(timeoutNanos, 0, Long.MAX_VALUE / 4);
        waits.add(new Wait(id, write, members, deadlineNanos));
        scheduleTimeout(deadlineNanos);
        completeWaits();
        startWatches();
        if (!waits.isEmpty()) scheduleGossip();
    }

    void trackConvergence() {
        if (!isTracking()) trackSinceNanos = replica.nowNanos;
        trackUntilNanos = replica.nowNanos + TRACKING_NANOS;
        if (!unreplicated.isEmpty()) scheduleGossip();
    }

    private boolean isTracking() {
        return replica.nowNanos < trackUntilNanos;
    }

    /** Records a local write. */
    void onLocalWrite(Origin origin) {
        long sinceNanos = replica.nowNanos;
        UnreplicatedWrite last = unreplicated.peekLast();
        // Coalesce writes within one interval: only the age of the oldest matters.
        if (last != null
                && last.origin().equals(origin)
                && sinceNanos - last.nanos() < replica.settings.intervalNanos()) {
            unreplicated.pollLast();
            sinceNanos = last.nanos();
        }
        unreplicated.addLast(new UnreplicatedWrite(origin, lastVersion(origin), sinceNanos));
        if (unreplicated.size() > MAX_UNREPLICATED) unreplicated.pollFirst();
        onAdvanced();
        if (isTracking()) scheduleGossip();
    }

    private void scheduleGossip() {
        replica.setIfUnset(StateReplica.Timer.GOSSIP, replica.nowNanos + replica.settings.intervalNanos() / 4 + 1);
    }

    /** Starts watches for awaited updates that have none. */
    private void startWatches() {
        boolean tracking = isTracking() && !unreplicated.isEmpty();
        if (waits.isEmpty() && !tracking) return;
        dropStalledWatch();
        VersionVector watched = VersionVector.EMPTY;
        int incompleteWatches = 0;
        for (Watch watch : watches.values()) {
            if (!servesWaits(watch)) continue;
            if (!view.isFull(watch.acks)) incompleteWatches++;
            watched = watched.join(watch.localTarget);
        }
        if (incompleteWatches >= MAX_LOCAL_WATCHES) return;
        for (Origin origin : origins) { // separate, so that a large value of one does not delay the other
            long version = 0;
            for (Wait wait : waits)
                if (wait.write.origin().equals(origin)) version = Math.max(version, wait.write.version());
            if (tracking && incompleteWatches == 0)
                for (UnreplicatedWrite write : unreplicated)
                    if (write.origin().equals(origin)) version = Math.max(version, write.version());
            if (version > watched.get(origin)) add(VersionVector.of(origin, version), 0);
        }
    }

    /**
     * Makes room for a new watch while a slow member keeps all of them incomplete. Otherwise it would also block waits
     * that need only a few members. The newest goes: its successor covers the same writes, and older ones end sooner.
     */
    private void dropStalledWatch() {
        List<Watch> incomplete = new ArrayList<>();
        for (Watch watch : watches.values()) if (servesWaits(watch) && !view.isFull(watch.acks)) incomplete.add(watch);
        if (incomplete.size() < MAX_LOCAL_WATCHES) return;
        Watch newest = incomplete.getLast();
        long stalledNanos = Math.max(hotRounds() * replica.settings.intervalNanos(), 2 * meanCompletionNanos);
        if (replica.nowNanos - newest.changedNanos < stalledNanos) return;
        for (Wait wait : waits) {
            if (incomplete.stream()
                    .anyMatch(watch -> watch.localTarget.covers(wait.write.origin(), wait.write.version()))) continue;
            watches.remove(newest.id);
            return;
        }
    }

    private boolean servesWaits(Watch watch) {
        return watch.isLocal() && watch != collectionWatch && watch.agreement == 0;
    }

    /** Asks all members whether they have this hash and this node's shared writes; 0 withdraws the question. */
    void proposeAgreement(long hash) {
        watches.values()
                .removeIf(watch -> watch.isLocal()
                        && watch.agreement != 0
                        && (watch.agreement != hash || view.isFull(watch.acks)));
        long version = lastVersion(replica.sharedOrigin);
        if (hash == 0 || version == 0) return;
        if (watches.values().stream().noneMatch(watch -> watch.isLocal() && watch.agreement != 0))
            add(VersionVector.of(replica.sharedOrigin, version), hash);
    }

    private Watch add(VersionVector target, long agreement) {
        List<OriginVersion> versions = new ArrayList<>(target.size());
        for (int i = 0; i < target.size(); i++)
            versions.add(new OriginVersion(target.origin(i).hash(), target.version(i), 0));
        Watch watch = new Watch(replica.random.nextLong(), versions, target, agreement, replica.nowNanos);
        watches.put(watch.id, watch);
        setOwnBit(watch);
        sendDownTree(watch, view.size() - 1);
        return watch;
    }

    /** Sends a watch to the next {@code count} members: to the first of each branch, which forwards it to the rest. */
    private void sendDownTree(Watch watch, int count) {
        for (int branch = 1, first = 0; branch <= FANOUT; branch++) {
            int end = (int) ((long) count * branch / FANOUT);
            if (end > first) send(view.after(first + 1), watch, false, end - first - 1);
            first = end;
        }
    }

    /** Replies to the parent once the whole subtree has acked. */
    private void replyIfComplete(Watch watch) {
        Address parent = watch.parent;
        if (parent == null || !view.containsSubtree(watch.subtree, watch.acks)) return;
        watch.parent = null;
        send(parent, watch, true, 0);
    }

    // ---- gossip ----

    void gossip() {
        startWatches();
        // Complete waits first: a lone node has no peer to ask.
        completeWaits();
        long nowNanos = replica.nowNanos;
        long next = Long.MAX_VALUE;
        for (Iterator<Watch> iterator = watches.values().iterator(); iterator.hasNext(); ) {
            Watch watch = iterator.next();
            if (isCold(watch)) {
                if (watch.isLocal() || nowNanos - watch.changedNanos > WATCH_TTL_NANOS) iterator.remove();
                continue;
            }
            if (watch.nextNanos <= nowNanos) push(watch);
            next = Math.min(next, watch.nextNanos);
        }
        if (next == Long.MAX_VALUE && (!waits.isEmpty() || isTracking() && !unreplicated.isEmpty()))
            next = nowNanos + replica.settings.intervalNanos();
        if (next < Long.MAX_VALUE) replica.timers.set(StateReplica.Timer.GOSSIP, next);
    }

    private int hotRounds() {
        return 36 - Integer.numberOfLeadingZeros(view.size());
    }

    // Returns whether a watch was gossiped often enough without progress. An incomplete local watch continues with
    // backoff.
    private boolean isCold(Watch watch) {
        return watch.idleRounds >= hotRounds() && (!watch.isLocal() || view.isFull(watch.acks));
    }

    private void push(Watch watch) {
        long period = replica.settings.intervalNanos();
        int backoffShift = Math.clamp(watch.idleRounds - hotRounds(), 0, 10);
        watch.nextNanos = replica.nowNanos + Math.min(period << backoffShift, 10 * period);
        watch.idleRounds++;
        Address peer = replica.randomPeer();
        if (peer != null) send(peer, watch, false, 0);
    }

    private void send(Address to, Watch watch, boolean reply, int subtree) {
        replica.send(
                to,
                new StateMessage.Watch(
                        watch.id,
                        view.hash(),
                        watch.target,
                        watch.agreement,
                        watch.acks.toByteArray(),
                        reply,
                        subtree));
    }

    void onMessage(Address from, StateMessage.Watch message) {
        BitSet remote = BitSet.valueOf(message.bits());
        if (message.view() != view.hash() || remote.length() > view.size()) return; // the bits belong to another view
        Watch watch = watches.get(message.id());
        if (watch == null) {
            if (watches.size() >= MAX_WATCHES && !evictRemoteWatch()) return;
            watch = new Watch(
                    message.id(),
                    List.copyOf(message.target()),
                    VersionVector.EMPTY,
                    message.agreement(),
                    replica.nowNanos);
            watches.put(watch.id, watch);
        }
        if (!watch.target.equals(message.target())) return;
        int before = watch.acks.cardinality();
        watch.acks.or(remote);
        if (watch.acks.cardinality() > before) onProgress(watch);
        setOwnBit(watch);
        int subtree = Math.min(message.subtree(), view.size() - 1);
        if (subtree == 0 && !message.reply() && !watch.acks.equals(remote)) {
            send(from, watch, true, 0);
        } else if (!message.reply()) {
            if (!view.isFull(remote)) {
                watch.parent = from;
                watch.subtree = subtree;
            }
            if (replica.gossipBudget.available(replica.nowNanos) > 0)
                sendDownTree(watch, subtree); // within the budget, because a forged packet causes one packet per member
            replyIfComplete(watch);
        }
        completeWaits();
    }

    private boolean evictRemoteWatch() {
        for (Watch watch : watches.values()) {
            if (watch.isLocal()) continue;
            watches.remove(watch.id);
            return true;
        }
        return false;
    }

    private void onProgress(Watch watch) {
        boolean full = view.isFull(watch.acks);
        watch.idleRounds = full ? hotRounds() : 0; // nodes that lack the result ask for it
        watch.changedNanos = replica.nowNanos;
        // Give the tree time, more so when latency is high: gossip would add load to a busy network.
        long treeTimeoutNanos = Math.max(replica.settings.intervalNanos(), 2 * meanCompletionNanos);
        watch.nextNanos = Math.max(watch.nextNanos, watch.sinceNanos + treeTimeoutNanos);
        scheduleGossip();
        replyIfComplete(watch);
        if (!full) return;
        meanCompletionNanos +=
                (Math.min(replica.nowNanos - watch.sinceNanos, MAX_COMPLETION_SAMPLE_NANOS) - meanCompletionNanos) / 4;
        if (watch.isLocal()) sendDownTree(watch, view.size() - 1);
        // By timer, because folding writes, and this may be called while the watches are iterated.
        if (watch.isLocal() && watch.agreement != 0) replica.timers.set(StateReplica.Timer.FOLD, replica.nowNanos);
        collect(watch);
    }

    private void setOwnBit(Watch watch) {
        if (watch.acks.get(view.selfIndex())) return;
        for (OriginVersion entry : watch.target) {
            OriginLog log = store.logs.get(entry.origin());
            if (log == null || store.lostValues.acknowledgedVersion(log) < entry.version()) return;
        }
        if (watch.agreement != 0) {
            if (replica.nowNanos < watch.nextCompareNanos) return;
            watch.nextCompareNanos = replica.nowNanos + replica.settings.intervalNanos();
            if (replica.counters.hash() != watch.agreement) return;
        }
        watch.acks.set(view.selfIndex());
        onProgress(watch);
    }

    /** Re-evaluates the watches after this node has seen more updates. */
    void onAdvanced() {
        for (Watch watch : watches.values()) setOwnBit(watch);
        if (!store.collector.isEmpty() && !replica.timers.isSet(StateReplica.Timer.COLLECT)) {
            garbageSinceNanos = replica.nowNanos;
            replica.timers.set(StateReplica.Timer.COLLECT, replica.nowNanos + replica.settings.collectNanos());
        }
        completeWaits();
    }

    /** Switches to the current live members; {@code hasArrivals} if some of them were not in the last view. */
    void onMembersChanged(boolean hasArrivals) {
        if (replica.members.liveHash() == view.hash()) return;
        LiveView before = view;
        LiveView updated = replica.members.liveView(replica.nodeStateOrigin.node());
        view = updated;
        if (hasArrivals) trackWritesForArrivals();
        // Their owners repeat them for the new view.
        watches.values().removeIf(watch -> !watch.isLocal() || watch.agreement != 0);
        for (Watch watch : watches.values()) {
            watch.acks = updated.remap(before, watch.acks);
            watch.parent = null;
            watch.idleRounds = 0;
            watch.nextNanos = 0;
        }
        for (Wait wait : waits) wait.viewChanged = true;
        if (!watches.isEmpty() || !waits.isEmpty()) scheduleGossip();
        for (Watch watch : watches.values()) if (view.isFull(watch.acks)) collect(watch);
        completeWaits();
    }

    /** A member that has just arrived is not known to have the writes that all earlier ones confirmed. */
    private void trackWritesForArrivals() {
        for (Origin origin : origins) {
            long version = lastVersion(origin);
            if (version > 0
                    && unreplicated.stream().noneMatch(write -> write.origin().equals(origin)))
                unreplicated.addLast(new UnreplicatedWrite(origin, version, replica.nowNanos));
        }
        if (isTracking()) scheduleGossip();
    }

    // ---- results ----

    /** Completes the waits that are satisfied, and reports convergence. */
    private void completeWaits() {
        for (Iterator<Wait> iterator = waits.iterator(); iterator.hasNext(); ) {
            Wait wait = iterator.next();
            int replicas =
                    membersWith(wait.write.origin(), wait.write.version()).cardinality();
            if (replicas < requiredReplicas(wait)) continue;
            iterator.remove();
            replica.complete(wait.id, new ReplicationProgress(view.names(), replicas, wait.viewChanged));
        }
        for (UnreplicatedWrite oldest; (oldest = unreplicated.peekFirst()) != null; unreplicated.pollFirst())
            if (!view.isFull(membersWith(oldest.origin(), oldest.version()))) break;
        if (lastReported == null && !isTracking()) return;
        Convergence current = convergence();
        boolean same = lastReported != null
                && lastReported.upToDate() == current.upToDate()
                && lastReported.members() == current.members()
                && (lastReported.lagNanos() == 0) == (current.lagNanos() == 0);
        if (same) return;
        lastReported = isTracking() ? current : null;
        replica.publish(new StateEvent.ConvergenceChanged(current));
    }

    /** Returns how many members must have the write; {@link Integer#MAX_VALUE} while the cluster's size is unknown. */
    private int requiredReplicas(Wait wait) {
        if (wait.members > 0) return wait.members;
        if (wait.members == 0) return replica.isJoining ? Integer.MAX_VALUE : replica.members.quorum();
        if (replica.isJoining && !replica.isColdStart) return Integer.MAX_VALUE;
        return Math.max(replica.members.minLive(), view.size());
    }

    private void scheduleTimeout(long deadlineNanos) {
        if (deadlineNanos >= nextTimeoutNanos) return;
        nextTimeoutNanos = deadlineNanos;
        replica.timers.set(StateReplica.Timer.WAIT_TIMEOUT, deadlineNanos);
    }

    /** Ends the waits whose timeout has passed. */
    void expireWaits() {
        completeWaits();
        nextTimeoutNanos = Long.MAX_VALUE;
        waits.removeIf(wait -> {
            boolean isOver = wait.deadlineNanos <= replica.nowNanos;
            if (isOver) replica.complete(wait.id, describe(wait));
            else scheduleTimeout(wait.deadlineNanos);
            return isOver;
        });
    }

    private TimedOut describe(Wait wait) {
        int required = requiredReplicas(wait);
        if (required == Integer.MAX_VALUE) return new TimedOut("no seed has responded yet", List.of());
        BitSet acks = membersWith(wait.write.origin(), wait.write.version());
        List<String> names = view.names();
        List<String> missing = new ArrayList<>();
        for (int i = acks.nextClearBit(0); i < names.size(); i = acks.nextClearBit(i + 1)) missing.add(names.get(i));
        String reason = acks.cardinality() + " of the " + required + " required members have the write";
        if (required <= view.size()) return new TimedOut(reason, missing);
        missing.addAll(replica.members.unreachable());
        return new TimedOut(
                reason + ", and only " + view.size() + " are live; failed members may be in another partition, and"
                        + " count until they are reaped or removed with forceLeave",
                missing);
    }

    /** Returns the members of the view that are known to have an update of this node. */
    private BitSet membersWith(Origin origin, long version) {
        BitSet acks = new BitSet();
        acks.set(view.selfIndex());
        for (Watch watch : watches.values()) if (watch.localTarget.covers(origin, version)) acks.or(watch.acks);
        return acks;
    }

    Convergence convergence() {
        UnreplicatedWrite oldest = unreplicated.peekFirst();
        if (oldest == null) return new Convergence(view.size(), view.size(), 0);
        BitSet upToDate = new BitSet();
        upToDate.set(0, view.size());
        for (Origin origin : origins)
            if (unreplicated.stream().anyMatch(write -> write.origin().equals(origin)))
                upToDate.and(membersWith(origin, lastVersion(origin)));
        // Writes older than the first request were not tracked until then, so their age does not count.
        long sinceNanos = Math.max(oldest.nanos(), trackSinceNanos);
        return new Convergence(upToDate.cardinality(), view.size(), Math.max(1, replica.nowNanos - sinceNanos));
    }

    // ---- tombstone collection ----

    /**
     * Starts a watch for the collectable tombstones. The first member of the view does this; the others take over after
     * staggered delays.
     */
    void collectGarbage() {
        if (store.collector.isEmpty()) {
            garbageSinceNanos = Long.MAX_VALUE;
            return;
        }
        long collectNanos = replica.settings.collectNanos();
        replica.timers.set(StateReplica.Timer.COLLECT, replica.nowNanos + collectNanos);
        collectUpTo(VersionVector.EMPTY);
        long delay = view.selfIndex() == 0 ? 0 : collectNanos * (2 + Math.min(view.selfIndex(), 16));
        if (replica.nowNanos - garbageSinceNanos < delay) return;
        Watch running = collectionWatch;
        if (running != null && watches.containsValue(running) && !view.isFull(running.acks)) {
            // A watch on node state that has since been dropped can never complete.
            if (running.localTarget
                            .filter(origin -> store.logs.get(origin) == null)
                            .size()
                    == 0) return;
            watches.remove(running.id);
        }
        VersionVector target = store.collector.requiredVersions(MAX_TARGET_ORIGINS);
        if (target.size() == 0) return;
        collectionWatch = add(target, 0);
        scheduleGossip();
    }

    private void collect(Watch watch) {
        VersionVector target = VersionVector.EMPTY;
        for (OriginVersion entry : watch.target) {
            OriginLog log = store.logs.get(entry.origin());
            if (log != null) target = target.with(log.origin, entry.version());
        }
        collectUpTo(target);
    }

    /** Collects what all members have seen, and prunes overlong version vectors regardless. */
    void collectUpTo(VersionVector seenByAll) {
        if (store.collector.isEmpty()) return;
        if (store.collector.collect(seenByAll) + store.collector.pruneLongVectors(replica.members::hasEnded) > 0)
            garbageSinceNanos = replica.nowNanos;
    }
}
