package dev.grapevine.bitcoin;

import dev.grapevine.bitcoin.Chain.Entry;
import dev.grapevine.bitcoin.Propagation.Form;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Headers-first block synchronization: downloads headers, which are small and carry the proof of work, then the blocks
 * in height order from all peers that have them. Announces each new tip.
 */
final class BlockSync {
    private static final int MAX_HEADERS = 2_000; // a full message means that more may follow
    private static final int MAX_IN_FLIGHT = 16; // blocks per peer
    private static final int WINDOW = 1_024; // blocks beyond the tip
    private static final int MAX_ANNOUNCED = 8; // headers per announcement; also the lag that still counts as synced
    private static final long RETRY_NANOS =
            5 * BitcoinContext.SECOND; // before a block is also requested from another peer
    private static final long RESPONSE_WINDOW_NANOS =
            5 * BitcoinContext.SECOND; // later headers count as announcements; some peers never respond
    private static final long GETHEADERS_INTERVAL_NANOS =
            BitcoinContext.SECOND / 5; // between unanswered getheaders to one peer
    private static final long MAX_TIP_AGE_SECONDS = 24 * 60 * 60;
    private static final int PARTIAL_TIMEOUT_MULT = 10; // timeout multiplier while a message is partly received

    private final BitcoinContext context;
    private final Chain chain;
    private final long timeoutNanos;
    private final Map<Entry, Long> requestedAt = new HashMap<>(); // last request time per block; never iterated
    private @Nullable Peer syncPeer; // the peer whose last batch of headers was full and new

    BlockSync(BitcoinContext context) {
        this.context = context;
        this.chain = context.chain;
        this.timeoutNanos = (context.settings.network == Network.REGTEST ? 10 : 60) * BitcoinContext.SECOND;
    }

    /** Returns whether the node is in initial block download, during which it ignores transactions. */
    boolean isInitialDownload() {
        int minHeight = chain.tip().height + MAX_ANNOUNCED;
        return isOld(chain.tip())
                || chain.bestHeader().height > minHeight
                        && context.peers.ready().anyMatch(peer -> peer.best != null && peer.best.height > minHeight);
    }

    private boolean isOld(Entry entry) {
        return context.settings.network != Network.REGTEST
                && entry.header.time() < context.epochSeconds() - MAX_TIP_AGE_SECONDS;
    }

    /**
     * Returns whether the headers are still short of the tip, so that blocks fetched now would only be pruned. Claims
     * of peers count only while the best header is old: a liar must not stop a node that has caught up.
     */
    private boolean awaitsHeaders(Peer from) {
        if (from.hasMoreHeaders()) return true;
        Entry best = chain.bestHeader();
        return isOld(best)
                && (syncPeer != null || context.peers.ready().anyMatch(peer -> peer.startHeight() > best.height));
    }

    /** Asks the other peers what they have beyond the headers of the sync peer, which has finished or left. */
    private void endHeaderSync() {
        syncPeer = null;
        for (Peer other : List.copyOf(context.peers.all()))
            if (other.hasMoreHeaders() || other.best != null && !other.has(chain, chain.bestHeader()))
                requestHeaders(other);
    }

    void onOpen(Peer peer) {
        if (!context.settings.listenOnly && peer.hasService(Peer.NETWORK | Peer.LIMITED)) requestHeaders(peer);
    }

    /** Requests headers from a random peer, in case the one that was sending them has stalled. */
    void requestHeadersFromRandomPeer() {
        List<Peer> peers = context.peers
                .ready()
                .filter(peer -> peer.hasService(Peer.NETWORK | Peer.LIMITED))
                .toList();
        if (!context.settings.listenOnly && !peers.isEmpty())
            requestHeaders(peers.get(context.random.nextInt(peers.size())));
    }

    /** Requests headers from the parent of our best, since some peers send nothing if there is nothing new. */
    private void requestHeaders(Peer peer) {
        Entry best = chain.bestHeader();
        peer.getHeadersNanos = context.now();
        peer.lastUnknownBlock = null;
        context.send(peer, new Message.GetHeaders(chain.locator(best.parent == null ? best : best.parent), Hash.ZERO));
    }

