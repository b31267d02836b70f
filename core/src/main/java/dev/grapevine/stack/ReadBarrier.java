package dev.grapevine.stack;

import dev.grapevine.core.Address;
import dev.grapevine.core.Command;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import dev.grapevine.protocol.Protocol.Effect;
import dev.grapevine.protocol.ProtocolContext;
import dev.grapevine.protocol.SequenceRange;
import dev.grapevine.protocol.TimedOut;
import dev.grapevine.state.StateReplica;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Waits until this node has all the replicated state that a majority of the members had when it was asked to. That is the read
 * phase of a quorum register (Attiya, Bar-Noy and Dolev, 1995) without the write-back, so it is not linearizable.
 *
 * <p>All live members are asked, since a write may have reached only one. Calls that arrive during a round share the next.
 * Each {@link Goal} has a barrier of its own, so that no call times out behind a round that waits for more than it does.
 *
 * <p>Timeouts count only the time in which this process runs, and can hear a response.
 */
public final class ReadBarrier {
    /** What a call waits for. */
    public enum Goal {
        /** Responses from {@link StateReplica#minLiveMembers} members. */
        CONTACT,
        /** The state of all members that respond, who must be a majority. */
        MAJORITY_STATE,
        /** The state of all members that respond. They may be a minority unless this node was just paused, and none if it is isolated. */
        REACHABLE_STATE
    }

    /** Completes with true, or with a {@link TimedOut}. */
    public record Await(Goal goal, long timeoutNanos) implements Command, StalenessTracker.Call {}

    private static final long CHECK_NANOS = 5_000_000; // no input announces that state has arrived
    private static final long RETRY_NANOS = 250_000_000;
    private static final long STRAGGLER_NANOS = 2 * RETRY_NANOS; // after that, a majority is enough
    private static final long SILENCE_NANOS = 4 * RETRY_NANOS; // after that, a minority is enough for REACHABLE_STATE
    private static final long ROUND_NANOS =
            8 * RETRY_NANOS; // then it starts over: a peer may have dropped what it reported

    private static final int MAX_NAMED_PEERS = 10;

    /** @param deadlineNanos by {@link #runningNanos} */
    private record Waiter(long id, long deadlineNanos) {}

    private final Goal goal;
    private final StateReplica state;
    private final LongFunction<StalenessMessage> request;
    private final List<Waiter> current = new ArrayList<>();
    private final List<Waiter> next = new ArrayList<>();
    private final Set<Address> responded = new LinkedHashSet<>();
    private final Set<SequenceRange> missing = new LinkedHashSet<>();
    private long startNanos = -1; // identifies the round
    private long retryNanos;
    private long caughtUpNanos = Long.MIN_VALUE;
    private int minLive;
    private long runningNanos; // a clock that stands still in a pause
    private long startRunningNanos;
    private long lastInputNanos;

    private long nextDeadlineNanos = Long.MAX_VALUE;

    ReadBarrier(Goal goal, StateReplica state, LongFunction<StalenessMessage> request) {
        this.goal = goal;
        this.state = state;
        this.request = request;
    }

    long nextDeadlineNanos() {
        return nextDeadlineNanos;
    }

    /** Returns the latest time as of which this node has had a majority's state. */
    long caughtUpNanos() {
        return caughtUpNanos;
    }

    void add(long id, Await call, long nowNanos) {
        advanceClock(nowNanos);
        next.add(new Waiter(id, runningNanos + Math.clamp(call.timeoutNanos, 0, Long.MAX_VALUE / 4)));
        if (current.isEmpty()) nextDeadlineNanos = nowNanos;
    }

    void onResponse(Address from, StalenessMessage.Response response, ProtocolContext context) {
        if (current.isEmpty() || response.askedNanos() != startNanos || !responded.add(from)) return;
        for (SequenceRange range : response.ranges()) if (!state.isSettled(range)) missing.add(range);
        if (responded.size() + 1 >= context.liveMembers() || responded.size() + 1 == minLive)
            nextDeadlineNanos = context.nowNanos();
    }

