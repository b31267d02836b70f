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
            "Listen to a Bitcoin network: which nodes there are, and how transactions and blocks spread among them.",
            "It stays with the node you name and up to seven others, and relays nothing."
        },
        mixinStandardHelpOptions = true,
        footer = {
            "  # News as it arrives, until Ctrl-C",
            "  grapevine inspect bitcoin 10.0.0.5",
            "  # Visit every node that others name, five a second",
            "  grapevine inspect bitcoin 10.0.0.5 --map",
            "  # In a browser",
            "  grapevine inspect bitcoin 10.0.0.5 --http 127.0.0.1:8501",
            "  # For a program",
            "  grapevine inspect bitcoin 127.0.0.1 --network regtest --once --json"
        })
public final class InspectBitcoinCommand implements Callable<Integer> {
    @Parameters(
            arity = "0..1",
            paramLabel = "HOST[:PORT]",
            description = "Any node; by default at the port of its network.")
    private String at = "";

    @Option(
            names = "--network",
            paramLabel = "NAME",
            description = "main, testnet3, testnet4, signet or regtest (default: main).")
    private Network network = Network.MAIN;

    @Option(names = "--map", description = "Visit all nodes once, instead of staying with a few.")
    private boolean map;

    @Mixin
    private InspectOptions looks = new InspectOptions();

    @Mixin
    private Output output = new Output();

    @Override
    public Integer call() throws IOException, InterruptedException {
        InetSocketAddress address = looks.contactAddress(output, at, network.port());
        Address first = Address.of(address.getAddress().getAddress(), address.getPort());
        try (BitcoinTap tap = new BitcoinTap(first, network, map)) {
            return looks.run(output, tap);
        }
    }
}
