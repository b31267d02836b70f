package dev.grapevine.swim;

import dev.grapevine.membership.Member;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * Chooses gossip peers so that each zone hears from the others a few times per round, however large it is (hierarchical
 * gossip: van Renesse, Minsky, Hayden, Middleware 1998). A small zone cannot inform itself, so gossip to and from it stays uniform.
 */
record ZoneSampler(MembershipContext context) {
    private static final int MEMBERS_THAT_MAY_CROSS = 2; // of a zone in one round, on average

    /** Returns whether the live members are in several zones. A partial view cannot tell. */
    boolean hasSeveral() {
        return context.table.zones() > 1 && !context.settings.partialView();
    }

    /** Replaces most members of other zones in a uniform sample. */
    List<Member> preferOwnZone(List<Member> sample, RandomGenerator random) {
        if (!hasSeveral()) return sample;
        MemberTable table = context.table;
        List<Member> peers = new ArrayList<>(sample);
        String zone = context.self.member.zone();
        for (int i = 0; i < peers.size(); i++) {
            String other = peers.get(i).zone();
            int size = Math.min(table.liveIn(zone), table.liveIn(other));
            if (other.equals(zone) || size <= peers.size() || random.nextInt(size) < MEMBERS_THAT_MAY_CROSS) continue;
            peers.set(i, anotherOfOwnZone(peers, random));
        }
        return peers;
    }

    /** Samples up to {@code limit} distinct live peers of this node's zone, those that started first in front. */
    List<Member> sampleOwnZone(int limit, RandomGenerator random) {
        int count = Math.min(limit, context.table.liveIn(context.self.member.zone()) - 1);
        List<Member> peers = new ArrayList<>();
        while (peers.size() < count) peers.add(anotherOfOwnZone(peers, random));
        peers.sort(Comparator.comparingLong(Member::generation));
        return peers;
    }

    /** Rejection sampling, which needs no index of the zone. There must be such a peer. */
    private Member anotherOfOwnZone(List<Member> chosen, RandomGenerator random) {
        while (true) {
            int row = random.nextInt(context.table.size());
            Member member = context.table.member(row);
            if (row != context.self.row
                    && member.isLive()
                    && member.zone().equals(context.self.member.zone())
                    && !chosen.contains(member)) return member;
        }
    }
}
