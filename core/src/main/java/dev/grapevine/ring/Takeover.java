package dev.grapevine.ring;

import dev.grapevine.core.Address;
import dev.grapevine.ring.RingMessage.PollReply;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * The arbiter's part in a {@link Recovery}. Members without a quorum challenge the record. Voters that still have one
 * clear the challenge. If it stays for longer than their {@link TermLease}, one compare-and-set starts a new term.
 */
final class Takeover {
    private final ArbiterClient arbiter;
    private final LeaseTime leaseTime;
    private boolean hasChallenged;
    private boolean wasAnswered;

    Takeover(ArbiterClient arbiter, LeaseTime leaseTime) {
        this.arbiter = arbiter;
        this.leaseTime = leaseTime;
    }

    void challenge(RingContext context) {
        ArbiterRecord record = arbiter.record();
        if (!arbiter.mayWrite() || record.isChallenged()) return;
        wasAnswered = hasChallenged;
        hasChallenged = true;
        // A record that is missing may have been deleted under a running ring.
        if (record.term() == 0) record = new ArbiterRecord(0, 0, leaseTime, false, List.of(), 0);
        arbiter.write(record.withChallenge(true, context.random().nextLong()), context);
    }

    void reset() {
        hasChallenged = false;
        wasAnswered = false;
    }

    ArbiterRecord record() {
        return arbiter.record();
    }

    /** Returns why the challenge has not succeeded; empty if it has. */
    String blocker(long nowNanos) {
        if (!arbiter.error().isEmpty()) return "no quorum, and " + arbiter.error();
        if (record().isChallenged()
                && nowNanos - arbiter.firstSeenNanos()
                        >= LeaseTime.withDrift(record().leaseTime().termNanos())) return "";
        return wasAnswered
                ? "no quorum: according to the arbiter, it runs on members that this node cannot reach"
                : "no quorum: waiting to take over through the arbiter";
    }

    /**
     * Returns why these members may not take over; empty if they may. The ring may be running without the arbiter,
     * unless it misses one of them or its voters are gone.
     */
    String blocker(Map<String, PollReply> replies, RingMembers members, RingContext context) {
        if (replies.values().stream().anyMatch(reply -> reply.hadEntry() && reply.epoch() >= record().epoch()))
            return "";
        List<String> running = new ArrayList<>();
        for (Address voter : record().voters()) {
            boolean isSilent = members.live().stream()
                    .anyMatch(live -> live.member().hasAddress(voter) && !replies.containsKey(live.name()));
            if (isSilent || context.node().mayBeUnreachableAt(voter)) running.add(voter.toString());
        }
        return running.isEmpty()
                ? ""
                : "no quorum: its last voters may still run at " + RingMembers.list(running)
                        + "; if they have stopped, delete their pods or the arbiter's record";
    }

    /** Tries to replace the {@link #record}. Until the new voters update it, anybody may take over again. */
    void claim(long term, RingContext context) {
        arbiter.write(
                new ArbiterRecord(
                        term,
                        term - 1,
                        leaseTime,
                        false,
                        List.of(),
                        context.random().nextLong()),
                context);
    }

    boolean isCalling() {
        return arbiter.isCalling();
    }
}
