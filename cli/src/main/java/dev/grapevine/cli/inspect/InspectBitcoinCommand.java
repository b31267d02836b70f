package dev.grapevine.cli.inspect;

import dev.grapevine.bitcoin.Hash;
import dev.grapevine.bitcoin.Network;
import dev.grapevine.cli.output.ReportingCommand;
import dev.grapevine.core.Address;
import dev.grapevine.inspect.bitcoin.BitcoinInspector;
import dev.grapevine.inspect.bitcoin.Discovery;
import dev.grapevine.runtime.NetAddresses;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code grapevine inspect bitcoin}. */
@Command(
        name = "bitcoin",
        description = {
            "Observe a Bitcoin network: whether its nodes agree on a tip, and how transactions and blocks propagate.",
            "Stays connected to the named nodes, the private ones that they advertise and eight public ones. Relays nothing."
        },
        footer = {
            "  # Announcements as they arrive, until Ctrl-C",
            "  grapevine inspect bitcoin 10.0.0.5",
            "  # As a check of your own nodes: exits with 1 unless all respond and agree on a recent tip",
            "  grapevine inspect bitcoin 10.0.0.5 10.0.0.6 10.0.0.7 --no-discovery --once",
            "  # Crawl the network, five nodes per second",
            "  grapevine inspect bitcoin 10.0.0.5 --map",
            "  # In a browser",
            "  grapevine inspect bitcoin 10.0.0.5 --http 127.0.0.1:8501",
            "  # For scripts",
            "  grapevine inspect bitcoin 127.0.0.1 --network regtest --once --json"
        })
public final class InspectBitcoinCommand extends ReportingCommand {
    @Parameters(
            arity = "0..*",
            paramLabel = "HOST[:PORT]",
            description =
                    "One or more nodes; the port defaults to that of the network. Nodes seldom advertise private addresses, so name those.")
    private List<String> nodes = new ArrayList<>();

    @Option(
            names = "--network",
            paramLabel = "NAME",
            description = "main, testnet3, testnet4, signet or regtest (default: main).")
    private Network network = Network.MAIN;

    @Option(names = "--map", description = "Crawl the network, visiting each node once.")
    private boolean map;

    @Option(names = "--no-discovery", description = "Connect only to the named nodes.")
    private boolean noDiscovery;

    @Option(
            names = "--tx",
            paramLabel = "TXID",
            description = "Show which nodes have this unconfirmed transaction, and when they announced it.")
    private @Nullable String txid;

    @Mixin
    private InspectOptions options = new InspectOptions(BitcoinRenderer::render);

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (map && noDiscovery) throw output.usageError("--map cannot be combined with --no-discovery");
        if (txid != null && !txid.matches("\\p{XDigit}{64}"))
            throw output.usageError("--tx needs a txid of 64 hexadecimal digits, not '" + txid + "'");
        List<InetSocketAddress> contacts = new ArrayList<>();
        contacts.add(options.contactAddress(output, nodes.isEmpty() ? "" : nodes.getFirst(), network.port()));
        nodes.stream().skip(1).forEach(node -> contacts.add(output.address(node, network.port())));
        List<Address> named =
                contacts.stream().map(NetAddresses::address).distinct().toList();
        Discovery discovery = map ? Discovery.CRAWL : noDiscovery ? Discovery.NONE : Discovery.SAMPLE;
        try (BitcoinInspector inspector =
                new BitcoinInspector(named, network, discovery, txid == null ? null : Hash.of(txid))) {
            return options.run(output, inspector);
        }
    }
}
