package dev.grapevine.bitcoin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bitcoin.wire.Block;
import dev.grapevine.bitcoin.wire.Made;
import dev.grapevine.bitcoin.wire.Network;
import dev.grapevine.bitcoin.wire.Transaction;
import dev.grapevine.core.Address;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Guarantee;
import dev.grapevine.sim.Host;
import dev.grapevine.sim.Latency;
import dev.grapevine.sim.Link;
import dev.grapevine.sim.Observer;
import dev.grapevine.sim.Simulation;
import dev.grapevine.sim.broadcast.TopicSwarm;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/**
 * How a block and a transaction spread among many nodes that trust each other and dial eight others each; and how the same
 * bytes spread on a topic. 200 nodes; {@code -Dbitcoin.nodes=10000} for more.
 */
class SpreadTest {
    private static final int NODES = Integer.getInteger("bitcoin.nodes", 200);
    private static final int LINKS = 8;
    private static final int TCP_BYTES = 40; // headers of a segment

    private final Simulation sim = Simulation.of(1);
    private final List<Double> arrivals = new ArrayList<>();
    private long startNanos;
    private long bytes;
    private int payloads;

    private static Address address(int host) {
        return Address.ipv4(0x0A00_0001 + host, 7946);
    }

    /** The curve, and the bytes that each node sent for it. */
    private double report(String what) {
        arrivals.sort(null);
        double cost = bytes / (double) NODES;
        System.out.printf(
                Locale.ROOT,
                "%s among %d nodes: half after %.3f s, 90 %% after %.3f s, all after %.3f s; %.0f bytes a node%n",
                what,
                NODES,
                at(0.5),
                at(0.9),
                at(1),
                cost);
        return cost;
    }

    private double at(double share) {
        return arrivals.get((int) Math.ceil(share * arrivals.size()) - 1);
    }

    private void start() {
        arrivals.clear();
        bytes = 0;
        payloads = 0;
        startNanos = sim.nowNanos();
    }

    @Test
    void newsReachesEveryNodeOnceAndATopicIsFasterAndCheaper() {
        SplittableRandom graph = new SplittableRandom(1);
        for (int i = 0; i < NODES; i++) {
            int self = i;
            List<Address> peers = graph.ints(0, NODES)
                    .filter(other -> other != self)
                    .distinct()
                    .limit(LINKS)
                    .mapToObj(SpreadTest::address)
                    .toList();
            sim.add(start -> new BitcoinMachine(
                    BitcoinSettings.of(Network.REGTEST, start.address())
                            .peers(peers)
                            .validator(Validator.TRUSTING),
                    start.random()));
        }
        sim.network().link(Link.LAN.latency(new Latency.Uniform(1_000_000, 1_100_000))); // as in the swarm of topics
        sim.observe(new Observer() {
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
        Block block = Made.block(Network.REGTEST.genesis(), 1, 0, List.of());
        sim.command(sim.hosts().getFirst(), new BitcoinCommand.SendBlock(block));
        sim.runFor(Duration.ofSeconds(2));
        assertThat(arrivals).hasSize(NODES);
        report("A block");
        assertThat(at(1)).isLessThan(0.1);

        start();
        Transaction payment = Made.spend(block.transactions().getFirst(), 0, 4, 1_000);
        sim.command(sim.hosts().getLast(), new BitcoinCommand.Send(payment));
        sim.runFor(Duration.ofSeconds(20));
        assertThat(arrivals).hasSize(NODES);
        assertThat(payloads).isEqualTo(NODES - 1);
        double cost = report("A transaction");
        assertThat(at(0.9)).isBetween(2.0, 10.0); // published: 8.6 s among 110,000 nodes, of which most accept no links
        assertThat(at(1)).isLessThan(20.0);

        TopicSwarm topics = new TopicSwarm(NODES, 1);
        topics.run(5_000_000_000L);
        topics.publish(0, Guarantee.RELIABLE, payment.bytes());
        topics.run(5_000_000_000L);
        TopicSwarm.Measures measures = topics.measures();
        double topicCost = measures.sentPerDelivery() * payment.sizeBytes() + measures.controlBytesPerDelivery();
        System.out.printf(
                Locale.ROOT,
                "The same bytes on a topic: half after %.4f s, all after %.4f s; %.0f bytes a node without headers%n",
                measures.latencyMillis(0.5) / 1e3,
                measures.latencyMillis(1) / 1e3,
                topicCost);
        assertThat(measures.deliveries()).isGreaterThanOrEqualTo(NODES - 1);
        assertThat(topicCost).isLessThan(cost);
    }
}
