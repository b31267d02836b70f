package dev.grapevine.sim.scenario;

import dev.grapevine.core.Address;
import dev.grapevine.core.Event;
import dev.grapevine.core.Machine;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipSettings;
import dev.grapevine.membership.Tags;
import dev.grapevine.rumor.RumorSettings;
import dev.grapevine.sim.BootContext;
import dev.grapevine.sim.Disk;
import dev.grapevine.sim.Host;
import dev.grapevine.sim.MachineFactory;
import dev.grapevine.stack.NodeEvent;
import dev.grapevine.stack.NodeMachine;
import dev.grapevine.stack.NodeSettings;
import dev.grapevine.stack.ProtocolSettings;
import dev.grapevine.state.StateEvent;
import dev.grapevine.swim.Membership;
import dev.grapevine.wire.EncryptionKeys;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Creates the node machines of a cluster. Host 7 runs the member {@code n7}. */
final class NodeFactory implements MachineFactory {
    private static final String REMEMBERED = "remembered";

    private final MembershipSettings settings;
    private final RumorSettings rumors;
    private final ProtocolSettings parts;
    private final int clusters;
    private final @Nullable Protocol protocol;
    private final @Nullable EncryptionKeys keys;
    private final Map<Integer, Integer> clones = new HashMap<>(); // looked up, never iterated
    private @Nullable Member[] newest = {}; // by host: the newest state of its member

    /** @param protocol null for our own */
    NodeFactory(
            MembershipSettings settings,
            RumorSettings rumors,
            ProtocolSettings parts,
            int clusters,
            @Nullable Protocol protocol,
            boolean sealed) {
        this.keys = sealed ? EncryptionKeys.of(new byte[EncryptionKeys.KEY_BYTES]) : null;
        this.protocol = protocol;
        this.settings = settings;
        this.rumors = rumors;
        this.parts = parts;
        this.clusters = clusters;
    }

    @Override
    public Machine start(BootContext start) {
        if (protocol != null) {
            String cluster = "sim" + clusterOf(start.host());
            return new ProtocolAdapter(protocol, cluster, name(start.host()), start);
        }
        Object remembered = start.disk().read(REMEMBERED);
        NodeSettings node = new NodeSettings(
                "sim" + clusterOf(start.host()),
                name(clones.getOrDefault(start.host(), start.host())),
                start.epochMillis(),
                start.address(),
                Tags.NONE,
                keys,
                start.random().nextLong(),
                settings,
                rumors,
                remembered instanceof NodeEvent.KnownPeersChanged(List<Address> addresses) ? addresses : List.of(),
                parts);
        return new NodeMachine(node, start.random(), this::intern);
    }

    @Override
    public void published(Event event, Disk disk) {
        if (event instanceof NodeEvent.KnownPeersChanged) disk.write(REMEMBERED, event);
        if (event instanceof StateEvent.Persist kept) PersistedState.keep(kept, disk);
    }

    /** The cluster of a host. The clusters alternate, so that neighbours are strangers. */
    int clusterOf(int host) {
        return host % clusters;
    }

    /** Gives host {@code host} the name of {@code original}. */
    void cloned(int host, int original) {
        clones.put(host, original);
    }

    /** Whether a host has the name of another. */
    boolean isClone(Host host) {
        return clones.containsKey(host.index());
    }

    static String name(int host) {
        return "n" + host;
    }

    /** The host that runs a member. */
    static int host(String name) {
        return Integer.parseInt(name, 1, name.length(), 10);
    }

    /** The member view of a host's machine; null while none runs. */
    static @Nullable MembershipView beliefs(Host host) {
        if (host.machine() instanceof ProtocolAdapter foreign) return foreign.beliefs();
        if (!(host.machine() instanceof NodeMachine node)) return null;
        Membership members = node.membership();
        return new MembershipView(
                members.liveMembers(), members.digest(), members.isLeaving(), members::members, members::why);
    }

    // Thousands of nodes that know the same members share one object for each.
    private Member intern(Member member) {
        int host = host(member.name());
        if (host >= newest.length) newest = Arrays.copyOf(newest, Math.max(host + 1, 2 * newest.length));
        Member known = newest[host];
        if (known != null && known.equals(member)) return known;
        newest[host] = member;
        return member;
    }
}
