package dev.grapevine.bitcoin.node;

import dev.grapevine.bitcoin.BitcoinEvent;
import dev.grapevine.bitcoin.BitcoinPeer;
import dev.grapevine.bitcoin.wire.Network;
import dev.grapevine.core.Address;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import tools.jackson.databind.JsonNode;

/**
 * One bcoin pays five times a second, and another makes the blocks; our node is the only link between them. Every payment
 * must be in a block at the end. Run by {@code scripts/bitcoin-payments}.
 */
public final class PaymentsTrial {
    private static final long PAUSE_NANOS = 200_000_000;
    private static final int PAYMENTS_A_BLOCK = 100;
    private static final int COINS = 400;
    private static final long LAST_NANOS = 60_000_000_000L; // for the last payments to arrive

    private PaymentsTrial() {}

    /** @param args the time in seconds */
    public static void main(String[] args) throws Exception {
        long lengthNanos = Long.parseLong(args[0]) * 1_000_000_000;
        ConcurrentLinkedQueue<BitcoinEvent> troubles = new ConcurrentLinkedQueue<>();
        Set<String> sent = new LinkedHashSet<>();
        Set<String> confirmed = new LinkedHashSet<>();
        try (RealPeer payer = RealPeer.bcoin(0);
                BitcoinNode node = BitcoinNode.start(
                        Network.REGTEST,
                        Address.loopback(0),
                        settings -> settings.peers(List.of(Address.loopback(payer.port))));
                RealPeer miner = RealPeer.bcoin(node.address().port())) {
            node.onEvent(event -> {
                if (event instanceof BitcoinEvent.Misbehaved
                        || event instanceof BitcoinEvent.RequestTimedOut
                        || event instanceof BitcoinEvent.Rejected
                        || event instanceof BitcoinEvent.PeerDisconnected) troubles.add(event);
            });
            String to = payer.wallet("getnewaddress", "");
            payer.call("generatetoaddress", COINS, to);
            while (miner.call("getblockcount").asInt() < COINS) Thread.sleep(50);
            Thread.sleep(2_000); // the wallet reads the blocks in the background
            long start = System.nanoTime();
            for (long due = start; due < start + lengthNanos; due += PAUSE_NANOS) {
                Thread.sleep(Math.max(0, (due - System.nanoTime()) / 1_000_000));
                sent.add(payer.wallet("sendtoaddress", to, 0.01));
                if (sent.size() % PAYMENTS_A_BLOCK == 0) mine(miner, to, confirmed);
            }
            double seconds = (System.nanoTime() - start) / 1e9;
            for (long end = System.nanoTime();
                    confirmed.size() < sent.size() && System.nanoTime() - end < LAST_NANOS; ) {
                Thread.sleep(2_000);
                mine(miner, to, confirmed);
            }
            while (!payer.call("getbestblockhash").equals(miner.call("getbestblockhash"))) Thread.sleep(50);
            System.out.printf("%d payments in %.0f s; %d are in blocks%n", sent.size(), seconds, confirmed.size());
            for (BitcoinPeer each : node.status().join().peers()) System.out.println(each);
        }
        for (BitcoinEvent each : troubles) System.out.println(each);
        System.exit(confirmed.containsAll(sent) ? 0 : 1);
    }

    private static void mine(RealPeer miner, String to, Set<String> confirmed) {
        String block = miner.call("generatetoaddress", 1, to).path(0).asString();
        JsonNode transactions = miner.call("getblock", block).path("tx");
        for (int i = 1; i < transactions.size(); i++)
            confirmed.add(transactions.path(i).asString()); // without the coinbase
    }
}
