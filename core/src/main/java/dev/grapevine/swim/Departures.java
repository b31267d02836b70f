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
    /** Twice Kubernetes' default grace period: a member that runs unlisted for longer is not shutting down. */
    private static final long MAX_TERMINATION_NANOS = 60_000_000_000L;

    private final MembershipContext context;
    private final MemberUpdates memberUpdates;
    private final Map<String, Address> unlisted = new LinkedHashMap<>(); // by name; they are gone once they fail
    private Set<Address> listed = Set.of(); // never iterated in order

    Departures(MembershipContext context, MemberUpdates memberUpdates) {
        this.context = context;
        this.memberUpdates = memberUpdates;
    }

    /**
     * Handles a fresh listing that includes this node.
     *
     * @param coversAll whether it should have all members. It may still lack another application of the cluster
     */
    void onListing(Set<Address> next, boolean coversAll) {
        List<MemberState> neverListed = new ArrayList<>();
        for (int row = 0; row < context.table.size(); row++) {
            Member member = context.table.member(row);
            if (row == context.self.row || member.status() == Status.LEFT || isIn(next, member)) continue;
            if (isIn(listed, member)) unlisted.put(member.name(), member.address());
            else if (coversAll && !unlisted.containsKey(member.name())) neverListed.add(context.table.state(row));
        }
        listed = next;
        for (MemberState state : neverListed) state.unlistedNanos = Math.min(state.unlistedNanos, context.nowNanos);
        if (neverListed.stream()
                .noneMatch(state ->
                        state.member.isLive() || state.sinceNanos() - state.unlistedNanos > MAX_TERMINATION_NANOS))
            for (MemberState state : neverListed) memberUpdates.remove(state, "", Cause.UNLISTED);
    }

    private static boolean isIn(Set<Address> addresses, Member member) {
        return member.addresses().stream().anyMatch(addresses::contains);
    }

    void onProbeInterval() {
        onAck(context.self.member, context.nowNanos);
        unlisted.entrySet().removeIf(entry -> {
            MemberState state = context.table.state(entry.getKey());
            if (state == null || !state.member.hasAddress(entry.getValue()) || isIn(listed, state.member)) return true;
            if (state.member.status() == Status.FAILED) memberUpdates.remove(state, "", Cause.UNLISTED);
            return false; // it may refute that, and fail again
        });
    }

    /** Handles a member that has answered at its address to a probe of this time. */
    void onAck(Member holder, long probedNanos) {
        if (context.table.failed() == 0 || !holder.isLive()) return;
        for (MemberState state : context.table.addresses.failedAt(holder.address()))
            if (state.sinceNanos() < probedNanos && !state.member.name().equals(holder.name()))
                memberUpdates.remove(state, holder.name(), Cause.REPLACED);
    }
}
