package dev.grapevine.state;

import dev.grapevine.core.Address;
import dev.grapevine.core.CoverageProbe;
import dev.grapevine.core.Limit;
import dev.grapevine.internal.Backoff;
import dev.grapevine.internal.Timers;
import dev.grapevine.membership.Member;
import dev.grapevine.protocol.Convergecast;
import dev.grapevine.protocol.SpanningTree;
import dev.grapevine.state.StateMessage.OriginVersion;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Learns which members have some versions, by a {@link Convergecast}.
 *
 * <p>A <em>watch</em> travels down a {@link SpanningTree}, and the members' acks are aggregated on the way back, so no node handles N messages.
 * A member acks once it has the versions; that stays true while its process runs. The owner retries with a new, random tree
 * of the members that are still missing.
 */
final class Watches {
    // A choice between traffic to a silent member and the delay once it is back.
    private static final int MAX_RETRY_INTERVALS = 10;
    // The first failures are likelier to be lost packets than a silent member.
    private static final long RETRIES_WITHOUT_BACKOFF = 2;
    // Only frees memory: any time well above the owner's longest retry will do.
    private static final long FORWARDED_TTL_NANOS = 60_000_000_000L;

    /** A watch that this node has started. */
    static final class Watch {
        final long id;
        final List<OriginVersion> target;
        final long agreement;
        private final Consumer<BitSet> onAcks;
        private BitSet acks = new BitSet();
        private long startedNanos;
        private int retries;
        private boolean hasReply;

        private Watch(long id, List<OriginVersion> target, long agreement, Consumer<BitSet> onAcks) {
            this.id = id;
            this.target = target;
            this.agreement = agreement;
            this.onAcks = onAcks;
        }
    }

    /** Another node's watch, for which this node or its subtree has not acked yet. */
    private record Forwarded(Address parent, StateMessage.Watch request, Convergecast acks, long untilNanos) {}

    private final ReplicaContext context;
    private final Outbox outbox;
    private final long intervalNanos;
    private final Map<Long, Watch> own = new LinkedHashMap<>();
    private final LinkedHashMap<Long, Forwarded> forwarded = new LinkedHashMap<>(); // oldest first
    private final Timers<Long> timers =
            new Timers<>(); // a retry of an own watch, or a partial reply to a forwarded one
    private long roundTripNanos; // a moving average of the time until the first reply

    Watches(ReplicaContext context, Outbox outbox) {
        this.context = context;
        this.outbox = outbox;
        intervalNanos = context.settings.intervalNanos();
    }

    // ---- the owner ----

    /**
     * Starts a watch for versions that this node has. It ends when all live members have acked.
     *
     * @param known members that need not be asked
     * @param onAcks gets all acks so far, whenever there are more; never during this call
     */
    Watch start(VersionVector target, long agreement, BitSet known, Consumer<BitSet> onAcks) {
        return start(target, agreement, known, new BitSet(), onAcks);
    }

    /** Likewise, but leaves the {@code deferred} members to the first retry, which then comes sooner. */
    Watch start(VersionVector target, long agreement, BitSet known, BitSet deferred, Consumer<BitSet> onAcks) {
        List<OriginVersion> versions = new ArrayList<>(target.size());
        for (int i = 0; i < target.size(); i++)
            versions.add(new OriginVersion(target.origin(i).hash(), target.version(i), 0));
        Watch watch = new Watch(context.random.nextLong(), versions, agreement, onAcks);
        watch.acks.or(known);
        watch.startedNanos = context.nowNanos;
        own.put(watch.id, watch);
        ask(watch, deferred);
        return watch;
    }

    boolean isRunning(@Nullable Watch watch) {
        return watch != null && own.containsKey(watch.id);
    }

    void cancel(@Nullable Watch watch) {
        if (watch != null && own.remove(watch.id) != null) timers.cancel(watch.id);
    }

    private void ask(Watch watch, BitSet deferred) {
        // Give the tree time, more so when latency is high: retries would add load to a busy network.
        long timeoutNanos = Math.max(
                4 * roundTripNanos,
                deferred.isEmpty()
                        ? Backoff.delay(
                                intervalNanos,
                                watch.retries - RETRIES_WITHOUT_BACKOFF,
                                MAX_RETRY_INTERVALS * intervalNanos)
                        : intervalNanos / 4);
        LiveView view = context.view;
        watch.acks.set(view.selfIndex());
        BitSet missing = (BitSet) watch.acks.clone();
        missing.flip(0, view.size());
        missing.andNot(deferred);
        var request = new StateMessage.Watch(
                watch.id, view.hash(), watch.target, watch.agreement, new byte[0], false, watch.retries > 0);
        split(request, missing, (child, part) -> outbox.sendBulk(child, part, false));
        timers.set(
                watch.id,
                context.nowNanos
                        + (view.isFull(watch.acks) ? 1 : Math.min(timeoutNanos, MAX_RETRY_INTERVALS * intervalNanos)));
    }

    private void onAcks(Watch watch, BitSet acks) {
        watch.acks.or(acks);
        if (context.view.isFull(watch.acks)) cancel(watch);
        long tookNanos = Math.min(context.nowNanos - watch.startedNanos, MAX_RETRY_INTERVALS * intervalNanos);
        if (!watch.hasReply) roundTripNanos += (tookNanos - roundTripNanos) / 4;
        watch.hasReply = true;
        watch.onAcks.accept(watch.acks);
    }

