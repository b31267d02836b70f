package dev.grapevine.ring;

import dev.grapevine.core.Address;
import dev.grapevine.core.CoverageProbe;
import dev.grapevine.internal.Invariant;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent.Kind;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.membership.Status;
import dev.grapevine.ring.Configuration.Entry;
import dev.grapevine.ring.Configuration.Process;
import dev.grapevine.ring.RingMembers.Live;
import dev.grapevine.ring.RingMessage.Commit;
import dev.grapevine.ring.RingMessage.Departed;
import dev.grapevine.ring.RingMessage.Poll;
import dev.grapevine.ring.RingMessage.PollReply;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Creates a configuration where Paxos cannot: at a cold start, and after a majority of the voters has restarted and so
 * lost its memory. A poll first checks that the members are without a quorum and that those who do not reply cannot
 * have one. In a second poll the members give up their votes. When all leases that they may have granted have ended,
 * they form the new configuration. With an arbiter, a {@link Takeover} replaces the majority.
 */
final class QuorumRecovery {
    private static final long MS = 1_000_000;

    /** A new epoch lies this far above all known ones, which covers the changes that these members have missed. */
    static final long EPOCH_MARGIN = 1 << 20;

    private static final long EPOCHS_PER_MILLI = 1_000;
    // The first member's turn comes after one such wait.
    private static final long STAGGER_NANOS = ClaimOwnership.SETTLE_NANOS;
    // Half the default lease: slower members could hardly keep one.
    private static final long POLL_TIMEOUT_NANOS = 2_000 * MS;

    private enum Phase {
        IDLE,
        ASKING,
        COLLECTING_VOTES,
        WAITING,
        CLAIMING
    }

    private final @Nullable Takeover takeover;
    private final Map<String, Address> lastAddresses = new TreeMap<>(); // of processes that are not live
    private final Set<Long> departed = new TreeSet<>(); // processes known to have stopped for good
    private Configuration current = Configuration.NONE;
    private List<Process> processes = List.of(); // its voters and entries
    private Phase phase = Phase.IDLE;
    private long possibleSinceNanos = Long.MAX_VALUE;
    private long dueNanos;
    private long timeoutNanos;
    private Poll poll = new Poll(0, 0, 0);
    private final Set<String> asked = new TreeSet<>();
    private final Map<String, PollReply> replies = new TreeMap<>();
    private String waitReason = "";
    private String pollWaitReason = ""; // why the members of the last poll could not take over
    private boolean usesArbiter;
    private ArbiterRecord challenged = ArbiterRecord.NONE; // what the present poll is to replace

    /** @param takeover null without an arbiter */
    QuorumRecovery(@Nullable Takeover takeover) {
        this.takeover = takeover;
        usesArbiter = takeover != null;
    }

    /** Returns whether this node and all members of the last configuration have an arbiter. */
    boolean usesArbiter() {
        return usesArbiter;
    }

    void challenge(RingContext context) {
        if (takeover == null || !usesArbiter) return;
        if (phase == Phase.CLAIMING) takeover.onRecord();
        else takeover.challenge(context);
    }

    /** Called while this node needs no recovery. */
    void onQuorum() {
        reset();
        pollWaitReason = "";
        if (takeover != null) takeover.reset();
    }

    void onConfiguration(Configuration next) {
        current = next;
        pollWaitReason = "";
        processes = Stream.concat(
                        next.voters().stream(), next.entries().stream().map(Entry::process))
                .toList();
        if (!departed.isEmpty()) departed.retainAll(ids(process -> departed.contains(process.id())));
        lastAddresses.keySet().removeIf(name -> !hasProcess(name));
        usesArbiter = takeover != null && Configuration.haveArbiter(next.entries());
        reset();
    }

    /** Notes members that left or were forced to. One that was reaped or unlisted may only be partitioned. */
    void onMemberChanged(MemberChanged change) {
        if (change.kind() == Kind.LEFT && !change.evidence().source().isEmpty())
            onDeparted(change.member().name());
        Member member = change.member();
        if (member.status() == Status.ALIVE) noteReplaced(member);
        if (member.isLive()) lastAddresses.remove(member.name());
        else if (hasProcess(member.name())) lastAddresses.put(member.name(), member.address());
    }

