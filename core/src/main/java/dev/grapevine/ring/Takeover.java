package dev.grapevine.ring;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.ring.RingMessage.PollReply;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The arbiter's part in a {@link QuorumRecovery}. Members without a quorum challenge the record. Voters that still have one
 * clear the challenge. If it stays for longer than their {@link TermLease}, one compare-and-set starts a new term.
 */
final class Takeover {
    private final ArbiterClient arbiter;
    private final LeaseTime leaseTime;
    private boolean hasChallenged;
    private boolean wasAnswered;
    private @Nullable ArbiterRecord claim;
    private boolean hasWon;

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
    String waitReason(long nowNanos) {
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
     * unless it misses one of them, or fewer than two processes are unaccounted for.
     */
    String waitReason(Map<String, PollReply> replies, RingContext context) {
        if (replies.values().stream().anyMatch(reply -> reply.hadEntry() && reply.epoch() >= record().epoch()))
            return "";
        if (record().term() != 0 && record().voters().isEmpty()) return "";
        List<Address> seeds = context.node().unreachableSeeds();
        if (seeds == null) return "no quorum, and the seed provider cannot tell whether its last members still run";
        Set<Address> missing = new TreeSet<>(seeds);
        Set<Address> voters = new TreeSet<>(record().voters());
        for (Member member : context.node().freshSnapshot().members()) {
            if (RingMembers.find(member, context.ringId()) != null && !replies.containsKey(member.name()))
                missing.add(member.address());
            else if (member.isLive()) voters.remove(member.address());
            else if (!voters.contains(member.address()))
                missing.remove(member.address()); // it belongs to another application
        }
        // While one voter may run, others that were force-deleted may run beside it.
        if (!Collections.disjoint(missing, voters)) missing.addAll(voters);
        return missing.size() < 2
                ? ""
                : "no quorum: it may still run at "
                        + RingMembers.list(
                                missing.stream().map(Address::toString).toList())
                        + "; if those have stopped, delete their pods, or remove them with grapevine force-leave";
    }

    /** Tries to replace the {@link #record}. Until the new voters update it, anybody may take over again. */
    void claim(long term, RingContext context) {
        claim = new ArbiterRecord(
                term, term - 1, leaseTime, false, List.of(), context.random().nextLong());
        hasWon = false;
        arbiter.write(claim, context);
    }

    /** Returns whether the record has been this node's own claim. Another's may have the same term. */
    boolean hasWon() {
        return hasWon;
    }

    void onRecord() {
        hasWon |= record().equals(claim);
    }

    boolean isCalling() {
        return arbiter.isCalling();
    }
}
