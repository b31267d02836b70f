package dev.grapevine.sim.scenario;

import dev.grapevine.core.Event;
import dev.grapevine.core.Machine;
import dev.grapevine.internal.Interner;
import dev.grapevine.internal.LruInterner;
import dev.grapevine.membership.Tags;
import dev.grapevine.ring.RingEvent;
import dev.grapevine.sim.BootContext;
import dev.grapevine.sim.Disk;
import dev.grapevine.sim.Host;
import dev.grapevine.sim.MachineFactory;
import dev.grapevine.stack.NodeEvent;
import dev.grapevine.stack.NodeMachine;
import dev.grapevine.stack.NodeSettings;
import dev.grapevine.state.StateEvent;
import dev.grapevine.swim.KnownPeer;
import dev.grapevine.swim.Membership;
import dev.grapevine.transport.TransportMode;
import dev.grapevine.wire.EncryptionKeys;
import dev.grapevine.wire.ProcessSecret;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Creates the node machines of a cluster. Host 7 runs the member {@code n7}. */
final class NodeFactory implements MachineFactory {
    private static final String KNOWN_PEERS = "known-peers";
    private static final long HANDSHAKE_NANOS = 6_000_000;

    private final Scenario scenario;
    private final List<String> zones;
    private final @Nullable EncryptionKeys keys;
    private final Map<Integer, Integer> clones = new HashMap<>(); // looked up, never iterated
    private final Interner interner = new LruInterner();

    NodeFactory(Scenario scenario) {
        this.keys = scenario.encrypted ? EncryptionKeys.of(new byte[EncryptionKeys.KEY_BYTES]) : null;
        this.scenario = scenario;
        this.zones =
                IntStream.range(0, scenario.zones).mapToObj(zone -> "z" + zone).toList();
    }

    @Override
    public Machine start(BootContext start) {
        String cluster = "sim" + (scenario.hasOneClusterName ? 0 : clusterOf(start.host()));
        if (scenario.protocol != null)
            return new ProtocolAdapter(scenario.protocol, cluster, name(start.host()), start);
        Object knownPeers = start.disk().read(KNOWN_PEERS);
        NodeSettings node = new NodeSettings(
                cluster,
                name(clones.getOrDefault(start.host(), start.host())),
                start.epochMillis(),
                start.address(),
                zones.isEmpty() ? Tags.NONE : Tags.of(Map.of("zone", zone(start.host()))),
                keys,
                ProcessSecret.simulated(start.random().nextLong()),
                scenario.settings,
                scenario.rumors,
                knownPeers instanceof NodeEvent.KnownPeersChanged(List<KnownPeer> peers) ? peers : List.of(),
                scenario.protocolSettings,
                scenario.transport);
        NodeMachine machine = new NodeMachine(node, start.random(), interner);
        return scenario.transport.tls() == null
                ? machine
                : new SimulatedTls(
                        machine,
                        new SimulatedTls.Universal(),
                        () -> HANDSHAKE_NANOS,
                        start.random().split());
    }

    @Override
    public void published(Event event, Disk disk) {
        if (event instanceof NodeEvent.KnownPeersChanged) disk.write(KNOWN_PEERS, event);
        if (event instanceof StateEvent.Persist persist) PersistedState.persist(persist, disk);
        if (event instanceof RingEvent.PersistToken(long token)) PersistedState.persistToken(token, disk);
    }

    @Override
    public String zone(int host) {
        return zones.isEmpty() ? "" : zones.get(host / scenario.clusters % zones.size());
    }

    /** Returns the cluster of a host. Hosts are assigned round-robin, so adjacent hosts are in different clusters. */
    int clusterOf(int host) {
        return host % scenario.clusters;
    }

    /** Returns whether the nodes send datagrams at all. */
    boolean usesUdp() {
        return scenario.transport.mode() != TransportMode.TCP;
    }

    /** Gives host {@code host} the name of {@code original}. */
    void cloned(int host, int original) {
        clones.put(host, original);
    }

    /** Returns whether a host uses another host's node name. */
    boolean isClone(Host host) {
        return clones.containsKey(host.index());
    }

    static String name(int host) {
        return "n" + host;
    }

    /** Returns the host that runs a member. */
    static int host(String name) {
        return Integer.parseInt(name, 1, name.length(), 10);
    }

    /** Returns the membership view of a host's machine, or null if the host is down. */
    static @Nullable MembershipView view(Host host) {
        if (host.machine() instanceof ProtocolAdapter adapter) return adapter.view();
        if (!(SimulatedTls.unwrap(host) instanceof NodeMachine node)) return null;
        Membership members = node.membership();
        return new MembershipView(
                members.liveMembers(), members.digest(), members.isLeaving(), members::members, members::why);
    }
}
