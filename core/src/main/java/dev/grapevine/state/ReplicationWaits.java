package dev.grapevine.state;

import dev.grapevine.core.Address;
import dev.grapevine.core.Limit;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.internal.CommandRejectedException;
import dev.grapevine.internal.Invariant;
import dev.grapevine.internal.Timers;
import dev.grapevine.protocol.TimedOut;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** The callers that wait for their writes to replicate. They queue by version, so that one cumulative ack completes many. */
final class ReplicationWaits {
    private static final String SET_ASIDE =
            "the write was set aside: this node's state could not be merged with the cluster's";
    private static final String REPLACED_NOTHING =
            "the write may have removed or replaced nothing, because this node has since set aside the state that it"
                    + " was made on: repeat it after the initial sync";

    /** Waits that need other members do not share a queue: a silent member stalls only those that need it. */
    private record Goal(Origin origin, int members) {}

    private record Wait(long id, Goal goal, long version, int viewChanges) implements Comparable<Wait> {
        @Override
        public int compareTo(Wait other) {
            return version == other.version ? Long.compare(id, other.id) : Long.compare(version, other.version);
        }
    }

    private static final class WaitQueue {
        final TreeSet<Wait> waits = new TreeSet<>();
        final TreeMap<Long, Watches.Watch> watches = new TreeMap<>(); // by version
        List<String> members = List.of(); // the live ones when the latest wait began
        long progressNanos;

        WaitQueue(long nowNanos) {
            progressNanos = nowNanos;
        }
    }

    private final ReplicaContext context;
    private final AckedVersions acked;
    private final Watches watches;
    private final WriteSpreader spreader;
    private final BiConsumer<Long, Object> completer;
    private final Map<Goal, WaitQueue> queues = new LinkedHashMap<>();
    private final Timers<Wait> timeouts = new Timers<>();
    private final Map<Long, Long> doubtfulUpTo = new TreeMap<>(); // versions, by the run id of a local origin
    private int viewChanges;
    private @Nullable Origin setAside;

    /** @param completer completes a command by its id */
    ReplicationWaits(
            ReplicaContext context,
            AckedVersions acked,
            Watches watches,
            WriteSpreader spreader,
            BiConsumer<Long, Object> completer) {
        this.context = context;
        this.acked = acked;
        this.watches = watches;
        this.spreader = spreader;
        this.completer = completer;
    }

    void add(long id, StateCommand.AwaitReplication command) {
        if (setAside != null && command.runId() == setAside.runId())
            throw new CommandRejectedException(RejectionReason.CONFLICT, SET_ASIDE);
        if (command.version() > 0 && command.version() <= doubtfulUpTo.getOrDefault(command.runId(), 0L))
            throw new CommandRejectedException(RejectionReason.CONFLICT, REPLACED_NOTHING);
        Origin origin = context.originFor(command.key());
        long lastVersion = context.store.visibleVersion(origin);
        // The writes of an earlier generation have new versions.
        long version = command.version() == 0 || command.runId() != origin.runId() ? lastVersion : command.version();
        int members = command.members();
        if (version > lastVersion) throw new IllegalArgumentException("unknown write: version " + version);
        if (members < -1) throw new IllegalArgumentException("members must be at least -1: " + members);
        if (members > context.view.size())
            throw new CommandRejectedException(
                    RejectionReason.UNAVAILABLE,
                    "cannot wait for " + members + " replicas: only " + context.view.size() + " members are live");
        if (context.limits.isReached(Limit.REPLICATION_WAITS, timeouts.size()))
            throw new CommandRejectedException(
                    RejectionReason.OVERLOADED,
                    "too many pending replication waits: the limit is " + context.limits.get(Limit.REPLICATION_WAITS));
        add(
                new Wait(id, new Goal(origin, members), version, viewChanges),
                context.nowNanos + Math.clamp(command.timeoutNanos(), 0, Long.MAX_VALUE / 4));
    }

    private void add(Wait wait, long deadlineNanos) {
        WaitQueue queue = queues.computeIfAbsent(wait.goal, goal -> new WaitQueue(context.nowNanos));
        queue.waits.add(wait);
        queue.members = context.view.names();
        timeouts.set(wait, deadlineNanos);
    }

    boolean isEmpty() {
        return queues.isEmpty();
    }

    void onViewChanged() {
        viewChanges++;
    }

    /** Fails the waits for the writes of a local origin, which this node has dropped. */
    void onSetAside(Origin origin) {
        setAside = origin;
        fail(origin, SET_ASIDE);
    }

    /**
     * Fails the waits for all writes so far of a local origin, which this node has kept without what some of them replaced. A wait
     * covers all earlier versions, and the writes of a batch share one, so it cannot tell them apart.
     */
    void onReplacedSetAside(Origin origin) {
        doubtfulUpTo.put(origin.runId(), context.store.visibleVersion(origin));
        fail(origin, REPLACED_NOTHING);
    }

    private void fail(Origin origin, String reason) {
        queues.forEach((goal, queue) -> {
            while (goal.origin.equals(origin) && !queue.waits.isEmpty()) {
                Wait wait = queue.waits.removeFirst();
                timeouts.cancel(wait);
                completer.accept(wait.id, new TimedOut(reason, List.of()));
            }
        });
    }

