package dev.grapevine.stack;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Tags;
import dev.grapevine.rumor.RumorSettings;
import dev.grapevine.swim.KnownPeer;
import dev.grapevine.swim.MembershipSettings;
import dev.grapevine.transport.engine.TransportSettings;
import dev.grapevine.wire.EncryptionKeys;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a {@link NodeMachine}.
 *
 * @param cluster the cluster's name; packets of other clusters are dropped
 * @param name this node's stable id, unique in the cluster
 * @param generation greater than at any earlier start under this name; typically the wall clock in milliseconds
 * @param address the advertised address
 * @param tags metadata that all members receive
 * @param keys null for plaintext
 * @param secret see {@link dev.grapevine.wire.ProcessSecret}
 * @param knownPeers members of an earlier run, tried like seeds
 */
public record NodeSettings(
        String cluster,
        String name,
        long generation,
        Address address,
        Tags tags,
        @Nullable EncryptionKeys keys,
        byte[] secret,
        MembershipSettings membership,
        RumorSettings rumors,
        List<KnownPeer> knownPeers,
        ProtocolSettings protocols,
        TransportSettings transport) {
    public NodeSettings {
        knownPeers = List.copyOf(knownPeers);
    }

    /** Returns a copy with different rumor settings. */
    public NodeSettings withRumors(RumorSettings rumors) {
        return new NodeSettings(
                cluster,
                name,
                generation,
                address,
                tags,
                keys,
                secret,
                membership,
                rumors,
                knownPeers,
                protocols,
                transport);
    }

    /** Returns a copy with different protocol settings. */
    public NodeSettings withProtocols(ProtocolSettings protocols) {
        return new NodeSettings(
                cluster,
                name,
                generation,
                address,
                tags,
                keys,
                secret,
                membership,
                rumors,
                knownPeers,
                protocols,
                transport);
    }
}