    void advance(ProtocolContext context, List<Effect<StalenessMessage>> effects) {
        long nowNanos = context.nowNanos();
        if (nowNanos < nextDeadlineNanos) return;
        advanceClock(nowNanos);
        if (current.isEmpty() || nowNanos - startNanos >= ROUND_NANOS) startRound(nowNanos);
        List<Member> peers = context.freshSnapshot().members().stream()
                .filter(member -> member.status() != Status.LEFT
                        && !member.name().equals(context.self().name()))
                .toList();
        List<Member> silent = peers.stream()
                .filter(peer -> !peer.isLive() || !responded.contains(peer.address()))
                .toList();
        String obstacle = obstacle(peers.size() + 1, silent, context);
        minLive = state.minLiveMembers(peers.size() + 1, nowNanos);
        boolean hasContact = peers.size() + 1 - silent.size() >= minLive && !context.hasStartedInMinority();
        boolean comparesState = goal != Goal.CONTACT; // the hashes and versions grow with the cluster
        if (comparesState && obstacle.isEmpty()) caughtUpNanos = Math.min(startNanos, nowNanos);
        boolean trustsSilence = runningNanos - startRunningNanos >= SILENCE_NANOS && canJudgeSilence(context);
        boolean hasReachableState =
                missing.isEmpty() && (trustsSilence || silent.stream().noneMatch(Member::isLive));
        boolean isReached = switch (goal) {
            case CONTACT -> hasContact;
            case MAJORITY_STATE -> obstacle.isEmpty();
            case REACHABLE_STATE -> obstacle.isEmpty() || hasReachableState;
        };
        complete(current, waiter -> isReached, true, effects);
        if (current.isEmpty()) {
            nextDeadlineNanos = next.isEmpty() ? Long.MAX_VALUE : nowNanos;
            advance(context, effects);
            return;
        }
        if (nowNanos >= retryNanos) {
            StalenessMessage message =
                    comparesState ? request.apply(startNanos) : new StalenessMessage.Ping(startNanos);
            for (Member peer : silent) if (peer.isLive()) effects.add(new Effect.Send<>(peer.address(), message));
            retryNanos = nowNanos + RETRY_NANOS;
        }
        TimedOut timedOut = new TimedOut(
                obstacle,
                Stream.concat(silent.stream().map(Member::name), context.unmetPeers().stream())
                        .toList());
        for (List<Waiter> waiters : List.of(current, next))
            complete(waiters, waiter -> waiter.deadlineNanos <= runningNanos, timedOut, effects);
        nextDeadlineNanos = current.isEmpty() && next.isEmpty()
                ? Long.MAX_VALUE
                : missing.isEmpty() ? retryNanos : nowNanos + CHECK_NANOS;
    }

    /**
     * If nobody responds, the responses may be queued behind this node's own backlog. After a pause, those that do respond may
     * have shared it, as the pods of one machine do, and have missed the same writes.
     */
    private boolean canJudgeSilence(ProtocolContext context) {
        return responded.isEmpty() ? context.isIsolated() : !context.wasPausedRecently();
    }

    /** While a call waits, the barrier is due within the time of a retry, so a longer gap is a pause. */
    private void advanceClock(long nowNanos) {
        runningNanos += Math.clamp(nowNanos - lastInputNanos, 0, RETRY_NANOS);
        lastInputNanos = nowNanos;
    }

    private static void complete(
            List<Waiter> waiters, Predicate<Waiter> isDone, Object result, List<Effect<StalenessMessage>> effects) {
        for (Waiter waiter : waiters) if (isDone.test(waiter)) effects.add(new Effect.Complete<>(waiter.id, result));
        waiters.removeIf(isDone);
    }

    private void startRound(long nowNanos) {
        current.addAll(next);
        next.clear();
        responded.clear();
        missing.clear();
        startNanos = Math.max(startNanos + 1, nowNanos);
        startRunningNanos = runningNanos;
        retryNanos = nowNanos;
    }

    /** Returns what the round still waits for; empty if nothing. */
    private String obstacle(int listed, List<Member> silent, ProtocolContext context) {
        missing.removeIf(state::isSettled);
        if (context.hasStartedInMinority()) return describeMinority(context.awaitedPeers());
        boolean awaitsStragglers = runningNanos - startRunningNanos < STRAGGLER_NANOS
                && silent.stream().anyMatch(Member::isLive);
        int responders = listed - silent.size();
        int members = listed + context.unmetPeers().size();
        if (2 * responders <= members || awaitsStragglers)
            return "only " + responders + " of " + members + " members have responded";
        return missing.isEmpty() ? "" : "this node lacks writes that others have";
    }

    private static String describeMinority(List<String> awaitedPeers) {
        if (awaitedPeers.isEmpty())
            return "too few of the seeds have responded since the start"
                    + " (take seeds that are gone for good out of the settings, and restart)";
        int named = Math.min(awaitedPeers.size(), MAX_NAMED_PEERS);
        return "too few of this node's earlier peers have responded since the start (if they are gone for good, run"
                + " grapevine force-leave " + String.join(" ", awaitedPeers.subList(0, named))
                + (named < awaitedPeers.size() ? ", and so on for " + (awaitedPeers.size() - named) + " more)" : ")");
    }
}