    /** Moves the waits to this node's new origins, under which its writes have new versions. */
    void onNewOrigins() {
        List<WaitQueue> old = List.copyOf(queues.values());
        queues.clear();
        for (WaitQueue queue : old) {
            queue.watches.values().forEach(watches::cancel);
            for (Wait wait : queue.waits) {
                Origin origin = wait.goal.origin.shared() ? context.sharedOrigin : context.nodeStateOrigin;
                add(
                        new Wait(
                                wait.id,
                                new Goal(origin, wait.goal.members),
                                context.store.visibleVersion(origin),
                                viewChanges),
                        timeouts.deadlineNanos(wait));
                timeouts.cancel(wait);
            }
        }
    }

    long nextDeadlineNanos() {
        return timeouts.nextDeadlineNanos();
    }

    /**
     * Ends the waits that are satisfied or overdue.
     *
     * @param mayAsk whether to start watches. Only a tick does, so that the waits of one pass of the event loop share one
     */
    void update(boolean mayAsk) {
        if (queues.isEmpty()) return;
        queues.forEach(this::completeSatisfied);
        for (Wait wait; (wait = timeouts.pollDue(context.nowNanos)) != null; ) {
            Objects.requireNonNull(queues.get(wait.goal)).waits.remove(wait);
            completer.accept(wait.id, describe(wait));
        }
        queues.forEach((goal, queue) -> updateWatches(goal, queue, mayAsk));
        queues.values().removeIf(queue -> queue.waits.isEmpty());
        Invariant.check(queues.isEmpty() == (timeouts.size() == 0), "every wait for replication has a timeout");
    }

    private void completeSatisfied(Goal goal, WaitQueue queue) {
        while (!queue.waits.isEmpty()) {
            int replicas =
                    acked.membersWith(goal.origin, queue.waits.first().version).cardinality();
            if (replicas < requiredReplicas(goal)) return;
            Wait wait = queue.waits.removeFirst();
            timeouts.cancel(wait);
            queue.progressNanos = context.nowNanos;
            completer.accept(
                    wait.id, new ReplicationProgress(context.view.names(), replicas, wait.viewChanges != viewChanges));
        }
    }

    private void updateWatches(Goal goal, WaitQueue queue, boolean mayAsk) {
        long lowest = queue.waits.isEmpty() ? Long.MAX_VALUE : queue.waits.first().version;
        while (!queue.watches.isEmpty() && queue.watches.firstKey() < lowest)
            watches.cancel(queue.watches.pollFirstEntry().getValue());
        if (queue.waits.isEmpty()) return;
        queue.watches.values().removeIf(watch -> !watches.isRunning(watch));
        long intervalNanos = context.settings.intervalNanos();
        context.schedule(
                ReplicaContext.Timer.WATCH, context.nowNanos + intervalNanos); // no input announces a cold start
        long highest = queue.waits.last().version;
        if (context.limits.isReached(Limit.WATCHES_PER_WAIT, queue.watches.size())
                || queue.watches.ceilingKey(highest) != null
                || context.view.isFull(acked.membersWith(goal.origin, highest))) return;
        List<Address> followers = spreader.pullingFollowers(goal.origin);
        int lacking = requiredReplicas(goal) - 1 - followers.size();
        long stalledNanos = queue.progressNanos + intervalNanos / 4;
        long dueNanos = lacking <= 0 ? stalledNanos : context.nowNanos;
        if (!mayAsk || dueNanos > context.nowNanos) {
            context.schedule(ReplicaContext.Timer.WATCH, dueNanos);
            return;
        }
        // Thrifty, as in EPaxos (Moraru et al., 2013, section 6.2): while a stream flows, ask no more members than
        // needed.
        boolean isThrifty = !followers.isEmpty() && context.nowNanos < stalledNanos;
        queue.watches.put(
                highest,
                acked.ask(
                        goal.origin,
                        highest,
                        isThrifty ? acked.allButFastest(goal.origin, lacking, followers) : new BitSet()));
    }

    /** Returns how many members must have the write; {@link Integer#MAX_VALUE} while the cluster's size is unknown. */
    private int requiredReplicas(Goal goal) {
        if (goal.members > 0) return goal.members;
        if (goal.members == 0) return context.isJoining ? Integer.MAX_VALUE : quorum();
        if (context.isJoining && !context.isColdStart) return Integer.MAX_VALUE;
        return Math.max(context.members.minLive(), context.view.size());
    }

    /** A restart empties the member list. Without the peers from before it, a minority would take itself for the cluster. */
    private int quorum() {
        return (context.members.all().size() + context.node().unmetPeers().size()) / 2 + 1;
    }

    private TimedOut describe(Wait wait) {
        int required = requiredReplicas(wait.goal);
        if (required == Integer.MAX_VALUE) return new TimedOut("no seed has responded yet", List.of());
        BitSet acks = acked.membersWith(wait.goal.origin, wait.version);
        List<String> names = context.view.names();
        List<String> missing = new ArrayList<>();
        for (int i = acks.nextClearBit(0); i < names.size(); i = acks.nextClearBit(i + 1)) missing.add(names.get(i));
        String reason = acks.cardinality() + " of the " + required + " required members have the write";
        if (required <= names.size()) return new TimedOut(reason, missing);
        missing.addAll(context.members.unreachable());
        if (wait.goal.members == 0) missing.addAll(context.node().unmetPeers());
        if (missing.isEmpty()) // those that it counted on are gone
        for (String name : Objects.requireNonNull(queues.get(wait.goal)).members)
                if (context.members.get(name) == null) missing.add(name);
        return new TimedOut(
                reason + ", and only " + names.size() + " are live; failed members may be in another partition, and"
                        + " count until the seed provider drops them, or they are reaped or removed with grapevine force-leave",
                missing);
    }
}
