package dev.grapevine.topic;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.protocol.ProtocolContext;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/** Chooses the neighbors that broadcast trees are built on, from a full or a partial membership view. */
sealed interface Topology {
    static Topology of(String self, TopicSettings settings) {
        return settings.partialView() ? new ActiveView(self) : new Rings(new RingNeighbors(self));
    }

    /**
     * Updates {@code neighbors} after a member changed.
     *
     * @param disconnect removes a neighbor and repairs the trees
     */
    void update(Member changed, ProtocolContext node, Set<Address> neighbors, Consumer<Address> disconnect);

    /**
     * Returns whether all nodes share one member list that changes only when members join, leave or fail. Only then
     * can trees be precomputed, and only then does a returning member indicate a healed partition.
     */
    boolean isStable();

    /** Derives the neighbors from the full member list. */
    record Rings(RingNeighbors rings) implements Topology {
        @Override
        public void update(Member changed, ProtocolContext node, Set<Address> neighbors, Consumer<Address> disconnect) {
            if (changed.isLive()) {
                if (!rings.add(changed)) return;
            } else {
                if (!rings.remove(changed.name())) return;
                for (Member member : node.freshSnapshot().members()) if (member.isLive()) rings.add(member);
            }
            Set<Address> current = rings.addresses();
            for (Address neighbor : List.copyOf(neighbors))
                if (!current.contains(neighbor)) disconnect.accept(neighbor);
            neighbors.addAll(current);
        }

        @Override
        public boolean isStable() {
            return true;
        }
    }

    /** Links to every member of a partial view. */
    record ActiveView(String self) implements Topology {
        @Override
        public void update(Member changed, ProtocolContext node, Set<Address> neighbors, Consumer<Address> disconnect) {
            if (changed.isLive() && !changed.name().equals(self)) neighbors.add(changed.address());
            else if (neighbors.contains(changed.address())) disconnect.accept(changed.address());
        }

        @Override
        public boolean isStable() {
            return false;
        }
    }
}
