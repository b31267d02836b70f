package dev.grapevine.bitcoin;

import dev.grapevine.core.Address;
import dev.grapevine.sim.CommandResult;
import dev.grapevine.sim.Host;
import dev.grapevine.sim.Simulation;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;

/** Nodes and scripted peers of one Bitcoin network, in a simulation. */
final class SimulatedNetwork {
    final Simulation sim = Simulation.of(1);

    private final Network network;
    private final Map<ScriptedPeer, Host> hosts = new HashMap<>();

    SimulatedNetwork(Network network) {
        this.network = network;
    }

    Address address(Host host) {
        return Address.ipv4(0x0A00_0001 + sim.hosts().indexOf(host), 7946);
    }

    Host node(UnaryOperator<BitcoinSettings> customizer, Host... peers) {
        List<Address> addresses = List.of(peers).stream().map(this::address).toList();
        return sim.add(start -> new BitcoinMachine(
                customizer.apply(BitcoinSettings.of(network, start.address()).peers(addresses)), start.random()));
    }

    ScriptedPeer scriptedPeer(Host to, long services, int startHeight) {
        ScriptedPeer peer = new ScriptedPeer(address(to), network, services);
        peer.startHeight = startHeight;
        hosts.put(peer, sim.add(start -> peer));
        run(1);
        return peer;
    }

    ScriptedPeer scriptedPeer(Host to) {
        return scriptedPeer(to, Peer.NETWORK | Peer.WITNESS, 0);
    }

    /** Sends a message without advancing the time. */
    void send(ScriptedPeer peer, Message message) {
        sim.command(hosts.get(peer), peer.encode(message));
    }

    void run(int seconds) {
        sim.runFor(Duration.ofSeconds(seconds));
    }

    CommandResult execute(Host host, BitcoinCommand command) {
        CommandResult result = sim.command(host, command);
        sim.runFor(Duration.ofMillis(1));
        return result;
    }

    BitcoinStatus status(Host host) {
        return (BitcoinStatus) execute(host, new BitcoinCommand.Status()).result();
    }

    NetworkReport report(Host host) {
        return (NetworkReport) execute(host, new BitcoinCommand.Report()).result();
    }

    void mine(Host host, List<Block> blocks) {
        for (Block block : blocks) sim.command(host, new BitcoinCommand.SendBlock(block));
        run(1);
    }

    static List<Hash> announcedTo(ScriptedPeer peer) {
        return peer.received(Message.Inv.class).stream()
                .flatMap(message -> message.items().stream())
                .filter(InventoryVector::isTransaction)
                .map(InventoryVector::hash)
                .toList();
    }
}
