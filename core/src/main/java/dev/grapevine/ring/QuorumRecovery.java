package dev.grapevine.ring;

import dev.grapevine.core.CoverageProbe;
import dev.grapevine.ring.Configuration.Entry;
import dev.grapevine.ring.Configuration.Process;
import dev.grapevine.ring.RingMembers.Live;
import dev.grapevine.ring.RingMessage.Poll;
import dev.grapevine.ring.RingMessage.PollReply;
import dev.grapevine.ring.RingMessage.Proposal;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Creates a configuration where no voters can: at a cold start, and after they have crashed or lost their memory. The model
 * is {@code models/recovery.pml}.
 *
 * <p>A poll first checks that the members are without a quorum and that those who do not reply cannot have one. In a second
 * poll the members give up their votes. When all leases that they may have granted have ended, they confirm that and form the
 * new configuration. Where the arbiter's record {@linkplain StoreRegister#decides decides}, the first poll only finds the members.
 */
final class QuorumRecovery {
    private static final long MS = 1_000_000;

    /** A new epoch lies this far above all known ones, which covers the changes that these members have missed. */
    static final long EPOCH_MARGIN = 1 << 20;

    private static final long EPOCHS_PER_MILLI = 1_000;
    // The year 2100. A wrong clock must not use up the epochs that fit into the tokens of locks.
    private static final long MAX_CLOCK_MILLIS = 4_102_444_800_000L;
    // The first member's turn comes after one such wait.
    private static final long STAGGER_NANOS = ClaimOwnership.SETTLE_NANOS;
    // Half the default lease: slower members could hardly keep one.
    private static final long POLL_TIMEOUT_NANOS = 2_000 * MS;

    private sealed interface State {}

    /** @param possibleSinceNanos since when the members would suffice */
    private record Idle(long possibleSinceNanos) implements State {
        static final Idle IMPOSSIBLE = new Idle(Long.MAX_VALUE);
    }

    private record Polling(Round round) implements State {}

    /** @param previous the processes that have replied in the round before */
    private record CollectingVotes(Round round, Votes waited, Set<Long> previous) implements State {}

    private record Waiting(long epoch, long untilNanos, Votes votes) implements State {}

    /** The processes that had given up their votes when a wait began, and the member list at that time. */
    private record Votes(Set<Long> processes, RingMembers members) {
        static final Votes NONE = new Votes(Set.of(), RingMembers.NONE);
    }

    private record Round(Poll poll, Set<String> asked, Map<String, PollReply> replies, long timeoutNanos) {}

    final DepartedProcesses departures = new DepartedProcesses();
    private final @Nullable StoreRegister store;
    private Configuration current = Configuration.NONE;
    private State state = Idle.IMPOSSIBLE;
    private long dueNanos;
    private @Nullable Obstacle obstacle;

    /** @param store null without an arbiter */
    QuorumRecovery(@Nullable StoreRegister store) {
        this.store = store;
    }

    void onConfiguration(Configuration next) {
        current = next;
        departures.onConfiguration(next);
        reset();
    }

    /** Called while this node needs no recovery. */
    void stop() {
        reset();
        dueNanos = Long.MAX_VALUE;
        obstacle = null;
    }

    private void reset() {
        state = Idle.IMPOSSIBLE;
    }

    /** Returns why the ring cannot be recovered; null if it can. */
    @Nullable
    Obstacle obstacle() {
        return obstacle;
    }

    private boolean storeDecides() {
        return store != null && store.decides();
    }

    /** Applies the conditions for a recovery by these members. */
    private @Nullable Obstacle obstacle(
            Set<String> present, int expected, boolean haveArbiters, RingMembers members, RingContext context) {
        if (storeDecides()) return null;
        Set<String> missing = new TreeSet<>(departures.remaining());
        missing.removeAll(present);
        // Any one of them can go on with its own arbiter.
        if (current.hasArbiter() && !missing.isEmpty()) return new Obstacle.MayRunAt(missing);
        for (String member : participants(members)) if (!present.contains(member)) missing.add(member);
        // With arbiters, a majority is needed only against a ring that runs without one.
        boolean isFirstStart = haveArbiters
                && missing.isEmpty()
                && (current.hasArbiter() || current.voters().isEmpty());
        if (isFirstStart && (expected == 1 || !context.node().hasSilentSeeds())) return null;
        for (String member : members.failed()) if (!present.contains(member)) missing.add(member);
        boolean isTooFew = present.size() < Configuration.majority(expected);
        if (isTooFew)
            return isFirstStart
                    ? Obstacle.Plain.FIRST_START
                    : new Obstacle.TooFew(Configuration.majority(expected), present.size(), missing);
        return missing.size() < Configuration.majority(Configuration.targetVotersFor(expected, context.limits()))
                        && haveLastVoters(present)
                ? null
                : new Obstacle.MayRunAt(missing);
    }

