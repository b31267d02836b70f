package dev.grapevine.bitcoin.node;

import static dev.grapevine.system.Conditions.within;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bitcoin.BitcoinEvent;
import dev.grapevine.bitcoin.BitcoinStatus;
import dev.grapevine.bitcoin.Hash;
import dev.grapevine.bitcoin.Network;
import dev.grapevine.bitcoin.Propagation;
import dev.grapevine.core.Address;
import dev.grapevine.system.Prerequisites;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests our node as the only relay between bcoin 1.0.2, bitcoinj 0.17.1 and btcd. */
@Timeout(600)
class BitcoinPeersIT {
    private final ConcurrentLinkedQueue<BitcoinEvent.Misbehaved> misbehavior = new ConcurrentLinkedQueue<>();

    /** Installs the peers in parallel, since downloads are slow. */
    @BeforeAll
    static void install() {
        Prerequisites.requireProgram("npm", "Debian packages nodejs and npm");
        List<Runnable> peers = new ArrayList<>(List.of(RealPeer::installBcoin, RealPeer::installBitcoinj));
        if (Prerequisites.isInstalled("go")) peers.add(RealPeer::installBtcd);
        List<CompletableFuture<?>> all = new ArrayList<>();
        for (Runnable installer : peers)
            all.add(CompletableFuture.runAsync(
                    installer, task -> Thread.ofVirtual().start(task)));
        CompletableFuture.allOf(all.toArray(CompletableFuture[]::new)).join();
    }

    private BitcoinNode node(RealPeer... peers) throws Exception {
        BitcoinNode node = BitcoinNode.start(
                Network.REGTEST,
                Address.loopback(0),
                settings -> settings.peers(List.of(peers).stream()
                        .map(peer -> Address.loopback(peer.port))
                        .toList()));
        node.onEvent(event -> {
            if (event instanceof BitcoinEvent.Misbehaved report) misbehavior.add(report);
        });
        return node;
    }

    private static void await(String what, BooleanSupplier condition) {
        long start = System.nanoTime();
        within(Duration.ofMinutes(2)).alias(what).until(condition::getAsBoolean);
        System.out.println(what + ": " + (System.nanoTime() - start) / 1_000_000 + " ms");
    }

    private static BitcoinStatus status(BitcoinNode node) {
        return node.status().join();
    }

    @Test
    void relaysTransactionsAndBlocksBetweenBitcoinjAndBcoin() throws Exception {
        try (RealPeer bcoin = RealPeer.bcoin(0);
                BitcoinNode node = node(bcoin);
                RealPeer bitcoinj = RealPeer.bitcoinj(node.address().port())) {
            String miner = bcoin.wallet("getnewaddress", "");
            bcoin.call("generatetoaddress", 110, miner);
            await("110 blocks in our node", () -> status(node).height() == 110);
            await("and in bitcoinj", () -> bitcoinj.execute("height").equals("110"));

            String walletAddress = bitcoinj.execute("address");
            String incoming = bcoin.wallet("sendtoaddress", walletAddress, 2);
            await("a transaction from bcoin in our node", () -> status(node).mempoolSize() == 1);
            await("and in bitcoinj", () -> bitcoinj.execute("pending").equals("1"));
            bcoin.call("generatetoaddress", 1, miner);
            await("its block in bitcoinj", () -> bitcoinj.execute("balance").equals("200000000"));
            assertThat(status(node).mempoolSize()).isZero();

            String outgoing = bitcoinj.execute("pay " + miner + " 50000000");
            await(
                    "a transaction from bitcoinj in bcoin",
                    () -> bcoin.call("getrawmempool").toString().contains(outgoing));
            bcoin.call("generatetoaddress", 1, miner);
            await("its block in bitcoinj", () -> bitcoinj.execute("pending").equals("0"));

            Propagation propagation = node.trace(Hash.of(outgoing)).join();
            assertThat(propagation.announcements())
                    .hasSize(1)
                    .allMatch(announcement -> announcement.form() == Propagation.Form.UNSOLICITED);
            assertThat(propagation.relayedTo())
                    .extracting(Propagation.Observation::peer)
                    .containsExactly(Address.loopback(bcoin.port));
            // By now bcoin sends compact blocks in high-bandwidth mode.
            Propagation block = node.trace(status(node).tip()).join();
            assertThat(block.announcements())
                    .extracting(Propagation.Observation::form)
                    .containsExactly(Propagation.Form.COMPACT_BLOCK);
            assertThat(node.trace(Hash.of(incoming)).join().delivered().peer()).isEqualTo(Address.loopback(bcoin.port));
            assertThat(misbehavior).isEmpty();
        }
    }

    @Test
    void relaysToAndFromBtcd() throws Exception {
        Prerequisites.requireProgram("go", "needed to build btcd");
        try (RealPeer bcoin = RealPeer.bcoin(0);
                BitcoinNode node = node(bcoin)) {
            String miner = bcoin.wallet("getnewaddress", "");
            bcoin.call("generatetoaddress", 110, miner);
            await("110 blocks in our node", () -> status(node).height() == 110);
            try (RealPeer btcd = RealPeer.btcd(node.address().port())) {
                await("and in btcd", () -> btcd.call("getblockcount").asInt() == 110);
                String incoming = bcoin.wallet("sendtoaddress", miner, 2);
                await(
                        "a transaction from bcoin in btcd",
                        () -> btcd.call("getrawmempool").toString().contains(incoming));
                btcd.call("generate", 1);
                await(
                        "a block from btcd in bcoin",
                        () -> bcoin.call("getblockcount").asInt() == 111);
                assertThat(bcoin.call("getrawmempool")).isEmpty();
            }
            assertThat(misbehavior).isEmpty();
        }
    }

    @Test
    void aFreshBcoinGets1200BlocksFromUsAlone() throws Exception {
        try (RealPeer old = RealPeer.bcoin(0);
                BitcoinNode node = node(old)) {
            String miner = old.wallet("getnewaddress", "");
            for (int i = 0; i < 3; i++) old.call("generatetoaddress", 400, miner);
            await("1200 blocks in our node", () -> status(node).height() == 1_200);
            try (RealPeer fresh = RealPeer.bcoin(node.address().port())) {
                Duration before = fresh.cpuTime();
                await("and in a new bcoin", () -> fresh.call("getblockcount").asInt() == 1_200);
                System.out.println(
                        "CPU time of bcoin: " + fresh.cpuTime().minus(before).toMillis() + " ms");
                assertThat(fresh.call("getbestblockhash").asString())
                        .isEqualTo(status(node).tip().toString());
            }
            assertThat(misbehavior).isEmpty();
        }
    }
}
