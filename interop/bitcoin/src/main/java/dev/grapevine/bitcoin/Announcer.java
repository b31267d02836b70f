package dev.grapevine.bitcoin;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Announces transactions with random trickle delays, which hide their origin: a mean of 2 seconds per outbound peer,
 * and one shared timer with a mean of 5 seconds for inbound peers. Timers only run while something is queued, which is
 * equivalent because the delays are exponential.
 *
 * <p>Peers ban a node that relays an invalid signature, and without a {@link Validator} this node cannot detect one. On
 * regtest, where it relays all the same, a peer's transaction is therefore first offered to a single canary peer, and to the rest once the canary has stayed
 * connected for a second after fetching it.
 */
record Announcer(BitcoinContext context) {
    private static final long OUTBOUND_MEAN_NANOS = 2 * BitcoinContext.SECOND;
    private static final long INBOUND_MEAN_NANOS = 5 * BitcoinContext.SECOND;
    private static final long GRACE_NANOS = BitcoinContext.SECOND;
    private static final long MAX_CANARY_NANOS = 20 * BitcoinContext.SECOND;
    private static final int REJECTIONS_TO_BAN =
            3; // distinct hosts that must reject a source's transactions before it is banned
    private static final long REJECTION_WINDOW_NANOS =
            10 * 60 * BitcoinContext.SECOND; // time window for those rejections

    /** Starts announcing a new mempool entry. */
    void add(Mempool.Entry entry) {
        if (context.settings.validator == null && entry.source != null) {
            entry.canary = pickCanary(entry);
            context.timers.set(new Timer.Release(entry.transaction.id()), context.now() + MAX_CANARY_NANOS);
        }
        if (entry.canary != null) offer(entry.canary, entry);
        else context.peers.ready().forEach(peer -> offer(peer, entry));
    }

    /**
     * Picks the canary among the peers most likely to fetch the transaction, since one that only listens would hold it
     * up. Of those it prefers outbound peers, because an attacker cannot arrange to be one.
     */
    private @Nullable Peer pickCanary(Mempool.Entry entry) {
        List<Peer> nodes = context.peers
                .ready()
                .filter(peer -> peer.hasService(Peer.NETWORK | Peer.LIMITED | Peer.WITNESS) && !peer.ignoredOffer)
                .filter(peer -> mayAnnounceTo(peer, entry))
                .toList();
        int best = nodes.stream().mapToInt(Announcer::evidenceOfMempool).max().orElse(0);
        List<Peer> eligible =
                nodes.stream().filter(peer -> evidenceOfMempool(peer) == best).toList();
        List<Peer> outbound =
                eligible.stream().filter(peer -> !peer.isInbound()).toList();
        List<Peer> candidates = outbound.isEmpty() ? eligible : outbound;
        return candidates.isEmpty() ? null : candidates.get(context.random.nextInt(candidates.size()));
    }

    private static int evidenceOfMempool(Peer peer) {
        if (peer.fetchedTransaction) return 2;
        return peer.feeFilter > 0 || peer.supportsCompact ? 1 : 0;
    }

    /** An unknown fee counts as the minimum, so a peer that has raised its filter (BIP 133) gets no such transaction. */
    private static boolean mayAnnounceTo(Peer peer, Mempool.Entry entry) {
        Transaction transaction = entry.transaction;
        return peer != entry.source
                && peer.version != null
                && peer.version.relay()
                && (entry.fee < 0 ? TransactionHandler.MIN_FEE_RATE : entry.feeRate()) >= peer.feeFilter
                && !peer.knownInventory.contains(transaction.witnessId())
                && !peer.knownInventory.contains(transaction.id());
    }

    private void offer(Peer peer, Mempool.Entry entry) {
        if (!mayAnnounceTo(peer, entry)) return;
        peer.announceQueue.add(entry);
        Timer timer = peer.isInbound() ? new Timer.AnnounceInbound() : new Timer.Announce(peer);
        long mean = peer.isInbound() ? INBOUND_MEAN_NANOS : OUTBOUND_MEAN_NANOS;
        if (!context.timers.isSet(timer)) context.timers.set(timer, context.now() + context.exponential(mean));
    }

    /** Offers a new peer the transactions that no peer has yet; they may have arrived while the node was isolated. */
    void onOpen(Peer peer) {
        for (Mempool.Entry pending : context.mempool.entries())
            if (!pending.isRelayed && (pending.canary == null || pending.canary == peer)) offer(peer, pending);
    }

    void announceInbound() {
        context.peers.ready().filter(Peer::isInbound).forEach(this::announce);
    }

