package dev.grapevine.bitcoin;

import dev.grapevine.bitcoin.Chain.Entry;
import dev.grapevine.bitcoin.Propagation.Form;
import dev.grapevine.bitcoin.Propagation.Observation;
import dev.grapevine.core.Address;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Records which peers announced, delivered and requested the last 5,000 transactions and 500 blocks, and when. */
final class PropagationTracker {
    private static final int MAX_TRANSACTIONS = 5_000;
    private static final int MAX_BLOCKS = 500; // kept apart, or transactions would evict them within minutes
    private static final int MAX_OBSERVATIONS = 200;
    private static final int MAX_OFFERS = 1_000; // undelivered announcements per peer

    private static final class Track {
        final Hash id;
        final boolean isBlock;
        final long firstNanos;
        final List<Observation> announcements = new ArrayList<>(2);
        final List<Observation> relayedTo = new ArrayList<>(2);
        int sizeBytes;
        boolean isWitnessId;

        @Nullable
        Address requestedFrom;

        long requestedNanos = -1;

        @Nullable
        Observation delivered;

        String outcome = "";

        Track(Hash id, boolean isBlock, long firstNanos) {
            this.id = id;
            this.isBlock = isBlock;
            this.firstNanos = firstNanos;
        }

        boolean has(List<Observation> list, Address peer) {
            for (Observation observation : list) if (observation.peer().equals(peer)) return true;
            return false;
        }
    }

    private final BitcoinContext context;
    private final Map<Hash, Track> transactions = new LinkedHashMap<>(); // may list one by both txid and wtxid
    private final Map<Hash, Track> blocks = new LinkedHashMap<>();

    PropagationTracker(BitcoinContext context) {
        this.context = context;
    }

    private Map<Hash, Track> tracks(boolean ofBlocks) {
        return ofBlocks ? blocks : transactions;
    }

    private @Nullable Track lookUp(Hash id) {
        return blocks.getOrDefault(id, transactions.get(id));
    }

    private Track track(Hash id, boolean isBlock) {
        Map<Hash, Track> tracks = tracks(isBlock);
        Track track = tracks.get(id);
        if (track != null) return track;
        // A loop, because wtxid aliases may have been added.
        while (tracks.size() >= (isBlock ? MAX_BLOCKS : MAX_TRANSACTIONS))
            tracks.remove(tracks.keySet().iterator().next());
        track = new Track(id, isBlock, context.now());
        tracks.put(id, track);
        return track;
    }

    private Observation observe(Track track, Peer peer, Form form) {
        return new Observation(peer.address, form, context.now() - track.firstNanos);
    }

    /** Records the announcement of a transaction, by txid or wtxid. */
    void onAnnounced(InventoryVector item, Peer peer) {
        boolean isFirst = !transactions.containsKey(item.hash());
        onAnnounced(item.hash(), false, peer, Form.INV);
        Track track = transactions.get(item.hash());
        if (isFirst && track != null) track.isWitnessId = item.type() == InventoryVector.WTX;
    }

    void onAnnounced(Hash id, boolean isBlock, Peer peer, Form form) {
        boolean isFirst = !tracks(isBlock).containsKey(id);
        if (isFirst && peer.announced.size() >= MAX_OFFERS) return; // it could make up hashes to evict real ones
        Track track = track(id, isBlock);
        if (track.has(track.announcements, peer.address) || track.announcements.size() >= MAX_OBSERVATIONS) return;
        Observation observation = observe(track, peer, form);
        track.announcements.add(observation);
        peer.stats.announced++;
        if (isFirst) peer.stats.first++;
        else peer.stats.lagNanos += observation.afterNanos();
        if (isFirst) context.publish(new BitcoinEvent.FirstAnnounced(id, isBlock, peer.address, form));
    }

    void onRequested(Hash id, Peer peer) {
        Track track = lookUp(id);
        if (track == null) return;
        track.requestedFrom = peer.address;
        track.requestedNanos = context.now();
    }

