package dev.grapevine.swim;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import dev.grapevine.swim.Message.Update.Left.Cause;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Decides which failed members are gone for good, so that they are listed as left and count for nothing: those whose
 * address another member has taken, and those that the platform's listing has dropped. The second is no proof of death,
 * since a force-deleted pod may run on. Like any member that left, such a process can refute it and return.
 */
final class Departures {
    private final MembershipContext context;
    private final MemberList memberList;
    private final Map<String, Address> unlisted = new LinkedHashMap<>(); // by name; they are gone once they fail
    private Set<Address> listed = Set.of(); // never iterated in order

    Departures(MembershipContext context, MemberList memberList) {
        this.context = context;
        this.memberList = memberList;
    }

    /** Handles a complete listing that includes this node. It may cover only some of the cluster's applications. */
    void onListing(Set<Address> next) {
        Set<Address> before = listed;
        listed = next;
        if (next.containsAll(before)) return;
        List<Member> unheard = new ArrayList<>();
        boolean coversCluster = true;
        for (int row = 0; row < context.table.size(); row++) {
            Member member = context.table.member(row);
            if (row == context.self.row || member.status() == Status.LEFT || isIn(next, member)) continue;
            if (isIn(before, member)) unlisted.put(member.name(), member.address());
            else if (context.table.state(row).ackedNanos < 0) unheard.add(member);
            else coversCluster &= unlisted.containsKey(member.name());
        }
        // These ended before this node's first listing, and those who saw them listed may have ended since.
        if (coversCluster) for (Member member : unheard) unlisted.put(member.name(), member.address());
    }

    private static boolean isIn(Set<Address> addresses, Member member) {
        return member.addresses().stream().anyMatch(addresses::contains);
    }

    void onProbeInterval() {
        onAck(context.self.member, context.nowNanos);
        unlisted.entrySet().removeIf(entry -> {
            MemberState state = context.table.state(entry.getKey());
            if (state == null || !state.member.hasAddress(entry.getValue()) || isIn(listed, state.member)) return true;
            if (state.member.status() == Status.FAILED) memberList.remove(state, "", Cause.UNLISTED);
            return false; // it may refute that, and fail again
        });
    }

    /** Handles a member that has answered at its address to a probe of this time. */
    void onAck(Member holder, long probedNanos) {
        if (context.table.failed() == 0 || !holder.isLive()) return;
        for (MemberState state : context.table.addresses.failedAt(holder.address()))
            if (state.sinceNanos() <= probedNanos) memberList.remove(state, holder.name(), Cause.REPLACED);
    }
}
