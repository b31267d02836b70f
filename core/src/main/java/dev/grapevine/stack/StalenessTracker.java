package dev.grapevine.stack;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Status;
import dev.grapevine.protocol.Protocol;
import dev.grapevine.protocol.ProtocolContext;
import dev.grapevine.protocol.SequenceRange;
import dev.grapevine.stack.StalenessMessage.Request;
import dev.grapevine.stack.StalenessMessage.Response;
import dev.grapevine.state.StateReplica;
import dev.grapevine.swim.MembershipSettings;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the latest time as of which this node is known to have all the replicated state that a peer had.
 *
 * <p>In an idle cluster the digests in probes prove that, at no cost. In a busy one they never match, so the node asks a
 * peer for the versions that differ, and waits until it has them. Only replies count, and only as of when this node
 * asked: any other packet may have waited in a buffer during a pause. Updates that one peer is known to have outweigh the
 * agreement of another, which may lack them too.
 */
public final class StalenessTracker implements Protocol<StalenessMessage, StalenessTracker.Call> {
    sealed interface Call permits DigestCompared, ReadBarrier.Await {}

    /** A peer has acked a probe that carried this node's digest as of {@code sentNanos}. */
    record DigestCompared(Address peer, boolean isEqual, long sentNanos) implements Call {}

    /** What a peer had at {@code askedNanos} and this node still lacks. The peer last confirmed it at {@code renewedNanos}. */
    private record Target(Address peer, long askedNanos, long renewedNanos, List<SequenceRange> missing) {}

    private record Asked(Address peer, long atNanos) {}

    // Times in periods. A period is a probe interval, but at least a second.
    private static final long MIN_PERIOD_NANOS = 1_000_000_000;
    private static final int ASK_AFTER_PERIODS = 2; // so that probes alone suffice while digests match
    private static final int TARGET_TIMEOUT_PERIODS = 3;
    private static final int LAGGING_AFTER_PERIODS = 5;
    private static final int MAX_RETRY_PERIODS = 10;
    private static final int CHECKS_PER_PERIOD = 10;
    private static final int MAX_OUTSTANDING = 8;
    private static final int ORIGINS_PER_BUCKET = 4;

    private final StateReplica state;
    private final boolean hasState;
    private final long periodNanos;
    private final ArrayDeque<Asked> outstanding = new ArrayDeque<>(MAX_OUTSTANDING);
    private final ReadBarrier[] barriers; // by goal
    private long confirmedNanos;
    private @Nullable Target target;
    private @Nullable DigestCompared unexplained; // the latest mismatch with another peer than the one asked last
    private @Nullable Address lastAsked;
    private long lastAskedNanos = Long.MIN_VALUE / 2;
    private long nextDeadlineNanos;
    private long peersSinceNanos = Long.MAX_VALUE; // since when there are live peers
    private boolean hasLostAllPeers;
    private boolean isAlone; // this node is the whole cluster
    private boolean isLagging;

    StalenessTracker(StateReplica state, MembershipSettings settings) {
        this.state = state;
        this.barriers = Arrays.stream(ReadBarrier.Goal.values())
                .map(goal -> new ReadBarrier(goal, state, this::request))
                .toArray(ReadBarrier[]::new);
        this.hasState = !settings.partialView();
        this.periodNanos = Math.max(MIN_PERIOD_NANOS, settings.probeIntervalNanos());
    }

    /** Returns the time as of which the state is known to be current; {@link Long#MAX_VALUE} if it cannot be stale. */
    public long currentAsOfNanos() {
        if (isAlone || !hasState) return Long.MAX_VALUE;
        long asOfNanos = target == null ? confirmedNanos : Math.min(confirmedNanos, target.askedNanos);
        for (ReadBarrier barrier : barriers) asOfNanos = Math.max(asOfNanos, barrier.caughtUpNanos());
        return asOfNanos;
    }

