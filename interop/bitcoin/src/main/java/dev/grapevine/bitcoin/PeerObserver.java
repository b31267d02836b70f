package dev.grapevine.bitcoin;

import dev.grapevine.bitcoin.HeaderIndex.Entry;
import dev.grapevine.core.Address;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Finds out the tip of each peer of a node that only listens. No message asks for it, but the response to {@code
 * getheaders} ends with it, provided that the locator starts below it: at its tip, bcoin sends nothing.
 */
final class PeerObserver {
    static final long POLL_NANOS = 5 * BitcoinContext.SECOND;
    static final long TIMEOUT_NANOS = 3 * POLL_NANOS; // for a pong, and for a tip to be confirmed again

    private static final long MIN_INTERVAL_NANOS = BitcoinContext.SECOND / 5; // between unanswered requests
    private static final int FULL_BATCH = 2_000;
    private static final int MAX_ANNOUNCED = 8; // more new headers at once are a catch-up
    private static final int MAX_BACKTRACK_SHIFT = 12;

    private static final class State {
        @Nullable
        Entry last; // the last header that it sent

        boolean isTip; // false after a full batch
        long confirmedNanos;
        long requestedNanos;
        int unanswered; // requests in a row

        @Nullable
        Boolean servedTransaction;
    }

    private final BitcoinContext context;
    private final HeaderIndex index;
    private final Map<Peer, State> states = new LinkedHashMap<>();
    private @Nullable Entry highest;
    private @Nullable Hash wantedWitnessId;
    private @Nullable Propagation wantedPropagation; // outlasts the bounded history

    PeerObserver(BitcoinContext context) {
        this.context = context;
        this.index = new HeaderIndex(context.settings.network);
    }

    private State state(Peer peer) {
        return states.computeIfAbsent(peer, key -> new State());
    }

    /** Asks a peer that has responded to the last ping for its tip, and for the wanted transaction. */
    void poll(Peer peer) {
        State state = state(peer);
        if (state.last == null && peer.startHeight() == 0 && peer.hasService(Peer.NETWORK | Peer.LIMITED)) {
            state.isTip = true; // it has no header to send, and would announce its first block
            state.confirmedNanos = context.now();
        }
        requestHeaders(peer, state);
        Hash txid = context.settings.wantedTransaction;
        if (txid == null || peer.version == null || !peer.version.relay()) return;
        int type = peer.hasService(Peer.WITNESS) ? InventoryVector.TX | InventoryVector.WITNESS : InventoryVector.TX;
        context.send(peer, new Message.GetData(List.of(new InventoryVector(type, txid))));
    }

    private void requestHeaders(Peer peer, State state) {
        List<Entry> locator = new ArrayList<>();
        // No response may mean that it has rolled blocks back, so each further request starts lower.
        int depth = 1 << Math.min(MAX_BACKTRACK_SHIFT, 2 * state.unanswered);
        if (state.last != null && state.isTip) {
            locator.addAll(index.locator(state.last, state.last.height() - depth));
        } else {
            // What other peers have sent need not be downloaded again.
            locator.addAll(index.locator(highest, peer.startHeight() - depth));
            if (state.last != null) locator.addAll(index.locator(state.last, state.last.height() - 1));
        }
        List<Hash> hashes = locator.stream()
                .sorted(Comparator.comparingInt(Entry::height).reversed())
                .map(Entry::hash)
                .distinct()
                .toList();
        state.unanswered = Math.min(MAX_BACKTRACK_SHIFT, state.unanswered + 1);
        state.requestedNanos = context.now();
        context.send(peer, new Message.GetHeaders(hashes, Hash.ZERO));
    }

    /** Handles a block whose header is missing or does not connect. If throttled, the next poll catches up. */
    void onBlockAnnounced(Peer peer) {
        State state = state(peer);
        if (state.unanswered == 0 || context.now() - state.requestedNanos >= MIN_INTERVAL_NANOS)
            requestHeaders(peer, state);
    }

