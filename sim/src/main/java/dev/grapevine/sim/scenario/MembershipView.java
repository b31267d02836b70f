package dev.grapevine.sim.scenario;

import dev.grapevine.membership.Evidence;
import dev.grapevine.membership.Member;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * A machine's present view of the members, for any protocol.
 *
 * @param liveMembers members that the node sees alive, itself included
 * @param digest equal for machines with equal views
 * @param isLeaving whether the node has announced that it leaves
 * @param all the members that the node knows
 * @param evidence why a member has its status; empty for an unknown member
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