    /** Returns the staleness from which the state counts as lagging. A healthy node stays well below it. */
    public long laggingAfterNanos() {
        return LAGGING_AFTER_PERIODS * periodNanos;
    }

    /** Returns whether no other member is live, and some have failed. */
    public boolean hasLostAllPeers() {
        return hasLostAllPeers;
    }

    @Override
    public long nextDeadlineNanos() {
        long deadlineNanos = nextDeadlineNanos;
        for (ReadBarrier barrier : barriers) deadlineNanos = Math.min(deadlineNanos, barrier.nextDeadlineNanos());
        return deadlineNanos;
    }

    @Override
    public void handle(
            Input<StalenessMessage, Call> input, ProtocolContext context, List<Effect<StalenessMessage>> effects) {
        long nowNanos = context.nowNanos();
        if (isAlone) confirmedNanos = nowNanos;
        updatePeers(context);
        switch (input) {
            case Input.CommandReceived(long id, DigestCompared compared) -> onCompared(compared, context, effects);
            case Input.Received(Address from, Request request) ->
                effects.add(new Effect.Send<>(
                        from, new Response(request.askedNanos(), state.rangesThatDiffer(request.hashes()))));
            case Input.Received(Address from, StalenessMessage.Ping(long askedNanos)) ->
                effects.add(new Effect.Send<>(from, new StalenessMessage.Pong(askedNanos)));
            case Input.Received(Address from, StalenessMessage.Pong(long askedNanos)) ->
                barrier(ReadBarrier.Goal.CONTACT).onResponse(from, new Response(askedNanos, List.of()), context);
            case Input.Received(Address from, Response response) -> {
                onResponse(from, response, nowNanos);
                for (ReadBarrier barrier : barriers) barrier.onResponse(from, response, context);
            }
            case Input.CommandReceived(long id, ReadBarrier.Await call) ->
                barrier(call.goal()).add(id, call, nowNanos);
            default -> {}
        }
        checkTarget(nowNanos);
        for (ReadBarrier barrier : barriers) barrier.advance(context, effects);
        if (!hasState || context.liveMembers() <= 1) {
            // No input announces that a seed has turned out to be this node.
            nextDeadlineNanos = context.isJoining() ? nowNanos + periodNanos : Long.MAX_VALUE;
            return;
        }
        if (nowNanos >= nextRequestNanos())
            ask(target == null ? nextPeer(context) : List.of(target.peer), context, effects);
        publishChange(nowNanos, effects);
        nextDeadlineNanos = target == null ? nextRequestNanos() : nowNanos + periodNanos / CHECKS_PER_PERIOD;
    }

    private ReadBarrier barrier(ReadBarrier.Goal goal) {
        return barriers[goal.ordinal()];
    }

    private void updatePeers(ProtocolContext context) {
        boolean hasLivePeers = context.liveMembers() > 1;
        peersSinceNanos = hasLivePeers ? Math.min(peersSinceNanos, context.nowNanos()) : Long.MAX_VALUE;
        hasLostAllPeers = !hasLivePeers
                && context.freshSnapshot().members().stream().anyMatch(member -> member.status() == Status.FAILED);
        isAlone = !hasLivePeers && !hasLostAllPeers && !context.isJoining() && !context.hasNameConflict();
    }

    private void onCompared(DigestCompared compared, ProtocolContext context, List<Effect<StalenessMessage>> effects) {

        if (compared.isEqual) {
            confirm(compared.peer, compared.sentNanos);
            return;
        }
        if (!compared.peer.equals(lastAsked)) unexplained = compared;
        if (hasState && target == null && context.nowNanos() - lastAskedNanos >= ASK_AFTER_PERIODS * periodNanos)
            ask(List.of(differingPeer(context).orElse(compared.peer)), context, effects);
    }

    private List<Address> nextPeer(ProtocolContext context) {
        return differingPeer(context)
                .or(() -> context.samplePeers(1).stream().findFirst())
                .map(context::preferOwnZone)
                .stream()
                .toList();
    }

