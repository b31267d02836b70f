package dev.grapevine.bitcoin;

import dev.grapevine.bitcoin.Chain.Entry;
import java.util.ArrayList;
import java.util.List;

/** Serves {@code getheaders}, {@code getblocks} and {@code getdata}, with backpressure on slow readers. */
final class RequestHandler {
    private static final int MAX_HEADERS = 2_000;
    private static final int MAX_HASHES = 500;
    private static final int MAX_QUEUED = 50_000;
    private static final long MAX_UNSENT_BYTES = 1 << 20;

    private final BitcoinContext context;
    private final Chain chain;

    RequestHandler(BitcoinContext context) {
        this.context = context;
        this.chain = context.chain;
    }

    void onGetHeaders(Peer peer, Message.GetHeaders request) {
        if (context.settings.listenOnly) return;
        List<Header> headers = new ArrayList<>();
        if (request.locator().isEmpty()) {
            Entry only = chain.find(request.stop());
            if (only != null && chain.isActive(only)) headers.add(only.header);
        } else {
            for (Entry entry : following(request.locator(), request.stop(), MAX_HEADERS)) headers.add(entry.header);
        }
        if (!headers.isEmpty()) peer.bestSent = chain.find(headers.getLast().hash());
        context.send(peer, new Message.Headers(headers));
    }

    void onGetBlocks(Peer peer, Message.GetBlocks request) {
        List<InventoryVector> items = new ArrayList<>();
        for (Entry entry : following(request.locator(), request.stop(), MAX_HASHES))
            if (entry.block != null) items.add(new InventoryVector(InventoryVector.BLOCK, entry.hash()));
        if (items.isEmpty()) return;
        if (items.size() == MAX_HASHES) peer.continueAt = items.getLast().hash();
        context.send(peer, new Message.Inv(items));
    }

    private List<Entry> following(List<Hash> locator, Hash stop, int limit) {
        List<Entry> entries = new ArrayList<>();
        for (int height = chain.findFork(locator).height + 1;
                height <= chain.tip().height && entries.size() < limit;
                height++) {
            entries.add(chain.at(height));
            if (chain.at(height).hash().equals(stop)) break;
        }
        return entries;
    }

    void onGetData(Peer peer, List<InventoryVector> items) {
        for (InventoryVector item : items) if (peer.getDataQueue.size() < MAX_QUEUED) peer.getDataQueue.add(item);
        serve(peer);
    }

    /** Serves queued requests until the peer's send buffer is full. */
    void serve(Peer peer) {
        List<InventoryVector> missing = new ArrayList<>();
        while (!peer.closed && !peer.getDataQueue.isEmpty() && peer.unsentBytes < MAX_UNSENT_BYTES) {
            InventoryVector item = peer.getDataQueue.remove();
            if (!(item.isTransaction() ? serveTransaction(peer, item) : item.isBlock() && serveBlock(peer, item)))
                missing.add(item);
        }
        if (!missing.isEmpty()) context.send(peer, new Message.NotFound(missing));
    }

    private boolean serveTransaction(Peer peer, InventoryVector item) {
        Mempool.Entry entry = context.mempool.find(item.hash());
        if (entry == null || !context.announcer.mayServe(peer, entry)) return false;
        Transaction transaction = entry.transaction;
        context.send(peer, new Message.Raw("tx", item.hasWitnesses() ? transaction.bytes() : transaction.stripped()));
        peer.knownInventory.add(item.hash());
        context.propagation.onRelayed(transaction.id(), peer);
        context.announcer.onPeerHas(peer, entry, false);
        return true;
    }

    /** Serves a block. BIP 152 allows a full block in response to a compact block request. */
    private boolean serveBlock(Peer peer, InventoryVector item) {
        Entry entry = chain.find(item.hash());
        if (entry == null || entry.block == null || !entry.connected) return false;
        byte[] bytes = item.hasWitnesses() ? entry.block : Block.of(entry.block).bytes(false);
        context.send(peer, new Message.Raw("block", bytes));
        if (entry.isBetterThan(peer.bestSent)) peer.bestSent = entry;
        context.propagation.onRelayed(entry.hash(), peer);
        if (entry.hash().equals(peer.continueAt)) {
            peer.continueAt = null;
            context.send(
                    peer,
                    new Message.Inv(List.of(new InventoryVector(
                            InventoryVector.BLOCK, chain.tip().hash()))));
        }
        return true;
    }
}