    // ---- the tree ----

    /** Divides the members other than this node into branches, and passes on a request for one member of each. */
    private void split(StateMessage.Watch request, BitSet members, BiConsumer<Address, StateMessage> sender) {
        LiveView view = context.view;
        Member self = context.members.live().get(view.selfIndex());
        SpanningTree<Integer> tree = new SpanningTree<>(
                context.members.live()::get, context.limits.get(Limit.TREE_FANOUT), context.sharedOrigin.hash());
        for (List<Integer> branch : tree.branches(self.zone().hashCode(), view.othersIn(members))) {
            Limit.TREE_FANOUT.crossedIf(branch.size() > 1);
            BitSet bits = new BitSet();
            branch.forEach(bits::set);
            sender.accept(
                    context.addressOf(branch.get(request.isRetry() ? context.random.nextInt(branch.size()) : 0)),
                    new StateMessage.Watch(
                            request.id(),
                            request.view(),
                            request.target(),
                            request.agreement(),
                            bits.toByteArray(),
                            false,
                            request.isRetry()));
        }
    }

    /** @param agrees whether this node shares an {@link StateMessage.Watch#agreement} */
    void onMessage(Address from, StateMessage.Watch message, LongPredicate agrees) {
        BitSet bits = BitSet.valueOf(message.bits());
        if (message.view() != context.view.hash() || bits.length() > context.view.size())
            return; // the bits belong to another view
        Watch watch = own.get(message.id());
        Forwarded known = forwarded.get(message.id());
        if (message.reply()) {
            if (watch != null) onAcks(watch, bits);
            else if (known != null) onAcks(known, bits);
        } else if (watch == null) {
            Forwarded next = new Forwarded(
                    from, message, new Convergecast(bits, intervalNanos / 2), context.nowNanos + FORWARDED_TTL_NANOS);
            forwarded.putLast(message.id(), next);
            if (context.limits.isExceeded(Limit.FORWARDED_WATCHES, forwarded.size()))
                timers.cancel(forwarded.pollFirstEntry().getKey());
            BitSet acks = known == null ? new BitSet() : known.acks.reported();
            if (hasReached(message) && (message.agreement() == 0 || agrees.test(message.agreement())))
                acks.set(context.view.selfIndex());
            onAcks(next, acks);
            // Within the budget, because a forged packet causes one packet per member.
            if (!next.acks.isComplete() && outbox.gossipBudget.available(context.nowNanos) > 0)
                split(message, next.acks.awaited(), outbox::send);
        }
    }

    private boolean hasReached(StateMessage.Watch request) {
        for (OriginVersion version : request.target()) {
            OriginLog log = context.store.logs.get(version.origin());
            if (log == null || log.complete < version.version()) return false;
        }
        return true;
    }

    private void onAcks(Forwarded watch, BitSet acks) {
        long id = watch.request.id();
        watch.acks.add(acks, context.nowNanos);
        if (watch.acks.pollDue(context.nowNanos)) {
            byte[] bits = watch.acks.reported().toByteArray();
            outbox.sendBulk(
                    watch.parent,
                    new StateMessage.Watch(id, watch.request.view(), List.of(), 0, bits, true, false),
                    false);
        }
        if (watch.acks.isComplete()) forwarded.remove(id);
        if (watch.acks.nextDeadlineNanos() == Long.MAX_VALUE) timers.cancel(id);
        else timers.set(id, watch.acks.nextDeadlineNanos());
    }

    /** Acks the watches whose versions have arrived. An agreement is costly to check, and waits for a retry. */
    void onAdvanced() {
        if (forwarded.isEmpty()) return;
        BitSet self = new BitSet();
        self.set(context.view.selfIndex());
        for (Forwarded watch : List.copyOf(forwarded.values()))
            if (watch.acks.awaited().get(context.view.selfIndex())
                    && watch.request.agreement() == 0
                    && hasReached(watch.request)) onAcks(watch, self);
    }

    // ---- time and members ----

    long nextDeadlineNanos() {
        return timers.nextDeadlineNanos();
    }

    void tick() {
        while (!forwarded.isEmpty() && forwarded.firstEntry().getValue().untilNanos < context.nowNanos)
            timers.cancel(forwarded.pollFirstEntry().getKey());
        for (Long id; (id = timers.pollDue(context.nowNanos)) != null; ) {
            Forwarded partial = forwarded.get(id);
            if (partial != null) onAcks(partial, new BitSet());
            Watch watch = own.get(id);
            if (watch == null) continue;
            watch.retries++;
            if (context.view.isFull(watch.acks)) onAcks(watch, watch.acks);
            else ask(watch, new BitSet());
        }
    }

    /** Continues with the current view. An agreement ends, since it depends on the members. */
    void onViewChanged(LiveView before) {
        forwarded.clear(); // their owners retry
        own.values().removeIf(watch -> watch.agreement != 0);
        for (Watch watch : own.values()) {
            CoverageProbe.WATCH_ACROSS_VIEWS.hit();
            watch.acks = context.view.remap(before, watch.acks);
            watch.retries = 0;
            timers.set(watch.id, Math.min(timers.deadlineNanos(watch.id), context.nowNanos + intervalNanos / 4));
        }
    }
}