    /** Returns a peer whose digest has differed lately. It is asked first, since a random one may lack the same updates. */
    private Optional<Address> differingPeer(ProtocolContext context) {
        return Optional.ofNullable(unexplained)
                .filter(compared -> context.nowNanos() - compared.sentNanos <= TARGET_TIMEOUT_PERIODS * periodNanos)
                .map(DigestCompared::peer);
    }

    private void confirm(Address peer, long asOfNanos) {
        confirmedNanos = Math.max(confirmedNanos, asOfNanos);
        if (target != null && target.peer.equals(peer) && target.askedNanos <= asOfNanos) target = null;
    }

    // Backs off while nobody responds, so that an overloaded cluster gets no extra load.
    private long nextRequestNanos() {
        if (target != null) return Math.max(lastAskedNanos, target.renewedNanos) + periodNanos;
        long retryNanos =
                Math.clamp((lastAskedNanos - confirmedNanos) / 4, periodNanos / 2, MAX_RETRY_PERIODS * periodNanos);
        return Math.max(confirmedNanos + ASK_AFTER_PERIODS * periodNanos, lastAskedNanos + retryNanos);
    }

    private void ask(List<Address> peers, ProtocolContext context, List<Effect<StalenessMessage>> effects) {
        lastAskedNanos = context.nowNanos();
        unexplained = null;
        for (Address peer : peers) {
            lastAsked = peer;
            if (outstanding.size() == MAX_OUTSTANDING) outstanding.removeFirst();
            outstanding.add(new Asked(peer, lastAskedNanos));
            effects.add(new Effect.Send<>(peer, request(lastAskedNanos)));
        }
    }

    private Request request(long askedNanos) {
        int buckets = Integer.highestOneBit(
                Math.clamp(state.activeOrigins() / ORIGINS_PER_BUCKET, 1, StalenessMessage.MAX_BUCKETS));
        return new Request(askedNanos, state.bucketHashes(buckets));
    }

    private void onResponse(Address from, Response response, long nowNanos) {
        if (!outstanding.remove(new Asked(from, response.askedNanos()))) return;
        List<SequenceRange> missing = new ArrayList<>(response.ranges());

        missing.removeIf(state::isSettled);
        if (missing.isEmpty()) confirm(from, response.askedNanos());
        else if (target == null) target = new Target(from, response.askedNanos(), nowNanos, missing);
        else if (target.peer.equals(from) && target.askedNanos <= response.askedNanos()) {
            // A later response does not move the target, or a node would never catch up with a busy cluster.
            Set<Long> sources = new HashSet<>(); // never iterated
            for (SequenceRange range : missing) sources.add(range.source());
            target.missing.removeIf(range -> !sources.contains(range.source())); // the peer has dropped them
            target = new Target(from, target.askedNanos, nowNanos, target.missing);
        }
    }

    private void checkTarget(long nowNanos) {
        if (target == null) return;
        // Progress renews the target, since asking again costs a new node a list of all origins.
        if (target.missing.removeIf(state::isSettled))
            target = new Target(target.peer, target.askedNanos, nowNanos, target.missing);
        if (target.missing.isEmpty()) confirm(target.peer, target.askedNanos);
        else if (nowNanos - target.renewedNanos > TARGET_TIMEOUT_PERIODS * periodNanos)
            target = null; // the peer may be gone
    }

    private void publishChange(long nowNanos, List<Effect<StalenessMessage>> effects) {
        long stalenessNanos = nowNanos - currentAsOfNanos();
        if (nowNanos - peersSinceNanos < ASK_AFTER_PERIODS * periodNanos) return; // they could not confirm it yet
        // With hysteresis, so that a node near the limit does not fill the log.
        if (isLagging ? stalenessNanos > ASK_AFTER_PERIODS * periodNanos : stalenessNanos < laggingAfterNanos()) return;
        isLagging = !isLagging;
        effects.add(new Effect.Publish<>(new NodeEvent.LagChanged(isLagging, stalenessNanos)));
    }
}
