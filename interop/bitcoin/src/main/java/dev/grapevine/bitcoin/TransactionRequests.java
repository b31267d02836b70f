package dev.grapevine.bitcoin;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Requests each transaction from one announcing peer at a time, and moves on to the next after a minute. Inbound peers,
 * of which an attacker can have many, and overloaded peers are delayed by two seconds.
 */
final class TransactionRequests {
    private static final int MAX_ANNOUNCEMENTS = 5_000; // per peer
    private static final int OVERLOADED_IN_FLIGHT = 100; // requests in flight
    private static final long DELAY_NANOS = 2 * BitcoinContext.SECOND;
    private static final long TIMEOUT_NANOS = 60 * BitcoinContext.SECOND;
    private static final int MAX_ITEMS = 1_000;

    /** A transaction that was announced but not received. */
    private static final class Download {
        final int type;
        final Map<Peer, Long> announcers = new LinkedHashMap<>(); // earliest request time per peer

        @Nullable
        Peer requestedFrom;

        long requestedNanos;

        Download(int type) {
            this.type = type;
        }
    }

    private final BitcoinContext context;
    private final Map<Hash, Download> downloads = new LinkedHashMap<>();
    private final Set<Peer> peersToFlush = new LinkedHashSet<>();

    TransactionRequests(BitcoinContext context) {
        this.context = context;
    }

    void add(Peer peer, InventoryVector item) {
        if (peer.announced.size() >= MAX_ANNOUNCEMENTS) return;
        long eligibleAt = context.now();
        if (peer.isInbound()) eligibleAt += DELAY_NANOS;
        if (item.type() == InventoryVector.TX && context.peers.ready().anyMatch(other -> other.wantsWitnessIds))
            eligibleAt += DELAY_NANOS;
        if (peer.transactionsInFlight >= OVERLOADED_IN_FLIGHT) eligibleAt += DELAY_NANOS;
        add(
                peer,
                item.type() == InventoryVector.TX
                        ? new InventoryVector(InventoryVector.TX | InventoryVector.WITNESS, item.hash())
                        : item,
                eligibleAt);
    }

    /** Requests an orphan's parent immediately from the peer that delivered the orphan. */
    void addParent(Peer peer, InventoryVector item) {
        if (peer.announced.size() < MAX_ANNOUNCEMENTS) add(peer, item, context.now());
    }

    private void add(Peer peer, InventoryVector item, long atNanos) {
        Download download = downloads.computeIfAbsent(item.hash(), key -> new Download(item.type()));
        if (download.announcers.putIfAbsent(peer, atNanos) != null) return;
        peer.announced.add(item.hash());
        if (download.requestedFrom == null) request(item.hash());
    }

    /** Requests the transaction from the next eligible peer, or waits until one is eligible. */
    void request(Hash hash) {
        Download download = downloads.get(hash);
        if (download == null) return;
        if (download.requestedFrom != null) {
            if (context.now() - download.requestedNanos < TIMEOUT_NANOS) return;
            download.requestedFrom.stats.timeouts++;
            context.publish(new BitcoinEvent.RequestTimedOut(download.requestedFrom.address, hash));
            release(hash, download, download.requestedFrom);
        }
        List<Peer> ready = new ArrayList<>();
        long next = Long.MAX_VALUE;
        for (Map.Entry<Peer, Long> candidate : download.announcers.entrySet())
            if (candidate.getValue() <= context.now()) ready.add(candidate.getKey());
            else next = Math.min(next, candidate.getValue());
        if (download.announcers.isEmpty()) {
            downloads.remove(hash);
        } else if (ready.isEmpty()) {
            context.timers.set(new Timer.Fetch(hash), next);
        } else {
            List<Peer> outbound =
                    ready.stream().filter(candidate -> !candidate.isInbound()).toList();
            List<Peer> candidates = outbound.isEmpty() ? ready : outbound;
            Peer peer = candidates.get(context.random.nextInt(candidates.size()));
            download.requestedFrom = peer;
            download.requestedNanos = context.now();
            peer.transactionsInFlight++;
            peer.toRequest.add(new InventoryVector(download.type, hash));
            peersToFlush.add(peer);
            context.propagation.onRequested(hash, peer);
            context.timers.set(new Timer.Fetch(hash), context.now() + TIMEOUT_NANOS);
        }
    }

    /** Sends the requests queued during this input, in batches. */
    void flush() {
        for (Peer peer : peersToFlush)
            for (; !peer.toRequest.isEmpty(); ) {
                List<InventoryVector> batch = peer.toRequest.subList(0, Math.min(MAX_ITEMS, peer.toRequest.size()));
                context.send(peer, new Message.GetData(List.copyOf(batch)));
                batch.clear();
            }
        peersToFlush.clear();
    }

    private void release(Hash hash, Download download, Peer peer) {
        download.announcers.remove(peer);
        peer.announced.remove(hash);
        if (download.requestedFrom != peer) return;
        download.requestedFrom = null;
        peer.transactionsInFlight--;
    }

    void onDelivered(Peer peer, Transaction transaction) {
        context.propagation.onDelivered(transaction, peer);
        forget(transaction.id());
        forget(transaction.witnessId());
    }

    void onNotFound(Peer peer, Hash hash) {
        Download download = downloads.get(hash);
        if (download == null) return;
        release(hash, download, peer);
        request(hash);
    }

    void forget(Hash hash) {
        Download download = downloads.remove(hash);
        if (download == null) return;
        for (Peer announcer : download.announcers.keySet()) announcer.announced.remove(hash);
        if (download.requestedFrom != null) download.requestedFrom.transactionsInFlight--;
        context.timers.cancel(new Timer.Fetch(hash));
    }

    void onDisconnect(Peer peer) {
        peersToFlush.remove(peer);
        for (Hash hash : List.copyOf(peer.announced)) onNotFound(peer, hash);
    }
}
