package dev.grapevine.sim.scenario;

import dev.grapevine.membership.Evidence;
import dev.grapevine.membership.Member;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * A machine's current membership view, independent of its protocol.
 *
 * @param liveMembers the number of members that the node considers alive, including itself
 * @param digest equal for machines with equal views
 * @param isLeaving whether the node has started a graceful leave
 * @param all supplies all known members
 * @param evidence returns the evidence for a member's status; empty for an unknown member
 */
record MembershipView(
        int liveMembers,
        int digest,
        boolean isLeaving,
        Supplier<List<Member>> all,
        Function<String, List<Evidence>> evidence) {
    List<Member> members() {
        return all.get();
    }

    List<Evidence> why(String member) {
        return evidence.apply(member);
    }
}