    private boolean hasProcess(String name) {
        return current.indexOf(name) >= 0
                || current.voters().stream().anyMatch(voter -> voter.name().equals(name));
    }

    /** The proof of death may come after the member list has dropped a member on a presumption. */
    private void noteReplaced(Member successor) {
        lastAddresses.forEach((name, address) -> {
            if (address.equals(successor.address()) && !name.equals(successor.name())) onDeparted(name);
        });
    }

    /** Notes that this member has stopped for good. Returns whether the configuration has it. */
    boolean onDeparted(String name) {
        List<Long> ids = ids(process -> process.name().equals(name));
        departed.addAll(ids);
        return !ids.isEmpty();
    }

    void onDeparted(Departed message) {
        Set<Long> reported = new TreeSet<>(message.processes());
        departed.addAll(ids(process -> reported.contains(process.id())));
    }

    /** Returns the members of the configuration that are not known to have stopped for good. */
    List<String> remaining() {
        return processes.stream()
                .filter(process -> !departed.contains(process.id()))
                .map(Process::name)
                .distinct()
                .toList();
    }

    private List<Long> ids(Predicate<Process> filter) {
        return processes.stream().filter(filter).map(Process::id).toList();
    }

    /** Tells a random member which processes have left, since it may have joined later or missed it. */
    private void gossipDeparted(RingMembers members, RingContext context) {
        Live peer = departed.isEmpty() ? null : members.randomPeer(context);
        if (peer != null) context.send(peer.name(), new Departed(List.copyOf(departed)));
    }

    /** Abandons the attempt in progress. */
    void reset() {
        phase = Phase.IDLE;
        possibleSinceNanos = Long.MAX_VALUE;
    }

    /** Returns why the ring cannot be recovered; empty if it can. */
    String waitReason() {
        return waitReason.isEmpty() ? pollWaitReason : waitReason;
    }

    private String waitReason(Set<String> present, int expected, RingMembers members, long nowNanos) {
        return takeover != null && usesArbiter
                ? takeover.waitReason(nowNanos)
                : majorityWaitReason(present, expected, members);
    }

    /** Applies the three conditions for a recovery by these members. */
    private String majorityWaitReason(Set<String> present, int expected, RingMembers members) {
        Set<String> missing = new TreeSet<>(members.failed());
        for (Live member : members.live())
            if (member.ring().expected() > 0 && !present.contains(member.name())) missing.add(member.name());
        for (Process process : processes)
            if (!present.contains(process.name()) && !departed.contains(process.id())) missing.add(process.name());
        int voters = 0;
        int presentVoters = 0;
        for (Process voter : current.voters()) {
            if (departed.contains(voter.id()) && !present.contains(voter.name())) continue;
            voters++;
            if (present.contains(voter.name())) presentVoters++;
        }
        String leaver = current.lastLeaver();
        if (2 * presentVoters == voters
                && present.contains(leaver)
                && current.voters().stream().noneMatch(voter -> voter.name().equals(leaver))) presentVoters++;
        missing.removeAll(present);
        if (present.size() < Configuration.majority(expected))
            return tooFew(Configuration.majority(expected), present.size(), missing);
        if (missing.size() >= Configuration.majority(Configuration.targetVotersFor(expected))
                || voters > 0 && presentVoters < Configuration.majority(voters))
            return "no quorum: these unreachable members may have one: " + RingMembers.list(missing)
                    + "; if they are gone for good and the ring runs nowhere else, remove them with grapevine force-leave";
        return "";
    }

    static String tooFew(int needed, int reachable, Collection<String> missing) {
        return "no quorum: " + needed + " members are needed and " + reachable + " can be reached"
                + (missing.isEmpty() ? "" : "; missing: " + RingMembers.list(missing));
    }