    /** Handles a block announced by {@code inv}. */
    void onAnnounced(Peer peer, Hash hash) {
        context.propagation.onAnnounced(hash, true, peer, Form.INV);
        if (context.settings.listenOnly) {
            context.observer.onBlockAnnounced(peer);
            return;
        }
        Entry entry = chain.find(hash);
        if (entry == null) {
            peer.lastUnknownBlock = hash;
            boolean throttled =
                    peer.getHeadersNanos >= 0 && context.now() - peer.getHeadersNanos < GETHEADERS_INTERVAL_NANOS;
            if (throttled)
                context.timers.set(new Timer.RequestHeaders(peer), context.now() + GETHEADERS_INTERVAL_NANOS);
            else requestHeaders(peer);
        } else {
            updateBestKnown(peer, entry);
            fetch(peer);
        }
    }

    /** Requests headers again if the last response did not cover a block announced in the meantime. */
    void requestMissingHeaders(Peer peer) {
        if (peer.lastUnknownBlock != null && chain.find(peer.lastUnknownBlock) == null) requestHeaders(peer);
    }

    private static void updateBestKnown(Peer peer, Entry entry) {
        if (entry.isBetterThan(peer.best)) peer.best = entry;
    }

    void onHeaders(Peer peer, List<Header> headers) {
        boolean isResponse = peer.getHeadersNanos >= 0 && context.now() - peer.getHeadersNanos < RESPONSE_WINDOW_NANOS;
        peer.getHeadersNanos = -1;
        if (headers.isEmpty()) {
            if (peer == syncPeer) {
                peer.endOfFullBatch = null;
                endHeaderSync();
                fetchFromAll();
            }
            return;
        }
        if (!isResponse && headers.size() <= MAX_ANNOUNCED)
            for (Header header : headers) context.propagation.onAnnounced(header.hash(), true, peer, Form.HEADERS);
        for (int i = 0; i < headers.size(); i++) {
            Header header = headers.get(i);
            if (!header.hasProofOfWork()) {
                context.peers.misbehaving(peer, 100, "header " + header.hash() + " has no proof of work");
                return;
            }
            if (i > 0 && !header.previous().equals(headers.get(i - 1).hash())) {
                context.peers.misbehaving(peer, 20, "header " + header.hash() + " does not follow the one before it");
                return;
            }
        }
        if (chain.find(headers.getFirst().previous()) == null) {
            // Expected after a reorg, when only the new tip is announced.
            if (!isResponse) requestHeaders(peer);
            return;
        }
        if (chain.isTooFarBehind(headers)) return;
        Entry before = chain.bestHeader();
        Entry peerBefore = peer.best;
        for (Header header : headers) if (add(peer, header) == null) break;
        if (peer.closed) return;
        boolean isNew = chain.bestHeader() != before;
        boolean isFull = headers.size() == MAX_HEADERS;
        peer.endOfFullBatch = isFull ? peer.best : null;
        if (isFull && isNew) {
            syncPeer = peer;
            requestHeaders(peer);
        } else if (isFull && syncPeer == null && peer.best != peerBefore) {
            requestHeaders(peer); // a late response, after another peer has completed the sync
        } else if (!isFull && (peer == syncPeer || isNew && headers.size() > MAX_ANNOUNCED)) {
            endHeaderSync();
        }
        requestMissingHeaders(peer);
        fetchFromAll();
    }

    /** Adds a header with valid proof of work and a known parent. Returns null if it is not accepted. */
    @Nullable
    Entry add(Peer peer, Header header) {
        Chain.AddResult added = chain.add(header, context.epochSeconds());
        if (added.error() != null) {
            context.peers.misbehaving(peer, 100, "header " + header.hash() + ": " + added.error());
            return null;
        }
        if (added.entry() != null) updateBestKnown(peer, added.entry());
        return added.entry();
    }

    private void fetchFromAll() {
        for (Peer peer : List.copyOf(context.peers.all())) fetch(peer);
    }

