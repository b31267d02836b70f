package dev.grapevine.bitcoin.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import dev.grapevine.bitcoin.BitcoinEvent;
import dev.grapevine.bitcoin.BitcoinStatus;
import dev.grapevine.bitcoin.Propagation;
import dev.grapevine.bitcoin.wire.Hash;
import dev.grapevine.bitcoin.wire.Network;
import dev.grapevine.core.Address;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Our node between bcoin 1.0.2 and bitcoinj 0.17.1, which cannot relay a payment to each other without it. */
@Timeout(300)
class RealPeersTest {
    private final ConcurrentLinkedQueue<BitcoinEvent.Misbehaved> offences = new ConcurrentLinkedQueue<>();

    /** The registries answer slowly, and at the same time. */
    @BeforeAll
    static void install() {
        assumeThat(has("npm"))
                .as("bcoin needs npm, which is not installed (Debian packages nodejs and npm)")
                .isTrue();
        List<Runnable> peers = new ArrayList<>(List.of(RealPeer::installBcoin, RealPeer::installBitcoinj));
        if (has("go")) peers.add(RealPeer::installBtcd);
        List<CompletableFuture<?>> all = new ArrayList<>();
        for (Runnable each : peers)
            all.add(CompletableFuture.runAsync(each, task -> Thread.ofVirtual().start(task)));
        CompletableFuture.allOf(all.toArray(CompletableFuture[]::new)).join();
    }

    private static boolean has(String program) {
        return List.of(System.getenv("PATH").split(File.pathSeparator)).stream()
                .anyMatch(each -> Files.isExecutable(Path.of(each, program)));
    }

    private BitcoinNode node(RealPeer... peers) throws Exception {
        BitcoinNode node = BitcoinNode.start(
                Network.REGTEST,
                Address.loopback(0),
                settings -> settings.peers(List.of(peers).stream()
                        .map(each -> Address.loopback(each.port))
                        .toList()));
        node.onEvent(event -> {
            if (event instanceof BitcoinEvent.Misbehaved offence) offences.add(offence);
        });
        return node;
    }

    private static Duration await(String what, BooleanSupplier condition) throws InterruptedException {
        long start = System.nanoTime();
        while (!condition.getAsBoolean()) {
            Duration waited = Duration.ofNanos(System.nanoTime() - start);
            assertThat(waited).as(what).isLessThan(Duration.ofSeconds(60));
            Thread.sleep(50);
        }
        Duration waited = Duration.ofNanos(System.nanoTime() - start);
        System.out.println(what + ": " + waited.toMillis() + " ms");
        return waited;
    }

    private static BitcoinStatus status(BitcoinNode node) {
        return node.status().join();
    }

    @Test
    void aPaymentGoesFromBitcoinjToBcoinAndABlockComesBack() throws Exception {
        try (RealPeer bcoin = RealPeer.bcoin(0);
                BitcoinNode node = node(bcoin);
                RealPeer bitcoinj = RealPeer.bitcoinj(node.address().port())) {
            String miner = bcoin.wallet("getnewaddress", "");
            bcoin.call("generatetoaddress", 110, miner);
            await("110 blocks in our node", () -> status(node).height() == 110);
            await("and in bitcoinj", () -> bitcoinj.say("height").equals("110"));

            String purse = bitcoinj.say("address");
            String gift = bcoin.wallet("sendtoaddress", purse, 2);
            await("a payment from bcoin in our node", () -> status(node).mempoolSize() == 1);
            await("and in bitcoinj", () -> bitcoinj.say("pending").equals("1"));
            bcoin.call("generatetoaddress", 1, miner);
            await("its block in bitcoinj", () -> bitcoinj.say("balance").equals("200000000"));
            assertThat(status(node).mempoolSize()).isZero();

            String payment = bitcoinj.say("pay " + miner + " 50000000");
            await(
                    "a payment from bitcoinj in bcoin",
                    () -> bcoin.call("getrawmempool").toString().contains(payment));
            bcoin.call("generatetoaddress", 1, miner);
            await("its block in bitcoinj", () -> bitcoinj.say("pending").equals("0"));

            Propagation spread = node.trace(Hash.of(payment)).join();
            assertThat(spread.announcements()).hasSize(1).allMatch(each -> each.form() == Propagation.Form.UNSOLICITED);
            assertThat(spread.relayedTo())
                    .extracting(Propagation.Observation::peer)
                    .containsExactly(Address.loopback(bcoin.port));
            // By now bcoin pushes its blocks without the transactions that we have.
            Propagation block = node.trace(status(node).tip()).join();
            assertThat(block.announcements())
                    .extracting(Propagation.Observation::form)
                    .containsExactly(Propagation.Form.COMPACT_BLOCK);
            assertThat(node.trace(Hash.of(gift)).join().delivered().peer()).isEqualTo(Address.loopback(bcoin.port));
            assertThat(offences).isEmpty();
        }
    }

    @Test
    void btcdIsServedAndBelieved() throws Exception {
        assumeThat(has("go"))
                .as("btcd is built with Go, which is not installed")
                .isTrue();
        try (RealPeer bcoin = RealPeer.bcoin(0);
                BitcoinNode node = node(bcoin)) {
            String miner = bcoin.wallet("getnewaddress", "");
            bcoin.call("generatetoaddress", 110, miner);
            await("110 blocks in our node", () -> status(node).height() == 110);
            try (RealPeer btcd = RealPeer.btcd(node.address().port())) {
                await("and in btcd", () -> btcd.call("getblockcount").asInt() == 110);
                String gift = bcoin.wallet("sendtoaddress", miner, 2);
                await(
                        "a payment from bcoin in btcd",
                        () -> btcd.call("getrawmempool").toString().contains(gift));
                btcd.call("generate", 1);
                await(
                        "a block from btcd in bcoin",
                        () -> bcoin.call("getblockcount").asInt() == 111);
                assertThat(bcoin.call("getrawmempool")).isEmpty();
            }
            assertThat(offences).isEmpty();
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
                Duration before = fresh.processorTime();
                await("and in a new bcoin", () -> fresh.call("getblockcount").asInt() == 1_200);
                System.out.println("of these it worked "
                        + fresh.processorTime().minus(before).toMillis() + " ms");
                assertThat(fresh.call("getbestblockhash").asString())
                        .isEqualTo(status(node).tip().toString());
            }
            assertThat(offences).isEmpty();
        }
    }
}
