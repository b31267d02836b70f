package dev.grapevine.stack;

import dev.grapevine.core.Address;
import dev.grapevine.membership.MembershipSettings;
import dev.grapevine.membership.Tags;
import dev.grapevine.rumor.RumorSettings;
import dev.grapevine.wire.KeyRing;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a {@link NodeMachine}.
 *
 * @param cluster the cluster's name; packets of other clusters are dropped
 * @param name this node's stable id, unique in the cluster
 * @param generation larger than at any earlier start under this name; the wall clock in milliseconds will do
 * @param address where others can reach this node
 * @param tags attributes that all members receive
 * @param keys null for packets in clear
 * @param secret 64 random bits that nobody else learns, new for every start
 * @param membership times and limits
 * @param rumors how rumors spread
 * @param knownPeers addresses from an earlier run, tried like seeds
 * @param protocols settings of the other protocols
 */
public record NodeSettings(
        String cluster,
        String name,
        long generation,
        Address address,
        Tags tags,
        @Nullable KeyRing keys,
        long secret,
        MembershipSettings membership,
        RumorSettings rumors,
        List<Address> knownPeers,
        ProtocolSettings protocols) {
    public NodeSettings {
        knownPeers = List.copyOf(knownPeers);
    }

    /** The same settings with another way to exchange rumors. */
    public NodeSettings withRumors(RumorSettings rumors) {
        return new NodeSettings(
                cluster, name, generation, address, tags, keys, secret, membership, rumors, knownPeers, protocols);
    }
}
