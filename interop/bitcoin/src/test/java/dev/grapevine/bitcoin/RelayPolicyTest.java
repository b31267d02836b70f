package dev.grapevine.bitcoin;

import static dev.grapevine.bitcoin.SimulatedNetwork.announcedTo;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.core.Address;
import dev.grapevine.sim.Host;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which blocks a relay fetches, and which transactions it passes on. */
class RelayPolicyTest {
    private static final List<Block> BLOCKS = Fixtures.chain(Network.REGTEST.genesis(), 0, 0, 6_000);

    private final SimulatedNetwork net = new SimulatedNetwork(Network.REGTEST);

    private static Transaction coinbase(int index) {
        return BLOCKS.get(index).transactions().getFirst();
    }

    /** The last batch of headers is full, has a single new header, or neither. */
    @ParameterizedTest
    @ValueSource(ints = {2_000, 4_000, 6_000})
    @Tag("slow")
    void fetchesNoBlockBeforeTheHeadersReachTheTip(int height) {
        Host first = net.node(settings -> settings);
        Host second = net.node(settings -> settings);
        net.mine(first, BLOCKS.subList(0, height));
        net.mine(second, BLOCKS.subList(0, height));
        Host relay = net.node(settings -> settings.blocks(144, 1 << 20), first, second);
        net.run(3);
        BitcoinStatus status = net.status(relay);
        assertThat(status.height()).isEqualTo(height);
        long headerBytes = 81L * (height + 2_000); // each peer sends the first batch
        long blockBytes = 144L * (BLOCKS.getLast().bytes(true).length + 24);
        assertThat(status.peers().stream().mapToLong(BitcoinPeer::bytesIn).sum())
                .isLessThan(headerBytes + blockBytes + 3_000);
    }

    @ParameterizedTest
    @CsvSource({"900000, 0", "1, 1"})
    void fetchesAnOldBlockOfTheMainNetworkOnlyIfNoPeerIsFurther(int otherHeight, int requests) {
        SimulatedNetwork main = new SimulatedNetwork(Network.MAIN);
        Host relay = main.node(settings -> settings);
        main.scriptedPeer(relay, Peer.NETWORK | Peer.WITNESS, otherHeight);
        ScriptedPeer syncing = main.scriptedPeer(relay);
        main.send(syncing, new Message.Headers(List.of(Fixtures.firstMainHeader())));
        main.run(2);
        assertThat(main.status(relay).headers()).isEqualTo(1);
        assertThat(syncing.received(Message.GetData.class)).hasSize(requests);
    }

    @Test
    void sendFailsIfTheMempoolIsFullOfHigherFees() {
        Host relay = net.node(settings -> settings.mempoolBytes(1_500));
        net.mine(relay, BLOCKS.subList(0, 101));
        assertThat(offer(relay, Fixtures.spend(coinbase(0), 0, 1, 2_000))).isEqualTo("accepted");
        assertThat(offer(relay, Fixtures.spend(coinbase(1), 0, 1, 1_000))).isEqualTo("the mempool is full");
        assertThat(net.status(relay).mempoolSize()).isEqualTo(1);
    }

    @Test
    void rejectsANegativeMempoolLimit() {
        BitcoinSettings settings = BitcoinSettings.of(Network.REGTEST, Address.loopback(0));
        assertThatThrownBy(() -> settings.mempoolBytes(-1)).hasMessageContaining("mempoolBytes");
    }

    @Test
    void fetchesNoSegwitBlockFromAPeerWithoutWitnesses() {
        ScriptedPeer old = net.scriptedPeer(net.node(settings -> settings), Peer.NETWORK, 1);
        net.send(old, new Message.Headers(List.of(BLOCKS.getFirst().header())));
        net.run(2);
        assertThat(old.received(Message.GetData.class)).isEmpty();
    }

    @ParameterizedTest
    @EnumSource(value = Network.class, names = "REGTEST", mode = EnumSource.Mode.EXCLUDE)
    void withoutAValidatorRelaysNoTransactionsOnAPublicNetwork(Network network) {
        SimulatedNetwork open = new SimulatedNetwork(network);
        Host relay = open.node(settings -> settings);
        // A clock at the time of the genesis block ends the initial download, which also holds transactions back.
        open.sim.setWallOffset(relay, network.genesis().time() * 1_000 - 1_700_000_000_000L);
        ScriptedPeer source = open.scriptedPeer(relay);
        ScriptedPeer other = open.scriptedPeer(relay);
        Transaction transaction = Fixtures.spend(coinbase(0), 0, 1, 1_000);
        open.send(source, new Message.Inv(List.of(new InventoryVector(InventoryVector.TX, transaction.id()))));
        open.run(10);
        open.send(source, new Message.TransactionData(transaction));
        assertThat(open.execute(relay, new BitcoinCommand.Send(transaction)).rejectionMessage())
                .contains("without a validator");
        open.run(60);
        assertThat(source.received(Message.Version.class)).singleElement().matches(version -> !version.relay());
        assertThat(source.received(Message.GetData.class)).isEmpty();
        assertThat(announcedTo(other)).isEmpty();
        assertThat(source.isOpen).isTrue();
    }

    /** Returns a node that has no UTXO set, as on a public network. */
    private Host prunedRelay(Validator validator) {
        Host full = net.node(settings -> settings);
        net.mine(full, BLOCKS.subList(0, 20));
        Host relay = net.node(settings -> settings.blocks(5, 1 << 20).validator(validator), full);
        net.run(1);
        return relay;
    }

