package dev.grapevine.bitcoin;

import dev.grapevine.bitcoin.Chain.Entry;
import dev.grapevine.bitcoin.Spread.Form;
import dev.grapevine.bitcoin.wire.Block;
import dev.grapevine.bitcoin.wire.Message;
import dev.grapevine.bitcoin.wire.ShortIds;
import dev.grapevine.bitcoin.wire.Transaction;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Rebuilds new blocks from the transactions that we have already. The three peers that were first with recent blocks push
 * theirs in this form; the rest announce as usual.
 */
final class CompactBlocks {
    private static final int PUSHERS = 3;

    /** A block in the making, one for each peer. */
    record Partial(Entry entry, Transaction[] transactions, List<Integer> missing) {}

    private final Context context;
    private final ArrayDeque<Peer> pushers = new ArrayDeque<>();

    CompactBlocks(Context context) {
        this.context = context;
    }

    /** Peers that we chose push from the start, while there are places. Some programs ignore a later wish. */
    void onOpen(Peer peer) {
        if (peer.protocol() < Handshake.COMPACT) return;
        pushers.removeIf(each -> each.closed);
        boolean push = !peer.isInbound() && pushers.size() < PUSHERS;
        if (push) pushers.add(peer);
        context.send(peer, new Message.SendCompact(push, 2));
    }

    /** A peer was the first to deliver a new tip. */
    void onFirst(Peer peer) {
        if (peer.closed || !peer.readsCompact || context.chain.bestHeader() != context.chain.tip()) return;
        pushers.removeIf(each -> each.closed);
        if (pushers.remove(peer)) {
            pushers.add(peer);
            return;
        }
        if (pushers.size() == PUSHERS) context.send(pushers.remove(), new Message.SendCompact(false, 2));
        pushers.add(peer);
        context.send(peer, new Message.SendCompact(true, 2));
    }

    void onCompactBlock(Peer peer, Message.CompactBlock compact) {
        context.spreads.heard(compact.header().hash(), true, peer, Form.COMPACT_BLOCK);
        if (context.settings.listener) return;
        if (!compact.header().hasProofOfWork()) {
            context.peers.punish(peer, 100, "block " + compact.header().hash() + " has no proof of work");
            return;
        }
        if (context.chain.find(compact.header().previous()) == null) {
            context.sync.onAnnounced(peer, compact.header().hash()); // asks for the headers between
            return;
        }
        if (context.chain.isHopeless(List.of(compact.header()))) return;
        Entry entry = context.sync.add(peer, compact.header());
        if (entry == null || entry.block != null || entry.connected) return;
        if (peer.partial != null && peer.partial.entry == entry) return; // it owes the rest already
        context.sync.expect(peer, entry);
        if (new HashSet<>(compact.shortIds()).size() < compact.shortIds().size()) {
            context.sync.fetchWhole(peer, entry);
            return;
        }
        Transaction[] transactions =
                new Transaction[compact.shortIds().size() + compact.given().size()];
        for (Message.Given each : compact.given()) transactions[each.index()] = each.transaction();
        ShortIds names = ShortIds.of(compact);
        Map<Long, List<Transaction>> known = new HashMap<>(); // only looked up
        for (Pool.Entry each : context.pool.entries())
            known.computeIfAbsent(names.id(each.transaction), none -> new ArrayList<>(1))
                    .add(each.transaction);
        List<Integer> missing = new ArrayList<>();
        int next = 0;
        for (int i = 0; i < transactions.length; i++) {
            if (transactions[i] != null) continue;
            List<Transaction> found = known.getOrDefault(compact.shortIds().get(next++), List.of());
            if (found.size() == 1) transactions[i] = found.getFirst();
            else missing.add(i);
        }
        Partial partial = new Partial(entry, transactions, missing);
        if (missing.isEmpty()) {
            finish(peer, partial);
        } else {
            peer.partial = partial;
            context.send(peer, new Message.GetBlockTransactions(entry.hash(), missing));
        }
    }

    void onTransactions(Peer peer, Message.BlockTransactions answer) {
        Partial partial = peer.partial;
        if (partial == null || !partial.entry.hash().equals(answer.block())) return;
        peer.partial = null;
        if (answer.transactions().size() != partial.missing.size()) {
            context.peers.punish(
                    peer, 100, answer.transactions().size() + " transactions instead of " + partial.missing.size());
            return;
        }
        for (int i = 0; i < partial.missing.size(); i++)
            partial.transactions[partial.missing.get(i)] = answer.transactions().get(i);
        finish(peer, partial);
    }

    private void finish(Peer peer, Partial partial) {
        List<Transaction> all =
                Arrays.stream(partial.transactions).map(Objects::requireNonNull).toList();
        context.sync.onBlock(peer, partial.entry, new Block(partial.entry.header, all), true);
    }
}