    /** Returns whether these include a majority of the last voters by name. The last one that left breaks a tie. */
    private boolean haveLastVoters(Set<String> present) {
        List<String> voters = current.voters().stream()
                .filter(voter -> present.contains(voter.name()) || !departures.contains(voter))
                .map(Process::name)
                .toList();
        long votes = voters.stream().filter(present::contains).count();
        String leaver = current.lastLeaver();
        if (2 * votes == voters.size() && present.contains(leaver) && !voters.contains(leaver)) votes++;
        return voters.isEmpty() || votes >= Configuration.majority(voters.size());
    }

    private static Set<String> participants(RingMembers members) {
        Set<String> names = LinkedHashSet.newLinkedHashSet(members.live().size());
        for (Live member : members.live()) if (member.ring().expected() > 0) names.add(member.name());
        return names;
    }

    /** Called while this node takes part but reaches no quorum. */
    void advance(int expected, RingMembers members, RingContext context) {
        long now = context.nowNanos();
        if (now < dueNanos && dueNanos != Long.MAX_VALUE) return;
        dueNanos = now + MemberLease.RETRY_NANOS;
        departures.gossip(members, context);
        switch (state) {
            case Idle idle -> startIfDue(idle, Math.max(expected, members.expected()), members, context);
            case Polling(Round round) -> {
                if (hasEnded(round, context)) endPoll(round, members, context);
            }
            case CollectingVotes collecting -> {
                if (hasEnded(collecting.round, context)) endVote(collecting, members, context);
            }
            case Waiting(long epoch, long untilNanos, Votes votes) -> {
                if (now < untilNanos) dueNanos = Math.min(dueNanos, untilNanos);
                else state = new CollectingVotes(start(epoch, participants(members), context), votes, votes.processes);
            }
        }
    }

    private void startIfDue(Idle idle, int expected, RingMembers members, RingContext context) {
        long now = context.nowNanos();
        // This takes O(N) time, so a member whose turn is far off does it less often.
        dueNanos = Math.max(dueNanos, now + members.indexOf(context.selfName()) * 2 * MS);
        Set<String> present = participants(members);
        obstacle = Obstacle.ofMembership(context.node());
        if (obstacle == null) obstacle = obstacle(present, expected, store != null, members, context);
        if (obstacle == null && awaitsSeeds(context)) obstacle = Obstacle.Plain.SEEDS;
        long sinceNanos = obstacle == null ? Math.min(idle.possibleSinceNanos, now) : Long.MAX_VALUE;
        state = new Idle(sinceNanos);
        if (store != null && (obstacle == null || !store.works()) && store.obstacle(now) instanceof Obstacle waiting)
            obstacle = waiting;
        if (obstacle != null) return;
        long ahead = present.stream()
                .takeWhile(name -> !name.equals(context.selfName()))
                .count();
        // The few who take over may still list all the others as live.
        double turn = storeDecides() ? 2 * StrictMath.log1p((double) ahead) : ahead;
        long firstNanos = Math.max(sinceNanos + STAGGER_NANOS, store == null ? 0 : store.expiryNanos());
        if (now - firstNanos >= turn * STAGGER_NANOS) state = new Polling(start(0, present, context));
    }

    /** Returns whether this node knows no configuration, and may have joined only a part of the cluster. */
    boolean awaitsSeeds(RingContext context) {
        return current.epoch() == 0 && context.node().isAwaitingSeeds() && !storeDecides();
    }

    private Round start(long nextEpoch, Set<String> asked, RingContext context) {
        int arbiter = store == null ? Attributes.NO_ARBITER : store.id();
        Poll poll = new Poll(context.random().nextLong(), current.epoch(), nextEpoch, arbiter);
        for (String member : asked) context.send(member, poll);
        return new Round(poll, asked, new TreeMap<>(), context.nowNanos() + POLL_TIMEOUT_NANOS);
    }

    /** Asks again if the round has not ended. */
    private static boolean hasEnded(Round round, RingContext context) {
        if (round.replies.size() == round.asked.size() || context.nowNanos() >= round.timeoutNanos) return true;
        for (String member : round.asked) if (!round.replies.containsKey(member)) context.send(member, round.poll);
        return false;
    }

    void onReply(PollReply reply, RingContext context) {
        Round round = state instanceof Polling polling
                ? polling.round
                : state instanceof CollectingVotes collecting ? collecting.round : null;
        if (round == null
                || reply.pollId() != round.poll.id()
                || !round.asked.contains(reply.process().name())) return;
        round.replies.put(reply.process().name(), reply);
        boolean isRefused = reply.waitMillis() == PollReply.BUSY && !(storeDecides() && state instanceof Polling);
        if (isRefused) CoverageProbe.RECOVERY_REFUSED.hit();
        if (isRefused || reply.epoch() > current.epoch()) reset();
        else if (round.replies.size() == round.asked.size()) dueNanos = context.nowNanos();
    }

