package dev.grapevine.bitcoin.node;

import static dev.grapevine.system.Conditions.within;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.bitcoin.BitcoinEvent;
import dev.grapevine.bitcoin.BitcoinPeer;
import dev.grapevine.bitcoin.Network;
import dev.grapevine.core.Address;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/**
 * One bcoin node sends five transactions a second and another mines, with our node as the only link between them. Every
 * transaction must end up in a block.
 *
 * <pre>
 * scripts/maven -Plong verify -pl system-tests -am -Dit.test=BitcoinRelaySoakIT \
 *     -Dfailsafe.failIfNoSpecifiedTests=false -Dbitcoin.seconds=600
 * </pre>
 */
@Tag("long")
class BitcoinRelaySoakIT {
    private static final long SEND_INTERVAL_NANOS = 200_000_000;
    private static final int TRANSACTIONS_PER_BLOCK = 100;
    private static final int COINS = 400;
    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    @Test
    void noTransactionIsLost() throws Exception {
        long lengthNanos =
                Duration.ofSeconds(Integer.getInteger("bitcoin.seconds", 600)).toNanos();
        ConcurrentLinkedQueue<BitcoinEvent> problems = new ConcurrentLinkedQueue<>();
        Set<String> sent = new LinkedHashSet<>();
        Set<String> confirmed = new LinkedHashSet<>();
        try (RealPeer sender = RealPeer.bcoin(0);
                BitcoinNode node = BitcoinNode.start(
                        Network.REGTEST,
                        Address.loopback(0),
                        settings -> settings.peers(List.of(Address.loopback(sender.port))));
                RealPeer miner = RealPeer.bcoin(node.address().port())) {
            node.onEvent(event -> {
                if (event instanceof BitcoinEvent.Misbehaved
                        || event instanceof BitcoinEvent.RequestTimedOut
                        || event instanceof BitcoinEvent.Rejected
                        || event instanceof BitcoinEvent.PeerDisconnected) problems.add(event);
            });
            String to = sender.wallet("getnewaddress", "");
            sender.call("generatetoaddress", COINS, to);
            within(TIMEOUT).until(() -> miner.call("getblockcount").asInt() >= COINS);
            Thread.sleep(2_000); // bcoin's wallet scans the blocks in the background
            long start = System.nanoTime();
            for (long due = start; due < start + lengthNanos; due += SEND_INTERVAL_NANOS) {
                Thread.sleep(Math.max(0, (due - System.nanoTime()) / 1_000_000));
                sent.add(sender.wallet("sendtoaddress", to, 0.01));
                if (sent.size() % TRANSACTIONS_PER_BLOCK == 0) mine(miner, to, confirmed);
            }
            double seconds = (System.nanoTime() - start) / 1e9;
            within(TIMEOUT).pollInterval(Duration.ofSeconds(2)).untilAsserted(() -> {
                mine(miner, to, confirmed);
                assertThat(confirmed).as("relay problems: %s", problems).containsAll(sent);
            });
            within(TIMEOUT).until(() -> sender.call("getbestblockhash").equals(miner.call("getbestblockhash")));
            System.out.printf("%d transactions in %.0f s; %d are in blocks%n", sent.size(), seconds, confirmed.size());
            for (BitcoinPeer item : node.status().join().peers()) System.out.println(item);
        }
        for (BitcoinEvent item : problems) System.out.println(item);
    }

    private static void mine(RealPeer miner, String to, Set<String> confirmed) {
        String block = miner.call("generatetoaddress", 1, to).path(0).asString();
        JsonNode transactions = miner.call("getblock", block).path("tx");
        for (int i = 1; i < transactions.size(); i++)
            confirmed.add(transactions.path(i).asString()); // skips the coinbase
    }
}
