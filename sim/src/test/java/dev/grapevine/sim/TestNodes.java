package dev.grapevine.sim;

import dev.grapevine.core.Address;
import dev.grapevine.core.GossipMode;
import dev.grapevine.core.Machine;
import dev.grapevine.membership.Profile;
import dev.grapevine.membership.Tags;
import dev.grapevine.rumor.RumorSettings;
import dev.grapevine.stack.NodeMachine;
import dev.grapevine.stack.NodeSettings;
import dev.grapevine.stack.ProtocolSettings;
import dev.grapevine.swim.MembershipSettings;
import dev.grapevine.transport.engine.TransportSettings;
import dev.grapevine.wire.EncryptionKeys;
import dev.grapevine.wire.ProcessSecret;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Nodes for tests. Host 7 runs the member {@code n7}. */
final class TestNodes {
    private TestNodes() {}

    static Machine lan(BootContext start) {
        return node(start, MembershipSettings.of(Profile.LAN), null);
    }

    static Machine node(BootContext start, MembershipSettings membership, @Nullable EncryptionKeys keys) {
        return node("n" + start.host(), start, start.address(), membership, keys);
    }

    static Machine node(
            String name,
            BootContext start,
            Address address,
            MembershipSettings membership,
            @Nullable EncryptionKeys keys) {
        long secret = start.random().nextLong();
        NodeSettings settings = new NodeSettings(
                "sim",
                name,
                start.epochMillis(),
                address,
                Tags.NONE,
                keys,
                ProcessSecret.simulated(secret),
                membership,
                new RumorSettings(membership.gossipIntervalNanos(), 1, GossipMode.PUSH_PULL, false),
                List.of(),
                ProtocolSettings.DEFAULT,
                TransportSettings.DEFAULT);
        return new NodeMachine(settings, start.random());
    }
}
