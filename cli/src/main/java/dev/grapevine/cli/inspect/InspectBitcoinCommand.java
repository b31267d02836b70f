package dev.grapevine.cli.inspect;

import dev.grapevine.bitcoin.wire.Network;
import dev.grapevine.cli.output.Output;
import dev.grapevine.core.Address;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code grapevine inspect bitcoin}. */
@Command(
        name = "bitcoin",
        description = {
            "Observe a Bitcoin network: its nodes, and how transactions and blocks propagate among them.",
            "Stays connected to the given node and up to seven others, and relays nothing."
        },
        mixinStandardHelpOptions = true,
        footer = {
            "  # Announcements as they arrive, until Ctrl-C",
            "  grapevine inspect bitcoin 10.0.0.5",
            "  # Crawl the network, five nodes per second",
            "  grapevine inspect bitcoin 10.0.0.5 --map",
            "  # In a browser",
            "  grapevine inspect bitcoin 10.0.0.5 --http 127.0.0.1:8501",
            "  # For scripts",
            "  grapevine inspect bitcoin 127.0.0.1 --network regtest --once --json"
        })
public final class InspectBitcoinCommand implements Callable<Integer> {
    @Parameters(
            arity = "0..1",
            paramLabel = "HOST[:PORT]",
            description = "Any node; the port defaults to that of the network.")
    private String node = "";

    @Option(
            names = "--network",
            paramLabel = "NAME",
            description = "main, testnet3, testnet4, signet or regtest (default: main).")
    private Network network = Network.MAIN;

    @Option(names = "--map", description = "Crawl the network, visiting each node once.")
    private boolean map;

    @Mixin
    private InspectOptions options = new InspectOptions();

    @Mixin
    private Output output = new Output();

    @Override
    public Integer call() throws IOException, InterruptedException {
        InetSocketAddress address = options.contactAddress(output, node, network.port());
        Address seed = Address.of(address.getAddress().getAddress(), address.getPort());
        try (BitcoinInspector inspector = new BitcoinInspector(seed, network, map)) {
            return options.run(output, inspector);
        }
    }
}