    private String offer(Host relay, Transaction transaction) {
        var result = net.execute(relay, new BitcoinCommand.Send(transaction));
        return Objects.requireNonNullElse(result.rejectionMessage(), "accepted");
    }

    /** A busy wallet keeps spending its own change, and its newest payment misses the block. */
    @Test
    void confirmedAncestorsDoNotCountTowardsTheLimitOfAChain() {
        Host relay = net.node(settings -> settings);
        net.mine(relay, BLOCKS.subList(0, 101));
        List<Transaction> payments = new ArrayList<>();
        Transaction next = Fixtures.spend(coinbase(0), 0, 1, 1_000);
        while (payments.size() < 25) {
            assertThat(offer(relay, next)).isEqualTo("accepted");
            payments.add(next);
            next = Fixtures.spend(next, 0, 1, 1_000);
        }
        assertThat(offer(relay, next)).contains("too many unconfirmed ancestors");
        net.mine(relay, List.of(Fixtures.block(BLOCKS.get(100).header(), 102, 0, payments.subList(0, 24))));
        assertThat(net.status(relay).height()).isEqualTo(102);
        assertThat(offer(relay, next)).isEqualTo("accepted");
    }

    @Test
    void anUnknownFeeDoesNotPassARaisedFeeFilter() {
        Host relay = prunedRelay(Validator.TRUSTING);
        ScriptedPeer choosy = net.scriptedPeer(relay);
        ScriptedPeer other = net.scriptedPeer(relay);
        net.send(choosy, new Message.FeeFilter(5_000));
        Transaction transaction = Fixtures.spend(coinbase(0), 0, 1, 10);
        assertThat(offer(relay, transaction)).isEqualTo("accepted");
        net.run(60);
        assertThat(announcedTo(other)).containsExactly(transaction.id());
        assertThat(announcedTo(choosy)).isEmpty();
    }

    @Test
    void aValidatorThatKnowsTheOutputsMakesFeesKnown() {
        Host relay = prunedRelay(new Validator() {
            @Override
            public String validate(Transaction transaction, List<Transaction.Output> spent) {
                return null;
            }

            @Override
            public Transaction.Output findOutput(Transaction.Outpoint outpoint) {
                return coinbase(0).outputs().getFirst(); // all coinbases are worth the same
            }
        });
        ScriptedPeer choosy = net.scriptedPeer(relay);
        net.send(choosy, new Message.FeeFilter(5_000));
        Transaction generous = Fixtures.spend(coinbase(0), 0, 1, 1_000);
        assertThat(offer(relay, generous)).isEqualTo("accepted");
        assertThat(offer(relay, Fixtures.spend(coinbase(1), 0, 1, 100))).isEqualTo("accepted");
        assertThat(offer(relay, Fixtures.join(coinbase(1), coinbase(2), 400))).isEqualTo("accepted");
        net.run(60);
        assertThat(announcedTo(choosy)).containsExactly(generous.id());
    }

    @Test
    void aFeeBumpIsAcceptedWithoutKnowingTheInputsIfItPaysForAllItReplaces() {
        Host relay = prunedRelay(Validator.TRUSTING);
        Transaction original = Fixtures.spend(coinbase(0), 0, 1, 1_000);
        assertThat(offer(relay, original)).isEqualTo("accepted");
        assertThat(offer(relay, Fixtures.spend(original, 0, 1, 5_000))).isEqualTo("accepted");
        assertThat(offer(relay, Fixtures.spend(coinbase(0), 0, 1, 6_000))).contains("too low");
        assertThat(offer(relay, Fixtures.join(coinbase(0), coinbase(1), 9_000))).contains("fee is unknown");
        assertThat(offer(relay, Fixtures.spend(coinbase(0), 0, 1, 6_100))).isEqualTo("accepted");
        assertThat(net.status(relay).mempoolSize()).isEqualTo(1);
    }

    /** The listener offers no services, as an inspector, or claims to be a full node. */
    @ParameterizedTest
    @ValueSource(longs = {0, Peer.NETWORK | Peer.WITNESS})
    void aPeerThatOnlyListensDelaysNothing(long services) {
        Host receiver = net.node(settings -> settings);
        Host relay = net.node(settings -> settings);
        net.execute(receiver, new BitcoinCommand.Connect(net.address(relay)));
        net.mine(relay, BLOCKS.subList(0, 40));
        ScriptedPeer listener = net.scriptedPeer(relay, services, 0);
        ScriptedPeer source = net.scriptedPeer(relay);
        long startNanos = net.sim.nowNanos();
        for (int i = 0; i < 40; i++) {
            int expected = i + 1;
            net.send(source, new Message.TransactionData(Fixtures.spend(coinbase(i), 0, 1, 1_000)));
            while (net.status(receiver).mempoolSize() < expected) net.sim.runFor(Duration.ofMillis(100));
        }
        // The mean trickle delay is 5 s. Waiting for the listener would add 20 s to every other transaction.
        assertThat(Duration.ofNanos(net.sim.nowNanos() - startNanos).dividedBy(40))
                .isLessThan(Duration.ofSeconds(7));
        net.run(60);
        assertThat(announcedTo(listener)).hasSize(40);
    }
}
