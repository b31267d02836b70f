package dev.grapevine.bitcoin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Address;
import dev.grapevine.core.Effect;
import dev.grapevine.sim.Host;
import dev.grapevine.sim.Latency;
import dev.grapevine.sim.Link;
import dev.grapevine.sim.Observer;
import dev.grapevine.sim.Simulation;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Measures the propagation of a block and a transaction among trusting nodes with eight outbound peers each. 200 nodes
 * by default; set {@code -Dbitcoin.nodes=10000} for more.
 */
class PropagationTest {
    private static final int NODES = Integer.getInteger("bitcoin.nodes", 200);
    private static final int OUTBOUND_PEERS = 8;
    private static final int TCP_BYTES = 40; // TCP/IP header overhead
    private static final int INV_BYTES = 61; // an inv message with one entry

    private final Simulation sim = Simulation.of(1);
    private final List<Double> arrivals = new ArrayList<>();
    private long startNanos;
    private long bytes;
    private int payloads;

    private static Address address(int host) {
        return Address.ipv4(0x0A00_0001 + host, 7946);
    }

    /** Prints the propagation percentiles and returns the bytes sent per node. */
    private double report(String label) {
        arrivals.sort(null);
        double cost = bytes / (double) NODES;
        System.out.printf(
                Locale.ROOT,
                "%s among %d nodes: half after %.3f s, 90 %% after %.3f s, all after %.3f s; %.0f bytes a node%n",
                label,
                NODES,
                percentile(0.5),
                percentile(0.9),
                percentile(1),
                cost);
        return cost;
    }

    private double percentile(double fraction) {
        return arrivals.get((int) Math.ceil(fraction * arrivals.size()) - 1);
    }

    private void start() {
        arrivals.clear();
        bytes = 0;
        payloads = 0;
        startNanos = sim.nowNanos();
    }

    @Test
    @Tag("slow")
    void blockAndTransactionReachEveryNodeOnce() {
        SplittableRandom graph = new SplittableRandom(1);
        for (int i = 0; i < NODES; i++) {
            int self = i;
            List<Address> peers = graph.ints(0, NODES)
                    .filter(other -> other != self)
                    .distinct()
                    .limit(OUTBOUND_PEERS)
                    .mapToObj(PropagationTest::address)
                    .toList();
            sim.add(start -> new BitcoinMachine(
                    BitcoinSettings.of(Network.REGTEST, start.address())
                            .peers(peers)
                            .validator(Validator.TRUSTING),
                    start.random()));
        }
        sim.network()
                .link(Link.LAN.latency(
                        new Latency.Uniform(1_000_000, 1_100_000))); // the same as in the topic simulation
        sim.onEvent(new Observer() {
            @Override
            public void performing(long atNanos, Host host, Effect effect) {
                if (effect instanceof Effect.Publish(var event)
                        && (event instanceof BitcoinEvent.Accepted || event instanceof BitcoinEvent.TipChanged))
                    arrivals.add((atNanos - startNanos) / 1e9);
                if (!(effect instanceof Effect.WriteStream(long stream, var message))) return;
                String command = new String(message.array(), 4, 12, StandardCharsets.US_ASCII).strip();
                if (command.startsWith("tx")) payloads++;
                if (!command.startsWith("addr") && !command.startsWith("p")) bytes += message.remaining() + TCP_BYTES;
            }
        });
        sim.runFor(Duration.ofSeconds(5));

        start();
        Block block = Fixtures.block(Network.REGTEST.genesis(), 1, 0, List.of());
        sim.command(sim.hosts().getFirst(), new BitcoinCommand.SendBlock(block));
        sim.runFor(Duration.ofSeconds(2));
        assertThat(arrivals).hasSize(NODES);
        report("A block");
        assertThat(percentile(1)).isLessThan(0.1);

        start();
        Transaction transaction = Fixtures.spend(block.transactions().getFirst(), 0, 4, 1_000);
        sim.command(sim.hosts().getLast(), new BitcoinCommand.Send(transaction));
        sim.runFor(Duration.ofSeconds(20));
        assertThat(arrivals).hasSize(NODES);
        assertThat(payloads).isEqualTo(NODES - 1);
        double cost = report("A transaction");
        assertThat(percentile(0.9))
                .isBetween(
                        2.0, 10.0); // published value: 8.6 s among 110,000 nodes, most of which accept no connections
        assertThat(percentile(1)).isLessThan(20.0);
        // Each link carries at least one inv. A Grapevine topic stays below this bound: see TopicClusterTest.
        assertThat(cost).isGreaterThan(transaction.sizeBytes() + OUTBOUND_PEERS * INV_BYTES);
    }
}