    /** Called while this node takes part but reaches no quorum. */
    void advance(int expected, RingMembers members, RingContext context) {
        long now = context.nowNanos();
        if (now < dueNanos) return;
        dueNanos = now + MemberLease.RETRY_NANOS;
        gossipDeparted(members, context);
        switch (phase) {
            case IDLE -> startIfDue(expected, members, context);
            case ASKING, COLLECTING_VOTES -> {
                if (replies.size() == asked.size() || now >= timeoutNanos) endPoll(members, context);
                else sendPoll(context);
            }
            case WAITING, CLAIMING -> {
                if (now < timeoutNanos) pollLatecomers(members, context);
                else if (takeover == null || !usesArbiter || phase == Phase.CLAIMING && takeover.hasWon())
                    commit(members, context);
                else claim(takeover, context);
            }
        }
    }

    /** A ring that starts with a bare majority of its voters would stop at the first crash. Like any that join, they need not wait. */
    private void pollLatecomers(RingMembers members, RingContext context) {
        dueNanos = Math.min(dueNanos, timeoutNanos);
        if (usesArbiter) return;
        asked.clear();
        asked.addAll(present(members));
        sendPoll(context);
    }

    private static Set<String> present(RingMembers members) {
        Set<String> names = LinkedHashSet.newLinkedHashSet(members.live().size());
        for (Live member : members.live()) if (member.ring().expected() > 0) names.add(member.name());
        return names;
    }

    private void claim(Takeover arbiter, RingContext context) {
        if (phase == Phase.WAITING && arbiter.record().equals(challenged)) {
            phase = Phase.CLAIMING;
            Invariant.check(
                    poll.nextEpoch() > challenged.epoch(), "a takeover starts above the epoch in the arbiter's record");
            Invariant.check(challenged.isChallenged(), "a takeover replaces only a record that was challenged");
            arbiter.claim(poll.nextEpoch(), context);
        } else if (phase == Phase.WAITING || !arbiter.isCalling()) reset();
    }

    private void startIfDue(int expected, RingMembers members, RingContext context) {
        // This takes O(N) time, so a member whose turn is far off does it less often.
        dueNanos = Math.max(dueNanos, context.nowNanos() + members.indexOf(context.selfName()) * 2 * MS);
        Set<String> present = present(members);
        waitReason = RingProtocol.membershipWaitReason(context.node());
        if (waitReason.isEmpty())
            waitReason = waitReason(present, Math.max(expected, members.expected()), members, context.nowNanos());
        if (waitReason.isEmpty() && awaitsSeeds(context))
            waitReason = "waiting for seeds that may have started the ring already";
        possibleSinceNanos = waitReason.isEmpty() ? Math.min(possibleSinceNanos, context.nowNanos()) : Long.MAX_VALUE;
        if (!waitReason.isEmpty()) return;
        long ahead = present.stream()
                .takeWhile(name -> !name.equals(context.selfName()))
                .count();
        // The few who take over may still list all the others as live.
        double turn = usesArbiter ? 1 + 2 * StrictMath.log1p((double) ahead) : ahead + 1.0;
        if (context.nowNanos() - possibleSinceNanos < turn * STAGGER_NANOS) return;
        asked.clear();
        asked.addAll(present);
        startPoll(Phase.ASKING, 0, context);
    }

    /** Returns whether this node knows no configuration, and may have joined only a part of the cluster. */
    boolean awaitsSeeds(RingContext context) {
        return current.epoch() == 0 && context.node().isAwaitingSeeds();
    }

    private void startPoll(Phase next, long nextEpoch, RingContext context) {
        phase = next;
        poll = new Poll(context.random().nextLong(), current.epoch(), nextEpoch);
        timeoutNanos = context.nowNanos() + POLL_TIMEOUT_NANOS;
        replies.clear();
        sendPoll(context);
    }

    private void sendPoll(RingContext context) {
        for (String member : asked) if (!replies.containsKey(member)) context.send(member, poll);
    }