    /** Requests missing blocks from a peer if they lead to a chain with more work. */
    private void fetch(Peer peer) {
        if (peer.closed || peer.best == null || !peer.best.isBetterThan(chain.tip())) return;
        if (peer.blocksInFlight.size() > MAX_IN_FLIGHT / 2) return; // batch the requests
        if (awaitsHeaders(peer)) return;
        int height = Math.min(chain.tip().height, peer.best.height);
        while (chain.ancestor(peer.best, height) != chain.at(height)) height--;
        height = Math.max(height + 1, chain.firstWanted());
        int last = Math.min(peer.best.height, height + WINDOW);
        List<InventoryVector> items = new ArrayList<>();
        for (; height <= last && peer.blocksInFlight.size() < MAX_IN_FLIGHT; height++) {
            Entry entry = chain.ancestor(peer.best, height);
            if (entry.invalid) return;
            // It would send the block without witnesses, which looks like an attack.
            if (height >= context.settings.network.segwitHeight() && !peer.hasService(Peer.WITNESS)) break;
            Long before = requestedAt.get(entry);
            if (entry.block != null || peer.blocksInFlight.containsKey(entry)) continue;
            if (before != null && context.now() - before < RETRY_NANOS) continue;
            items.add(request(peer, entry));
        }
        if (!items.isEmpty()) context.send(peer, new Message.GetData(items));
    }

    private InventoryVector request(Peer peer, Entry entry) {
        markInFlight(peer, entry);
        return new InventoryVector(InventoryVector.BLOCK | InventoryVector.WITNESS, entry.hash());
    }

    /** Marks a block as in flight from a peer. If it does not arrive soon, other peers are asked too. */
    void markInFlight(Peer peer, Entry entry) {
        if (peer.blocksInFlight.isEmpty())
            context.timers.set(new Timer.BlockDownload(peer), context.now() + RETRY_NANOS);
        requestedAt.put(entry, context.now());
        peer.blocksInFlight.put(entry, context.now());
        context.propagation.onRequested(entry.hash(), peer);
    }

    /** Requests the full block after compact block reconstruction failed. */
    void requestFullBlock(Peer peer, Entry entry) {
        peer.blocksInFlight.remove(entry);
        context.send(peer, new Message.GetData(List.of(request(peer, entry))));
    }

    /** Handles the download timer of a peer with blocks in flight. */
    void onDownloadTimer(Peer peer) {
        peer.blocksInFlight
                .keySet()
                .removeIf(inFlight -> inFlight.block != null || inFlight.connected); // another peer was faster
        if (peer.blocksInFlight.isEmpty()) return;
        long waited = context.now() - peer.blocksInFlight.values().iterator().next();
        if (waited >= timeoutNanos * (peer.envelope.hasPartialMessage() ? PARTIAL_TIMEOUT_MULT : 1)) {
            peer.stats.timeouts += peer.blocksInFlight.size();
            for (Entry inFlight : peer.blocksInFlight.keySet())
                context.publish(new BitcoinEvent.RequestTimedOut(peer.address, inFlight.hash()));
            context.peers.close(peer, "it did not deliver a block for " + waited / BitcoinContext.SECOND + " s");
        } else {
            context.timers.set(new Timer.BlockDownload(peer), context.now() + RETRY_NANOS);
            fetchFromAll();
        }
    }

    void onNotFound(Peer peer, Hash hash) {
        Entry entry = chain.find(hash);
        if (entry == null || peer.blocksInFlight.remove(entry) == null) return;
        requestedAt.remove(entry);
        peer.best = null; // until its next announcement
        fetchFromAll();
    }

    void onDisconnect(Peer peer) {
        if (peer == syncPeer) endHeaderSync();
        for (Entry inFlight : peer.blocksInFlight.keySet()) requestedAt.remove(inFlight);
        fetchFromAll();
    }