    /** Announces parents before their children, and otherwise by descending fee rate. */
    void announce(Peer peer) {
        if (peer.announceQueue.isEmpty()) return;
        peer.announceQueue.removeIf(pending -> !context.mempool.contains(pending) || !mayAnnounceTo(peer, pending));
        List<Mempool.Entry> sorted = new ArrayList<>(peer.announceQueue);
        sorted.sort(Comparator.comparingLong(Mempool.Entry::feeRate)
                .reversed()
                .thenComparingLong(pending -> pending.sequence));
        int maxItems = Math.min(1_000, 35 + sorted.size() / 1_000 * 5);
        List<InventoryVector> items = new ArrayList<>();
        for (Mempool.Entry pending : sorted) if (items.size() < maxItems) addWithParents(peer, pending, items);
        peer.announcedUpTo = context.mempool.lastSequence();
        if (!items.isEmpty()) context.send(peer, new Message.Inv(items));
        if (peer.announceQueue.isEmpty()) return;
        Timer timer = peer.isInbound() ? new Timer.AnnounceInbound() : new Timer.Announce(peer);
        if (!context.timers.isSet(timer))
            context.timers.set(timer, context.now() + context.exponential(OUTBOUND_MEAN_NANOS));
    }

    private void addWithParents(Peer peer, Mempool.Entry entry, List<InventoryVector> items) {
        if (!peer.announceQueue.remove(entry)) return;
        for (Transaction.Outpoint input : entry.transaction.inputs()) {
            Mempool.Entry parent = context.mempool.find(input.transaction());
            if (parent != null) addWithParents(peer, parent, items);
        }
        Hash hash = peer.wantsWitnessIds ? entry.transaction.witnessId() : entry.transaction.id();
        peer.knownInventory.add(hash);
        items.add(new InventoryVector(peer.wantsWitnessIds ? InventoryVector.WTX : InventoryVector.TX, hash));
    }

    /**
     * Returns whether a peer may fetch a transaction. It must have been announced first, to prevent mempool probing.
     */
    boolean mayServe(Peer peer, Mempool.Entry entry) {
        return entry.canary == null ? entry.sequence <= peer.announcedUpTo : entry.canary == peer;
    }

    /** Records that a peer has a transaction, because it fetched or announced it. */
    void onPeerHas(Peer peer, Mempool.Entry entry, boolean announced) {
        entry.isRelayed = true;
        if (!announced) {
            peer.fetchedTransaction = true;
            peer.ignoredOffer = false;
        }
        if (entry.canary == null) return;
        if (announced && peer != entry.source && (!peer.isInbound() || peer == entry.canary))
            releaseToAll(entry); // accepted by a peer that we chose
        else if (!announced && entry.canary == peer)
            context.timers.set(new Timer.Release(entry.transaction.id()), context.now() + GRACE_NANOS);
    }

    /** Handles the end of the wait for a canary. One that never fetched the transaction is not waited for again. */
    void releaseToAll(Hash transaction) {
        Mempool.Entry entry = context.mempool.find(transaction);
        if (entry == null) return;
        if (entry.canary != null && !entry.isRelayed) entry.canary.ignoredOffer = true;
        releaseToAll(entry);
    }

    private void releaseToAll(Mempool.Entry entry) {
        if (entry.canary == null) return;
        entry.canary = null;
        context.timers.cancel(new Timer.Release(entry.transaction.id()));
        context.peers.ready().forEach(peer -> offer(peer, entry));
    }

    /** Handles a {@code reject} message for an invalid transaction. */
    void onReject(Peer peer, Hash transaction, String reason) {
        Mempool.Entry entry = context.mempool.find(transaction);
        if (entry != null && entry.canary == peer) drop(entry, peer, peer + " rejected it: " + reason);
    }

    /** Handles a canary's disconnect. If it happened right after the delivery, the transaction is the likely cause. */
    void onDisconnect(Peer peer) {
        for (Mempool.Entry pending : List.copyOf(context.mempool.entries())) {
            if (pending.canary != peer || !context.mempool.contains(pending)) continue;
            long releaseNanos = context.timers.deadlineNanos(new Timer.Release(pending.transaction.id()));
            if (pending.isRelayed && releaseNanos <= context.now() + GRACE_NANOS)
                drop(pending, peer, peer + " disconnected after receiving it");
            else add(pending);
        }
    }

    private void drop(Mempool.Entry entry, Peer canary, String evidence) {
        context.mempool.removeWithDescendants(entry);
        context.transactions.reject(entry.transaction, entry.source, evidence);
        Peer source = entry.source;
        if (source == null || source.closed) return;
        // A single canary may lie, or may have disconnected for another reason.
        source.rejectedBy.values().removeIf(rejectedAt -> context.now() - rejectedAt > REJECTION_WINDOW_NANOS);
        source.rejectedBy.put(canary.address.host(), context.now());
        if (source.rejectedBy.size() >= REJECTIONS_TO_BAN)
            context.peers.misbehaving(source, 100, REJECTIONS_TO_BAN + " peers rejected its transactions");
    }
}
