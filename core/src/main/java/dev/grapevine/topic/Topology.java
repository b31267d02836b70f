package dev.grapevine.topic;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.protocol.ProtocolContext;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Chooses the neighbors that broadcast trees are built on, from a full or a partial membership view. */
sealed interface Topology permits FullViewTopology, Topology.ActiveView {
    static Topology of(String self, TopicSettings settings) {
        return settings.partialView() ? new ActiveView(self) : new FullViewTopology(self);
    }

    /**
     * Updates {@code neighbors} after a member changed, which may be this node.
     *
     * @param before null if it was unknown
     * @param disconnect removes a neighbor and repairs the trees
     */
    void update(
            Member changed,
            @Nullable Member before,
            ProtocolContext node,
            Set<Address> neighbors,
            Consumer<Address> disconnect);

    /**
     * Returns whether all nodes share one member list that changes only when members join, leave or fail. Only then
     * can trees be precomputed, and only then does a returning member indicate a healed partition.
     */
    boolean isStable();

    /**
     * Returns 0 if the link to this peer belongs in a publisher's tree. A link that would enter this node's zone a second
     * time is a backup for the one that does, and those are numbered from 1 in the order in which they step in.
     */
    default int backupLevel(Address peer, long publisher) {
        return 0;
    }

    /** Links to every member of a partial view. */
    record ActiveView(String self) implements Topology {
        @Override
        public void update(
                Member changed,
                @Nullable Member before,
                ProtocolContext node,
                Set<Address> neighbors,
                Consumer<Address> disconnect) {
            if (changed.isLive() && !changed.name().equals(self)) neighbors.add(changed.address());
            else if (neighbors.contains(changed.address())) disconnect.accept(changed.address());
        }

        @Override
        public boolean isStable() {
            return false;
        }
    }
}