    void onDelivered(Transaction transaction, Peer peer) {
        Hash hash = transactions.containsKey(transaction.witnessId()) ? transaction.witnessId() : transaction.id();
        if (!transactions.containsKey(hash)) onAnnounced(hash, false, peer, Form.UNSOLICITED);
        Track track = track(hash, false);
        track.isWitnessId = !track.id.equals(transaction.id());
        transactions.putIfAbsent(transaction.id(), track);
        onDelivered(track, transaction.sizeBytes(), peer);
    }

    void onDelivered(Entry entry, Peer peer) {
        Track track = blocks.get(entry.hash());
        if (track == null) return; // a historical block, which is not announced
        onDelivered(track, entry.block == null ? 0 : entry.block.length, peer);
    }

    private void onDelivered(Track track, int sizeBytes, Peer peer) {
        peer.stats.delivered++;
        boolean wasRequested = peer.address.equals(track.requestedFrom);
        if (wasRequested) peer.stats.deliveryNanos += context.now() - track.requestedNanos;
        if (track.delivered != null) return;
        track.sizeBytes = sizeBytes;
        track.delivered = observe(track, peer, wasRequested ? Form.REQUESTED : Form.UNSOLICITED);
    }

    void onAccepted(Mempool.Entry entry) {
        Transaction transaction = entry.transaction;
        Track track = track(transaction.id(), false);
        track.sizeBytes = transaction.sizeBytes();
        track.outcome = "accepted";
        Address source = entry.source == null ? null : entry.source.address;
        context.publish(new BitcoinEvent.Accepted(transaction, entry.fee, source));
    }

    void onRejected(Transaction transaction, String reason) {
        Track track = transactions.get(transaction.id());
        if (track != null) track.outcome = reason;
    }

    /** Records that a peer fetched the item from us. */
    void onRelayed(Hash id, Peer peer) {
        Track track = lookUp(id);
        if (track != null && track.relayedTo.size() < MAX_OBSERVATIONS && !track.has(track.relayedTo, peer.address))
            track.relayedTo.add(observe(track, peer, Form.REQUESTED));
    }

    /** Returns the most recent entries, newest first. */
    List<Propagation> newest(int limit) {
        List<Track> all = new ArrayList<>(distinct(false));
        all.addAll(distinct(true));
        all.sort(Comparator.comparingLong(track -> track.firstNanos));
        return all.reversed().stream().limit(limit).map(this::report).toList();
    }

    /** Returns the most recent blocks or transactions, newest first. */
    List<Propagation> newest(boolean ofBlocks, int limit) {
        return distinct(ofBlocks).reversed().stream()
                .limit(limit)
                .map(this::report)
                .toList();
    }

    private List<Track> distinct(boolean ofBlocks) {
        return List.copyOf(new LinkedHashSet<>(tracks(ofBlocks).values()));
    }

    /** Returns the time since a block was first announced; {@link Long#MAX_VALUE} if it was not. */
    long ageNanos(Hash block) {
        Track track = blocks.get(block);
        return track == null ? Long.MAX_VALUE : context.now() - track.firstNanos;
    }

    /**
     * Measures the items that have finished spreading: of a newer one, only the fastest announcements have arrived.
     * Returns null if no such item was announced twice.
     */
    NetworkReport.@Nullable Delays delays(boolean ofBlocks) {
        long until = context.now() - NetworkReport.SPREADING_TIME.toNanos();
        List<Track> sample = distinct(ofBlocks).stream()
                .filter(track -> track.firstNanos <= until)
                .toList();
        long[] delays = sample.stream()
                .flatMap(track -> track.announcements.stream())
                .mapToLong(Observation::afterNanos)
                .sorted()
                .toArray();
        if (delays.length <= sample.size()) return null;
        return new NetworkReport.Delays(sample.size(), delays[delays.length / 2], delays[delays.length * 9 / 10]);
    }

    @Nullable
    Propagation find(Hash id) {
        Track track = lookUp(id);
        return track == null ? null : report(track);
    }

    private Propagation report(Track track) {
        return new Propagation(
                track.id,
                track.isBlock,
                track.isWitnessId,
                track.sizeBytes,
                context.epochMillis(track.firstNanos),
                List.copyOf(track.announcements),
                track.requestedNanos < 0 ? -1 : track.requestedNanos - track.firstNanos,
                track.delivered,
                List.copyOf(track.relayedTo),
                track.outcome);
    }
}
