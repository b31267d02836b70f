package dev.grapevine.topic;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.protocol.ProtocolContext;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Derives the neighbors from the full member list: {@link RingNeighbors} within this node's zone, and {@link
 * ZoneGateways} between zones.
 */
final class FullViewTopology implements Topology {
    private final ZoneGateways gateways = new ZoneGateways();
    private final Map<Address, Integer> crossingRanks = new LinkedHashMap<>(); // of links to other zones, as bits
    private RingNeighbors rings;
    private @Nullable Member self; // as of the last change of its zone

    FullViewTopology(String self) {
        rings = new RingNeighbors(self);
    }

    @Override
    public void update(
            Member member,
            @Nullable Member before,
            ProtocolContext node,
            Set<Address> neighbors,
            Consumer<Address> disconnect) {
        boolean hasVacancy = updateOwnZone(node.self());
        Member listed = before == null ? member : before;
        if (!member.isLive() || !member.zone().equals(listed.zone())) {
            hasVacancy |= rings.remove(listed.name());
            hasVacancy |= gateways.remove(listed);
        }
        // Flow control may have added it.
        if (!member.isLive() || !member.address().equals(listed.address()))
            hasVacancy |= neighbors.contains(listed.address());
        String zone = node.self().zone();
        if (hasVacancy) for (Member other : node.freshSnapshot().members()) add(other, zone);
        else if (!add(member, zone)) return;

        crossingRanks.clear();
        for (int rank = 0; rank < ZoneGateways.RANKS; rank++)
            for (Member peer : gateways.peersOf(node.self(), rank))
                crossingRanks.merge(peer.address(), 1 << rank, (some, others) -> some | others);
        Set<Address> current = rings.addresses();
        current.addAll(crossingRanks.keySet());
        for (Address neighbor : List.copyOf(neighbors)) if (!current.contains(neighbor)) disconnect.accept(neighbor);
        neighbors.addAll(current);
    }

    /** Returns whether this node has moved to another zone. */
    private boolean updateOwnZone(Member current) {
        Member before = self;
        if (before != null && before.zone().equals(current.zone())) return false;
        self = current;
        if (before != null) gateways.remove(before);
        gateways.add(current);
        rings = new RingNeighbors(current.name());
        return before != null;
    }

    /** Returns whether the links may have changed. */
    private boolean add(Member member, String ownZone) {
        if (!member.isLive()) return false;
        boolean isGateway = gateways.add(member);
        return member.zone().equals(ownZone) && rings.add(member) || isGateway;
    }

    @Override
    public int backupLevel(Address peer, long publisher) {
        if (crossingRanks.isEmpty()) return 0;
        Integer ranks = crossingRanks.get(peer);
        if (ranks == null) return 0;
        int level = 0;
        while ((ranks & 1 << (ZoneGateways.preferredRank(publisher) + level) % ZoneGateways.RANKS) == 0) level++;
        return level;
    }

    @Override
    public boolean isStable() {
        return true;
    }
}