    /** Handles a block, solicited or not. */
    void onBlock(Peer peer, Block block) {
        Header header = block.header();
        if (context.settings.listenOnly) return;
        if (!header.hasProofOfWork()) {
            context.peers.misbehaving(peer, 100, "block " + header.hash() + " has no proof of work");
            return;
        }
        if (chain.find(header.previous()) == null) {
            requestHeaders(peer);
            return;
        }
        if (chain.find(header.hash()) == null && chain.isTooFarBehind(List.of(header))) return;
        Entry entry = add(peer, header);
        if (entry != null) onBlock(peer, entry, block, false);
    }

    /**
     * Validates and stores a block. A {@code reconstructed} compact block may be invalid through no fault of the peer.
     */
    void onBlock(Peer peer, Entry entry, Block block, boolean reconstructed) {
        Long since = peer.blocksInFlight.remove(entry);
        if (since != null && !peer.blocksInFlight.isEmpty()) {
            peer.blocksInFlight.replaceAll(
                    (inFlight, requestedNanos) -> context.now()); // restart the timeout after each delivery
        }
        boolean isPruned = since == null && entry.height < chain.firstWanted();
        if (entry.block != null || entry.connected || isPruned) {
            fetch(peer);
            return;
        }
        Block.ValidationError error = block.validate(context.settings.network, entry.height);
        if (error != null) {
            requestedAt.remove(entry);
            if (reconstructed) {
                requestFullBlock(peer, entry);
                return;
            }
            if (error.permanent()) chain.invalidate(entry);
            context.peers.misbehaving(peer, 100, "block " + entry.hash() + ": " + error.reason());
            fetchFromAll();
            return;
        }
        store(entry, block);
        context.propagation.onDelivered(entry, peer);
        if (chain.tip() == entry) context.compact.onNewTip(peer);
        fetch(peer);
    }

    /** Accepts a block from the application. Returns the reason for rejecting it, or null. */
    @Nullable
    String submit(Block block) {
        if (!block.header().hasProofOfWork()) return "it has no proof of work";
        if (chain.find(block.header().previous()) == null) return "its parent is unknown";
        Chain.AddResult added = chain.add(block.header(), context.epochSeconds());
        if (added.error() != null) return added.error();
        if (added.entry() == null) return "its time is more than two hours ahead";
        Block.ValidationError error = block.validate(context.settings.network, added.entry().height);
        if (error != null) return error.reason();
        if (added.entry().block == null) store(added.entry(), block);
        return null;
    }

    private void store(Entry entry, Block block) {
        requestedAt.remove(entry);
        boolean wasBehind = isInitialDownload();
        Chain.Change change = chain.store(entry, block);
        if (change == null) return;
        List<Block> removed = new ArrayList<>();
        for (Entry changed : change.removed()) {
            Block old = changed.block == null ? null : Block.of(changed.block);
            context.utxos.remove(old);
            if (old != null) removed.add(old);
        }
        List<Block> added = new ArrayList<>();
        for (Entry changed : change.added()) {
            Block next = changed == entry ? block : changed.block == null ? null : Block.of(changed.block);
            context.utxos.add(next);
            if (next != null) added.add(next);
        }
        context.transactions.onChainChange(removed, added);
        Entry tip = chain.tip();
        context.publish(new BitcoinEvent.TipChanged(
                tip.hash(),
                tip.height,
                removed.stream().map(changed -> changed.header().hash()).toList(),
                added.size()));
        if (isInitialDownload()) return;
        if (wasBehind) context.handshake.updateFeeFilters();
        announce(tip);
    }

    private void announce(Entry tip) {
        for (Peer peer : List.copyOf(context.peers.all())) {
            if (!peer.ready || peer.has(chain, tip)) continue;
            List<Header> headers = new ArrayList<>();
            Entry cursor = tip;
            while (cursor.parent != null && headers.size() < MAX_ANNOUNCED && !peer.has(chain, cursor)) {
                headers.addFirst(cursor.header);
                cursor = cursor.parent;
            }
            boolean connects = peer.has(chain, cursor);
            if (peer.wantsHeaders && connects) context.send(peer, new Message.Headers(headers));
            else context.send(peer, new Message.Inv(List.of(new InventoryVector(InventoryVector.BLOCK, tip.hash()))));
            peer.bestSent = tip;
        }
    }
}