    void onHeaders(Peer peer, List<Header> headers) {
        if (headers.isEmpty()) return;
        State state = state(peer);
        List<Hash> announced = new ArrayList<>();
        Entry last = null;
        for (Header header : headers) {
            Entry entry = index.find(header.hash());
            boolean isNew = entry == null || entry.time() == 0;
            if (entry == null || isNew) {
                Entry parent = index.find(header.previous());
                if (parent == null) {
                    // After a reorg only the new tip is announced.
                    if (headers.size() <= MAX_ANNOUNCED && header.hasProofOfWork())
                        context.propagation.onAnnounced(header.hash(), true, peer, Propagation.Form.HEADERS);
                    onBlockAnnounced(peer);
                    return;
                }
                if (!index.hasEnoughWork(header, parent)) {
                    context.peers.misbehaving(peer, 100, "header " + header.hash() + " has too little proof of work");
                    return;
                }
                entry = index.add(header, parent);
            }
            // A response repeats blocks that the peer had before, which says nothing about when it got them.
            boolean isSpreading = isNew || context.propagation.ageNanos(entry.hash()) != Long.MAX_VALUE;
            int heightBefore = state.last == null ? 0 : state.last.height();
            if (state.isTip && isSpreading && (isNew || entry.height() > heightBefore)) announced.add(entry.hash());
            last = entry;
        }
        for (Hash hash : announced.subList(Math.max(0, announced.size() - MAX_ANNOUNCED), announced.size()))
            if (headers.size() < FULL_BATCH)
                context.propagation.onAnnounced(hash, true, peer, Propagation.Form.HEADERS);
        if (last != null) advance(peer, state, last, headers.size() == FULL_BATCH);
    }

    private void advance(Peer peer, State state, Entry last, boolean hasMore) {
        boolean isProgress = !last.equals(state.last);
        state.last = last;
        state.isTip = !hasMore;
        state.confirmedNanos = context.now();
        state.unanswered = 0;
        if (highest == null || last.height() > highest.height()) highest = last;
        if (hasMore && isProgress) requestHeaders(peer, state);
    }

    /** Returns whether this is the wanted transaction. */
    boolean onTransaction(Peer peer, Transaction transaction) {
        if (!transaction.id().equals(context.settings.wantedTransaction)) return false;
        state(peer).servedTransaction = true;
        if (peer.hasService(Peer.WITNESS)) wantedWitnessId = transaction.witnessId();
        return true;
    }

    void onNotFound(Peer peer, Hash hash) {
        if (hash.equals(context.settings.wantedTransaction)) state(peer).servedTransaction = false;
    }

    void onDisconnect(Peer peer) {
        states.remove(peer);
    }

    NetworkReport report() {
        return new NetworkReport(
                context.peers
                        .ready()
                        .map(peer -> StatusReports.of(context, peer))
                        .toList(),
                addresses(this::isSilent),
                tips(),
                states.values().stream().anyMatch(state -> state.last != null && !state.isTip && isFresh(state)),
                context.propagation.newest(true, 10),
                context.propagation.newest(false, 20),
                context.propagation.delays(true),
                context.propagation.delays(false),
                lookup());
    }

    private boolean isSilent(Peer peer) {
        return peer.pingNanos >= 0 && context.now() - peer.pingNanos >= POLL_NANOS;
    }

    private boolean isFresh(State state) {
        return context.now() - state.confirmedNanos <= TIMEOUT_NANOS;
    }

    private List<Address> addresses(Predicate<Peer> condition) {
        return context.peers.ready().filter(condition).map(peer -> peer.address).toList();
    }

    private List<NetworkReport.Tip> tips() {
        Map<Entry, List<Address>> peersByTip = new LinkedHashMap<>();
        states.forEach((peer, state) -> {
            if (state.isTip && isFresh(state) && !isSilent(peer))
                peersByTip
                        .computeIfAbsent(state.last == null ? index.genesis() : state.last, key -> new ArrayList<>())
                        .add(peer.address);
        });
        Map<Entry, Integer> support = new LinkedHashMap<>();
        for (Entry tip : peersByTip.keySet())
            peersByTip.forEach((other, peers) -> {
                if (other.height() <= tip.height() && other.equals(index.ancestor(tip, other.height())))
                    support.merge(tip, peers.size(), Integer::sum);
            });
        List<Entry> tips = new ArrayList<>(peersByTip.keySet());
        tips.sort(Comparator.comparing((Entry tip) -> support.getOrDefault(tip, 0))
                .thenComparingInt(Entry::height)
                .thenComparing(Entry::hash) // independent of the order of the responses
                .reversed());
        return tips.stream()
                .map(tip -> new NetworkReport.Tip(
                        tip.hash(),
                        tip.height(),
                        tip.time(),
                        tip.height() == 0 ? 0 : index.commonHeight(tip, tips.getFirst()),
                        context.propagation.ageNanos(tip.hash()) < POLL_NANOS,
                        peersByTip.getOrDefault(tip, List.of()).stream()
                                .sorted()
                                .toList()))
                .toList();
    }

    private NetworkReport.@Nullable Lookup lookup() {
        Hash txid = context.settings.wantedTransaction;
        if (txid == null) return null;
        Propagation propagation = context.propagation.find(txid);
        if (propagation != null) wantedPropagation = propagation;
        return new NetworkReport.Lookup(
                txid,
                wantedWitnessId,
                addresses(peer -> Boolean.TRUE.equals(state(peer).servedTransaction)),
                addresses(peer -> Boolean.FALSE.equals(state(peer).servedTransaction)),
                wantedPropagation);
    }
}
