package dev.grapevine.bitcoin;

import dev.grapevine.bitcoin.Chain.Entry;
import dev.grapevine.bitcoin.Propagation.Form;
import dev.grapevine.bitcoin.Propagation.Observation;
import dev.grapevine.bitcoin.wire.Hash;
import dev.grapevine.bitcoin.wire.Transaction;
import dev.grapevine.core.Address;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Records which peers announced, delivered and requested the last 5,000 transactions and blocks, and when. */
final class PropagationTracker {
    private static final int MAX_TRACKS = 5_000;
    private static final int MAX_OBSERVATIONS = 200;
    private static final int MAX_OFFERS = 1_000; // undelivered announcements per peer

    private static final class Track {
        final Hash id;
        final boolean isBlock;
        final long firstNanos;
        final List<Observation> announcements = new ArrayList<>(2);
        final List<Observation> relayedTo = new ArrayList<>(2);
        int sizeBytes;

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
    private final Map<Hash, Track> tracks = new LinkedHashMap<>(); // a transaction may be listed by both txid and wtxid

    PropagationTracker(BitcoinContext context) {
        this.context = context;
    }

    private Track track(Hash id, boolean isBlock) {
        Track track = tracks.get(id);
        if (track != null) return track;
        while (tracks.size() >= MAX_TRACKS) // a loop, because wtxid aliases may have been added
        tracks.remove(tracks.keySet().iterator().next());
        track = new Track(id, isBlock, context.now());
        tracks.put(id, track);
        return track;
    }

    private Observation observe(Track track, Peer peer, Form form) {
        return new Observation(peer.address, form, context.now() - track.firstNanos);
    }

    void onAnnounced(Hash id, boolean isBlock, Peer peer, Form form) {
        boolean isFirst = !tracks.containsKey(id);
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
        Track track = tracks.get(id);
        if (track == null) return;
        track.requestedFrom = peer.address;
        track.requestedNanos = context.now();
    }

    void onDelivered(Transaction transaction, Peer peer) {
        Hash hash = tracks.containsKey(transaction.witnessId()) ? transaction.witnessId() : transaction.id();
        if (!tracks.containsKey(hash)) onAnnounced(hash, false, peer, Form.UNSOLICITED);
        Track track = track(hash, false);
        tracks.putIfAbsent(transaction.id(), track);
        onDelivered(track, transaction.sizeBytes(), peer);
    }

    void onDelivered(Entry entry, Peer peer) {
        Track track = tracks.get(entry.hash());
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
        Track track = tracks.get(transaction.id());
        if (track != null) track.outcome = reason;
    }

    /** Records that a peer fetched the item from us. */
    void onRelayed(Hash id, Peer peer) {
        Track track = tracks.get(id);
        if (track != null && track.relayedTo.size() < MAX_OBSERVATIONS && !track.has(track.relayedTo, peer.address))
            track.relayedTo.add(observe(track, peer, Form.REQUESTED));
    }

    /** Returns the most recent entries, newest first. */
    List<Propagation> newest(int limit) {
        List<Track> all = new ArrayList<>(new LinkedHashSet<>(tracks.values()));
        Collections.reverse(all);
        return all.stream().limit(limit).map(this::report).toList();
    }

    @Nullable
    Propagation find(Hash id) {
        Track track = tracks.get(id);
        return track == null ? null : report(track);
    }

    private Propagation report(Track track) {
        return new Propagation(
                track.id,
                track.isBlock,
                track.sizeBytes,
                context.epochMillis(track.firstNanos),
                List.copyOf(track.announcements),
                track.requestedNanos < 0 ? -1 : track.requestedNanos - track.firstNanos,
                track.delivered,
                List.copyOf(track.relayedTo),
                track.outcome);
    }
}