    void onReply(PollReply reply, RingContext context) {
        boolean isLatecomer = phase == Phase.WAITING && !usesArbiter && reply.waitMillis() != PollReply.BUSY;
        boolean isPolling = phase == Phase.ASKING || phase == Phase.COLLECTING_VOTES || isLatecomer;
        if (!isPolling
                || reply.pollId() != poll.id()
                || !asked.contains(reply.process().name())) return;
        replies.put(reply.process().name(), reply);
        if (reply.waitMillis() == PollReply.BUSY) CoverageProbe.RECOVERY_REFUSED.hit();
        if (isLatecomer) CoverageProbe.RECOVERY_JOINED_LATE.hit();
        if (reply.waitMillis() == PollReply.BUSY || reply.epoch() > current.epoch()) reset();
        else if (replies.size() == asked.size()) dueNanos = context.nowNanos();
    }

    private void endPoll(RingMembers members, RingContext context) {
        assert asked.containsAll(replies.keySet()) : "only members that were asked count in a recovery";
        int expected = 1;
        int votersWithMemory = 0;
        long highestToken = 0;
        long waitMillis = 0;
        for (PollReply reply : replies.values()) {
            expected = Math.max(expected, reply.attributes().expected());
            highestToken = Math.max(highestToken, reply.highestToken());
            waitMillis = Math.max(waitMillis, reply.waitMillis());
            if (current.voterIndex(reply.process().id()) >= 0) votersWithMemory++;
        }
        if (takeover != null && usesArbiter) {
            pollWaitReason = takeover.waitReason(replies, context);
            if (phase == Phase.ASKING) challenged = takeover.record();
            highestToken = Math.max(highestToken, challenged.epoch());
        }
        if (votersWithMemory >= current.paxosQuorum()
                || !pollWaitReason.isEmpty()
                || !waitReason(replies.keySet(), expected, members, context.nowNanos())
                        .isEmpty()) reset();
        else if (phase == Phase.ASKING) {
            // The wall clock keeps tokens growing when all memory is lost, and chance separates simultaneous attempts.
            long epoch = Math.max(highestToken + EPOCH_MARGIN, context.node().epochMillis() * EPOCHS_PER_MILLI);
            Invariant.check(epoch > highestToken, "a recovery starts above every token that its members know");
            asked.retainAll(replies.keySet());
            startPoll(Phase.COLLECTING_VOTES, epoch + context.random().nextLong(EPOCHS_PER_MILLI), context);
        } else {
            Invariant.check(
                    phase == Phase.COLLECTING_VOTES,
                    "the wait for old leases starts after the members have given up their votes");
            Invariant.check(
                    usesArbiter || replies.size() >= Configuration.majority(expected),
                    "without an arbiter, a recovery takes a majority of the expected members");
            phase = Phase.WAITING;
            timeoutNanos = context.nowNanos() + waitMillis * MS;
            dueNanos = Math.min(dueNanos, timeoutNanos);
        }
    }

    private void commit(RingMembers members, RingContext context) {
        Invariant.check(
                context.nowNanos() >= timeoutNanos, "a recovery waits until the leases of its members have ended");
        Invariant.check(poll.nextEpoch() > 0, "a recovery has collected votes for its epoch");
        Invariant.check(
                !usesArbiter || takeover != null && takeover.hasWon(),
                "with an arbiter, only the winner of its record recovers a ring");
        // Keys and votes are wasted on a member that has gone meanwhile.
        replies.keySet().removeIf(name -> members.live(name) == null);
        long epoch = poll.nextEpoch();
        List<Entry> entries = new ArrayList<>();
        for (PollReply reply : replies.values())
            entries.add(new Entry(reply.process(), reply.weight(), reply.attributes(), epoch, epoch));
        reset();
        if (entries.isEmpty()) return;
        if (!usesArbiter && current.epoch() > 0) CoverageProbe.RING_RECOVERED.hit();
        if (usesArbiter && current.epoch() > 0) CoverageProbe.RING_TAKEN_OVER.hit();
        Configuration first = Planner.first(epoch, entries);
        assert first.isValid() : "a configuration is sorted and has no more voters than its target";
        for (Process voter : first.voters()) context.send(voter.name(), new Commit(first));
        for (String top : first.nonVoters(context.limits()).top()) context.send(top, new Commit(first));
    }

    long nextDeadlineNanos() {
        return dueNanos;
    }
}
