package dev.grapevine.bitcoin;

import dev.grapevine.bitcoin.Chain.Entry;
import dev.grapevine.bitcoin.wire.Block;
import dev.grapevine.bitcoin.wire.Hash;
import dev.grapevine.bitcoin.wire.Header;
import dev.grapevine.bitcoin.wire.Item;
import dev.grapevine.bitcoin.wire.Message;
import dev.grapevine.bitcoin.wire.Transaction;
import java.util.ArrayList;
import java.util.List;

/** Gives peers what they request. While one is slow to read, what it still wants waits. */
final class Server {
    private static final int MAX_HEADERS = 2_000;
    private static final int MAX_HASHES = 500;
    private static final int MAX_WAITING = 50_000;
    private static final long MAX_UNSENT_BYTES = 1 << 20;

    private final Context context;
    private final Chain chain;

    Server(Context context) {
        this.context = context;
        this.chain = context.chain;
    }

    void onGetHeaders(Peer peer, Message.GetHeaders question) {
        if (context.settings.listener) return;
        List<Header> headers = new ArrayList<>();
        if (question.known().isEmpty()) {
            Entry only = chain.find(question.stop());
            if (only != null && chain.isActive(only)) headers.add(only.header);
        } else {
            for (Entry each : following(question.known(), question.stop(), MAX_HEADERS)) headers.add(each.header);
        }
        if (!headers.isEmpty()) peer.sent = chain.find(headers.getLast().hash());
        context.send(peer, new Message.Headers(headers));
    }

    void onGetBlocks(Peer peer, Message.GetBlocks question) {
        List<Item> items = new ArrayList<>();
        for (Entry each : following(question.known(), question.stop(), MAX_HASHES))
            if (each.block != null) items.add(new Item(Item.BLOCK, each.hash()));
        if (items.isEmpty()) return;
        if (items.size() == MAX_HASHES) peer.continueAt = items.getLast().hash();
        context.send(peer, new Message.Inv(items));
    }

    private List<Entry> following(List<Hash> known, Hash stop, int most) {
        List<Entry> entries = new ArrayList<>();
        for (int height = chain.fork(known).height + 1;
                height <= chain.tip().height && entries.size() < most;
                height++) {
            entries.add(chain.at(height));
            if (chain.at(height).hash().equals(stop)) break;
        }
        return entries;
    }

    void onGetData(Peer peer, List<Item> items) {
        for (Item each : items) if (peer.wants.size() < MAX_WAITING) peer.wants.add(each);
        serve(peer);
    }

    /** Serves what waits, until the link has enough to do. */
    void serve(Peer peer) {
        List<Item> missing = new ArrayList<>();
        while (!peer.closed && !peer.wants.isEmpty() && peer.unsentBytes < MAX_UNSENT_BYTES) {
            Item item = peer.wants.remove();
            if (!(item.isTransaction() ? serveTransaction(peer, item) : item.isBlock() && serveBlock(peer, item)))
                missing.add(item);
        }
        if (!missing.isEmpty()) context.send(peer, new Message.NotFound(missing));
    }

    private boolean serveTransaction(Peer peer, Item item) {
        Pool.Entry entry = context.pool.find(item.hash());
        if (entry == null || !context.announcer.mayServe(peer, entry)) return false;
        Transaction transaction = entry.transaction;
        context.send(peer, new Message.Raw("tx", item.hasWitnesses() ? transaction.bytes() : transaction.stripped()));
        peer.known.add(item.hash());
        context.spreads.passed(transaction.id(), peer);
        context.announcer.onKept(peer, entry, false);
        return true;
    }

    /** A compact block may be answered by the whole one (BIP 152). */
    private boolean serveBlock(Peer peer, Item item) {
        Entry entry = chain.find(item.hash());
        if (entry == null || entry.block == null || !entry.connected) return false;
        byte[] bytes = item.hasWitnesses() ? entry.block : Block.of(entry.block).bytes(false);
        context.send(peer, new Message.Raw("block", bytes));
        if (entry.isBetterThan(peer.sent)) peer.sent = entry;
        context.spreads.passed(entry.hash(), peer);
        if (entry.hash().equals(peer.continueAt)) {
            peer.continueAt = null;
            context.send(
                    peer,
                    new Message.Inv(List.of(new Item(Item.BLOCK, chain.tip().hash()))));
        }
        return true;
    }
}
