package dev.grapevine.state;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Member;
import java.util.ArrayList;
import java.util.List;

/** Asks some members which of two histories that cannot be merged they have. The side with fewer members gives way. */
final class HistoryPoll {
    // Where a third of a large cluster has the other history, one in fifty of the rest finds it the larger.
    private static final int MAX_ASKED = 32;

    final Address rivalAddress;
    private final Lineage rival;
    long untilNanos;
    boolean isConceded;
    private final ReplicaContext context;
    private final List<Address> awaited = new ArrayList<>();
    private int lead; // of the rival. It and this node cancel out
    private String firstVoter; // by name, whose side wins a tie unless just one has come from its disks
    private boolean winsTie;

    HistoryPoll(Address from, Lineage rival, ReplicaContext context) {
        rivalAddress = from;
        this.rival = rival;
        this.context = context;
        untilNanos = context.nowNanos + context.settings.collectNanos();
        firstVoter = context.nodeStateOrigin.node();
        onVoter(from, true);
        List<Address> others = new ArrayList<>(context.members.livePeers());
        others.remove(from);
        while (awaited.size() < MAX_ASKED && !others.isEmpty())
            awaited.add(others.remove(context.random.nextInt(others.size())));
    }

    List<Address> awaited() {
        return awaited;
    }

    void onReply(Address from, Lineage reply, Lineage own) {
        if (!awaited.remove(from)) return;
        if (reply.rank() < own.rank()) return; // it follows whomever it has met last
        boolean isForRival = reply.sharesHistoryWith(rival);
        if (isForRival == reply.sharesHistoryWith(own)) return; // it has a third history, or none
        lead += isForRival ? 1 : -1;
        onVoter(from, isForRival);
    }

    private void onVoter(Address voter, boolean isForRival) {
        for (Member member : context.members.live())
            if (member.hasAddress(voter) && member.name().compareTo(firstVoter) < 0) {
                firstVoter = member.name();
                winsTie = isForRival;
            }
    }

    /** Returns whether the rival has won, whatever the silent members have. */
    boolean isLost(Lineage own) {
        boolean isResumed = own.resumedMillis() != 0;
        boolean losesTie = isResumed == (rival.resumedMillis() != 0) ? winsTie : isResumed;
        return lead > awaited.size() || lead == 0 && awaited.isEmpty() && losesTie;
    }
}