    private boolean suffice(Collection<PollReply> replies, RingMembers members, RingContext context) {
        Set<String> names = new TreeSet<>();
        int expected = 1;
        int votersWithMemory = 0;
        for (PollReply reply : replies) {
            names.add(reply.process().name());
            expected = Math.max(expected, reply.attributes().expected());
            if (current.voterIndex(reply.process().id()) >= 0) votersWithMemory++;
        }
        return names.contains(context.selfName())
                && (current.hasArbiter() || votersWithMemory < current.paxosQuorum())
                && obstacle(names, expected, haveArbiters(replies), members, context) == null;
    }

    private static boolean haveArbiters(Collection<PollReply> replies) {
        return replies.stream().allMatch(reply -> reply.attributes().arbiter() != Attributes.NO_ARBITER);
    }

    private void endPoll(Round round, RingMembers members, RingContext context) {
        reset();
        if (!suffice(round.replies.values(), members, context)) return;
        long highestToken = store == null ? 0 : store.client.record().epoch();
        for (PollReply reply : round.replies.values()) highestToken = Math.max(highestToken, reply.highestToken());
        long epoch = epochFrom(highestToken + EPOCH_MARGIN, context);
        if (storeDecides()) commit(epoch, round.replies, context);
        else state = new CollectingVotes(start(epoch, round.replies.keySet(), context), Votes.NONE, Set.of());
    }

    /** The wall clock keeps tokens growing when all memory is lost, and chance separates simultaneous attempts. */
    private static long epochFrom(long lowest, RingContext context) {
        return Math.max(lowest, Math.min(context.node().epochMillis(), MAX_CLOCK_MILLIS) * EPOCHS_PER_MILLI)
                + context.random().nextLong(EPOCHS_PER_MILLI);
    }

    /**
     * Members that came during the wait are in the first configuration too, or it might stop at the first crash. They may
     * come from a ring that another recovery has made meanwhile. There is none if those that have waited still suffice, under
     * the same ids, in a round that began after the latecomers had replied.
     */
    private void endVote(CollectingVotes collecting, RingMembers members, RingContext context) {
        reset();
        Map<String, PollReply> replies = collecting.round.replies;
        if (storeDecides() || !suffice(replies.values(), members, context)) return;
        long epoch = collecting.round.poll.nextEpoch();
        Set<Long> processes = new TreeSet<>();
        List<PollReply> confirmed = new ArrayList<>();
        int waitMillis = 0;
        for (PollReply reply : replies.values()) {
            processes.add(reply.process().id());
            if (collecting.waited.processes.contains(reply.process().id())) confirmed.add(reply);
            waitMillis = Math.max(waitMillis, reply.waitMillis());
        }
        if (!suffice(confirmed, collecting.waited.members, context)) {
            long untilNanos = context.nowNanos() + waitMillis * MS;
            state = new Waiting(epoch, untilNanos, new Votes(processes, members));
            dueNanos = Math.min(dueNanos, untilNanos);
        } else if (!collecting.previous.containsAll(processes)) {
            CoverageProbe.RECOVERY_JOINED_LATE.hit();
            state = new CollectingVotes(start(epoch, replies.keySet(), context), collecting.waited, processes);
        } else commit(epochFrom(epoch, context), replies, context); // a later recovery may have come and gone
    }

    private void commit(long epoch, Map<String, PollReply> replies, RingContext context) {
        List<Entry> entries = new ArrayList<>();
        for (PollReply reply : replies.values())
            entries.add(new Entry(reply.process(), reply.weight(), reply.attributes(), epoch, epoch));
        if (store == null || !storeDecides() && !haveArbiters(replies.values())) {
            if (current.epoch() > 0) CoverageProbe.RING_RECOVERED.hit();
            new Proposal(ConfigurationDelta.of(Planner.first(epoch, entries, context.limits())), List.of())
                    .announce(current, context);
        } else if (context.nowNanos() >= store.expiryNanos()) {
            if (storeDecides()) CoverageProbe.RING_TAKEN_OVER.hit();
            Process self =
                    Objects.requireNonNull(replies.get(context.selfName())).process();
            entries.removeIf(entry -> entry.attributes().arbiter() != store.id() && entry.id() != self.id());
            store.takeOver(
                    Planner.first(epoch, entries, context.limits()).keptBy(store.id(), self, context.limits()),
                    context.nowNanos());
        }
    }

    long nextDeadlineNanos() {
        return dueNanos;
    }
}
