package dev.grapevine.bitcoin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.assertj.core.api.Assertions.withinPercentage;

import dev.grapevine.bitcoin.NetworkReport.Tip;
import dev.grapevine.sim.Host;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests a node that only listens. */
class PeerObserverTest {
    private static final long SECOND = BitcoinContext.SECOND;
    private static final Header GENESIS = Network.REGTEST.genesis();

    private final SimulatedNetwork net = new SimulatedNetwork(Network.REGTEST);

    private Host nodeWith(List<Block> blocks) {
        Host node = net.node(settings -> settings);
        net.mine(node, blocks);
        return node;
    }

    /** Eight peers get seven transactions a second, and trickle them as Bitcoin Core does to inbound peers. */
    @Test
    @Tag("slow")
    void measuresPropagationOnAModelOfTheMainNetwork() {
        SimulatedNetwork main = new SimulatedNetwork(Network.MAIN);
        Host observer = main.node(BitcoinSettings::listenOnly);
        List<ScriptedPeer> peers = new ArrayList<>();
        for (int i = 0; i < 8; i++) peers.add(main.scriptedPeer(observer));
        Hash block = new Hash(1, 1, 1, 0);
        main.send(peers.getFirst(), new Message.Inv(List.of(new InventoryVector(InventoryVector.BLOCK, block))));
        Random random = new Random(1);
        long startNanos = main.sim.nowNanos();
        int seconds = 800; // more transactions than the history holds
        List<TreeSet<Long>> trickles = new ArrayList<>();
        for (int i = 0; i < peers.size(); i++) {
            trickles.add(new TreeSet<>());
            for (long at = 0; at < (seconds + 100) * SECOND; at += (long) (random.nextExponential() * 5 * SECOND))
                trickles.get(i).add(at);
        }
        List<Long> delays = new ArrayList<>();
        for (int id = 1; id <= 7 * seconds; id++) {
            Message inv = new Message.Inv(List.of(new InventoryVector(InventoryVector.TX, new Hash(id, 0, 0, 0))));
            List<Long> times = new ArrayList<>();
            for (int i = 0; i < peers.size(); i++) {
                ScriptedPeer peer = peers.get(i);
                times.add(trickles.get(i).ceiling(id * SECOND / 7 + (long) (random.nextExponential() * SECOND)));
                main.sim.at(startNanos + times.getLast(), () -> main.send(peer, inv));
            }
            times.sort(null);
            for (long time : times) delays.add(time - times.getFirst());
        }
        delays.sort(null);

        main.run(20);
        assertThat(main.report(observer).transactionDelays())
                .as("all are still spreading")
                .isNull();
        main.run(seconds - 20);
        NetworkReport report = main.report(observer);
        assertThat(report.transactionDelays().medianNanos())
                .isCloseTo(delays.get(delays.size() / 2), withinPercentage(10));
        assertThat(report.transactionDelays().p90Nanos())
                .isCloseTo(delays.get(delays.size() * 9 / 10), withinPercentage(10));
        assertThat(report.blocks()).extracting(Propagation::id).containsExactly(block);
    }

    @Test
    void tellsAForkFromANodeThatIsBehindWithoutDownloadingBlocks() {
        List<Block> blocks = Fixtures.chain(GENESIS, 0, 0, 2_100);
        List<Block> fork = new ArrayList<>(blocks.subList(0, 50));
        fork.addAll(Fixtures.chain(fork.getLast().header(), 50, 1, 2_060)); // longer, and deeper than one batch
        Host[] nodes = {nodeWith(fork), nodeWith(blocks), nodeWith(blocks), nodeWith(blocks.subList(0, 2_099))};
        Host observer = net.node(BitcoinSettings::listenOnly, nodes);
        for (int seconds : List.of(1, 60)) {
            net.run(seconds);
            NetworkReport report = net.report(observer);
            assertThat(report.tips())
                    .extracting(
                            Tip::height, Tip::commonHeight, tip -> tip.peers().size())
                    .containsExactlyInAnyOrder(tuple(2_100, 2_100, 2), tuple(2_099, 2_099, 1), tuple(2_110, 50, 1));
            assertThat(report.tips().getFirst().hash())
                    .isEqualTo(blocks.getLast().header().hash());
            assertThat(report.blocks()).as("nothing was announced").isEmpty();
            assertThat(report.peers()).allMatch(peer -> peer.delivered() == 0);
        }
    }

    @Test
    void followsAReorgAndForgetsTheTipOfAFrozenNode() {
        List<Block> blocks = Fixtures.chain(GENESIS, 0, 0, 10);
        Host node = nodeWith(blocks);
        Host observer = net.node(BitcoinSettings::listenOnly, node);
        net.run(1);
        List<Block> branch = Fixtures.chain(blocks.get(2).header(), 3, 1, 20);
        net.mine(node, branch);
        assertThat(net.report(observer).tips()).singleElement().matches(tip -> tip.height() == 23 && tip.isNew());
        net.sim.pause(node);
        net.run(10);
        assertThat(net.report(observer).silent()).containsExactly(net.address(node));
        assertThat(net.report(observer).tips()).isEmpty();
        net.run(10);
        assertThat(net.report(observer).peers()).isEmpty();
        net.run(600);
        net.sim.resume(node);
        net.run(16);
        assertThat(net.report(observer).tips()).extracting(Tip::height).containsExactly(23);
    }

    @Test
    void acceptsRealHeadersOfTheMainNetworkButNoneWithTooLittleWork() {
        SimulatedNetwork main = new SimulatedNetwork(Network.MAIN);
        Host observer = main.node(BitcoinSettings::listenOnly);
        ScriptedPeer peer = main.scriptedPeer(observer);
        Header first = Fixtures.firstMainHeader();
        main.send(peer, new Message.Headers(List.of(first)));
        main.run(1);
        assertThat(main.report(observer).tips()).extracting(Tip::height).containsExactly(1);
        Header easyParent = new Header(1, Hash.ZERO, Hash.ZERO, first.time(), GENESIS.bits(), 0, first.hash());
        main.send(
                peer,
                new Message.Headers(
                        List.of(Fixtures.block(easyParent, 2, 0, List.of()).header())));
        main.run(1);
        assertThat(peer.isOpen).isFalse();
    }

    @Test
    void namesASegwitTransactionByItsTxidAndFindsItLater() {
        List<Block> blocks = Fixtures.chain(GENESIS, 0, 0, 1);
        Transaction segwit = Fixtures.withWitness(
                Fixtures.spend(blocks.getFirst().transactions().getFirst(), 0, 1, 1_000), 1);
        Host node = nodeWith(blocks);
        Host isolated = nodeWith(blocks);
        Host relay = net.node(settings -> settings, node);
        Host observer = net.node(settings -> settings.lookFor(segwit.id()), node, isolated);
        net.run(1);
        net.execute(node, new BitcoinCommand.Send(segwit));
        net.run(60);
        NetworkReport report = net.report(observer);
        assertThat(report.transactions())
                .extracting(Propagation::id, Propagation::isWitnessId)
                .containsExactly(tuple(segwit.id(), false));
        assertThat(report.lookup())
                .isEqualTo(new NetworkReport.Lookup(
                        segwit.id(),
                        segwit.witnessId(),
                        List.of(net.address(node)),
                        List.of(net.address(isolated)),
                        report.transactions().getFirst()));
        assertThat((Propagation) net.execute(relay, new BitcoinCommand.Trace(segwit.id()))
                        .result())
                .extracting(Propagation::id, Propagation::isWitnessId)
                .containsExactly(segwit.witnessId(), true);
    }
}
