package dev.grapevine.topic;

import dev.grapevine.membership.Member;
import dev.grapevine.protocol.MemberHashes;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * The members that link zones: in each zone the {@value #RANKS} with the lowest name hashes. A gateway is linked to those
 * of the same rank in the adjacent zones. Each publisher prefers one rank, so its tree enters a zone at one member, and
 * different publishers spread the load. In a smaller zone a member holds several ranks.
 */
final class ZoneGateways {
    static final int RANKS = 3;

    private static final Comparator<Member> BY_HASH =
            Comparator.comparingLong(member -> MemberHashes.hash(member.name()));

    private final Map<String, List<Member>> byZone = new TreeMap<>();

    /** Returns the rank of the gateways that a publisher's tree should use. */
    static int preferredRank(long publisher) {
        return Math.floorMod(publisher, RANKS);
    }

    /** Adds a member that joined or changed. Returns whether it is a gateway. */
    boolean add(Member member) {
        List<Member> gateways = byZone.computeIfAbsent(member.zone(), zone -> new ArrayList<>(RANKS + 1));
        if (gateways.size() == RANKS && BY_HASH.compare(member, gateways.getLast()) > 0) return false;
        gateways.removeIf(gateway -> gateway.name().equals(member.name()));
        gateways.add(member);
        gateways.sort(BY_HASH);
        if (gateways.size() > RANKS) gateways.removeLast();
        return true;
    }

    /**
     * Removes a member.
     *
     * @return whether it was a gateway; the caller must then {@link #add} all remaining members again
     */
    boolean remove(Member member) {
        List<Member> gateways = byZone.get(member.zone());
        if (gateways == null || !gateways.removeIf(gateway -> gateway.name().equals(member.name()))) return false;
        if (gateways.isEmpty()) byZone.remove(member.zone());
        return true;
    }

    /** Returns the gateways in other zones that this member is linked to at that rank; none if it does not hold it. */
    Set<Member> peersOf(Member member, int rank) {
        if (byZone.size() < 2 || !byZone.containsKey(member.zone())) return Set.of();
        if (!gateway(member.zone(), rank).name().equals(member.name())) return Set.of();
        // Zones are adjacent as members are, so that a gateway has few links however many zones there are.
        List<String> zones = List.copyOf(byZone.keySet());
        Set<Member> peers = new LinkedHashSet<>();
        for (int adjacent : RingNeighbors.allLinks(zones)[zones.indexOf(member.zone())])
            peers.add(gateway(zones.get(adjacent), rank));
        return peers;
    }

    private Member gateway(String zone, int rank) {
        List<Member> gateways = byZone.getOrDefault(zone, List.of());
        return gateways.get(rank % gateways.size());
    }
}
