package dev.grapevine.bitcoin;

import dev.grapevine.bitcoin.Chain.Entry;
import dev.grapevine.bitcoin.Propagation.Form;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Reconstructs compact blocks (BIP 152) from the mempool. The three peers that most recently delivered a new tip first
 * are put in high-bandwidth mode; the rest announce as usual.
 */
final class CompactBlocks {
    private static final int MAX_HIGH_BANDWIDTH_PEERS = 3;

    /** A partly reconstructed block; at most one per peer. */
    record PartialBlock(Entry entry, Transaction[] transactions, List<Integer> missing) {}

    private final BitcoinContext context;
    private final ArrayDeque<Peer> highBandwidthPeers = new ArrayDeque<>();

    CompactBlocks(BitcoinContext context) {
        this.context = context;
    }

    /**
     * Puts outbound peers in high-bandwidth mode at once while slots are free; some implementations ignore a later
     * request.
     */
    void onOpen(Peer peer) {
        if (peer.protocol() < Handshake.COMPACT) return;
        highBandwidthPeers.removeIf(other -> other.closed);
        // Without a mempool there is nothing to reconstruct a block from.
        boolean highBandwidth = context.settings.relaysTransactions()
                && !peer.isInbound()
                && highBandwidthPeers.size() < MAX_HIGH_BANDWIDTH_PEERS;
        if (highBandwidth) highBandwidthPeers.add(peer);
        context.send(peer, new Message.SendCompact(highBandwidth, 2));
    }

    /** Switches the peer that delivered a new tip first to high-bandwidth mode. */
    void onNewTip(Peer peer) {
        if (!context.settings.relaysTransactions()) return;
        if (peer.closed || !peer.supportsCompact || context.chain.bestHeader() != context.chain.tip()) return;
        highBandwidthPeers.removeIf(other -> other.closed);
        if (highBandwidthPeers.remove(peer)) {
            highBandwidthPeers.add(peer);
            return;
        }
        if (highBandwidthPeers.size() == MAX_HIGH_BANDWIDTH_PEERS)
            context.send(highBandwidthPeers.remove(), new Message.SendCompact(false, 2));
        highBandwidthPeers.add(peer);
        context.send(peer, new Message.SendCompact(true, 2));
    }

    void onCompactBlock(Peer peer, Message.CompactBlock compact) {
        context.propagation.onAnnounced(compact.header().hash(), true, peer, Form.COMPACT_BLOCK);
        if (context.settings.listenOnly) return;
        if (!compact.header().hasProofOfWork()) {
            context.peers.misbehaving(peer, 100, "block " + compact.header().hash() + " has no proof of work");
            return;
        }
        if (context.chain.find(compact.header().previous()) == null) {
            context.sync.onAnnounced(peer, compact.header().hash()); // requests the missing headers
            return;
        }
        if (context.chain.isTooFarBehind(List.of(compact.header()))) return;
        Entry entry = context.sync.add(peer, compact.header());
        if (entry == null || entry.block != null || entry.connected) return;
        if (peer.partial != null && peer.partial.entry == entry) return; // getblocktxn is already outstanding
        context.sync.markInFlight(peer, entry);
        if (new HashSet<>(compact.shortIds()).size() < compact.shortIds().size()) {
            context.sync.requestFullBlock(peer, entry);
            return;
        }
        Transaction[] transactions =
                new Transaction[compact.shortIds().size() + compact.prefilled().size()];
        for (Message.PrefilledTransaction prefilled : compact.prefilled())
            transactions[prefilled.index()] = prefilled.transaction();
        ShortIds shortIds = ShortIds.of(compact);
        Map<Long, List<Transaction>> byShortId = new HashMap<>(); // never iterated
        for (Mempool.Entry pooled : context.mempool.entries())
            byShortId
                    .computeIfAbsent(shortIds.id(pooled.transaction), key -> new ArrayList<>(1))
                    .add(pooled.transaction);
        List<Integer> missing = new ArrayList<>();
        int next = 0;
        for (int i = 0; i < transactions.length; i++) {
            if (transactions[i] != null) continue;
            List<Transaction> found = byShortId.getOrDefault(compact.shortIds().get(next++), List.of());
            if (found.size() == 1) transactions[i] = found.getFirst();
            else missing.add(i);
        }
        PartialBlock partial = new PartialBlock(entry, transactions, missing);
        if (missing.isEmpty()) {
            finish(peer, partial);
        } else {
            // The response for the previous block will be ignored, and the peer would time out for not delivering it.
            if (peer.partial != null && peer.blocksInFlight.containsKey(peer.partial.entry))
                context.sync.requestFullBlock(peer, peer.partial.entry);
            peer.partial = partial;
            context.send(peer, new Message.GetBlockTransactions(entry.hash(), missing));
        }
    }

    void onTransactions(Peer peer, Message.BlockTransactions response) {
        PartialBlock partial = peer.partial;
        if (partial == null || !partial.entry.hash().equals(response.block())) return;
        peer.partial = null;
        if (response.transactions().size() != partial.missing.size()) {
            context.peers.misbehaving(
                    peer, 100, response.transactions().size() + " transactions instead of " + partial.missing.size());
            return;
        }
        for (int i = 0; i < partial.missing.size(); i++)
            partial.transactions[partial.missing.get(i)] =
                    response.transactions().get(i);
        finish(peer, partial);
    }

    private void finish(Peer peer, PartialBlock partial) {
        List<Transaction> all =
                Arrays.stream(partial.transactions).map(Objects::requireNonNull).toList();
        context.sync.onBlock(peer, partial.entry, new Block(partial.entry.header, all), true);
    }
}
