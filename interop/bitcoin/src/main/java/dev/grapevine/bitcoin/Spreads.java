package dev.grapevine.bitcoin;

import dev.grapevine.bitcoin.Chain.Entry;
import dev.grapevine.bitcoin.Spread.Form;
import dev.grapevine.bitcoin.Spread.Heard;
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

/** Writes down who announced, delivered and requested the newest 5,000 transactions and blocks, and when. */
final class Spreads {
    private static final int MAX_TRACKS = 5_000;
    private static final int MAX_HEARD = 200;
    private static final int MAX_OFFERS = 1_000; // of a peer that are not delivered yet

    private static final class Track {
        final Hash id;
        final boolean isBlock;
        final long firstNanos;
        final List<Heard> heard = new ArrayList<>(2);
        final List<Heard> passed = new ArrayList<>(2);
        int sizeBytes;

        @Nullable
        Address asked;

        long askedNanos = -1;

        @Nullable
        Heard delivered;

        String outcome = "";

        Track(Hash id, boolean isBlock, long firstNanos) {
            this.id = id;
            this.isBlock = isBlock;
            this.firstNanos = firstNanos;
        }

        boolean has(List<Heard> list, Address peer) {
            for (Heard each : list) if (each.peer().equals(peer)) return true;
            return false;
        }
    }

    private final Context context;
    private final Map<Hash, Track> tracks = new LinkedHashMap<>(); // a transaction may have two names

    Spreads(Context context) {
        this.context = context;
    }

    private Track track(Hash id, boolean isBlock) {
        Track track = tracks.get(id);
        if (track != null) return track;
        while (tracks.size() >= MAX_TRACKS) // a second name may have come since
        tracks.remove(tracks.keySet().iterator().next());
        track = new Track(id, isBlock, context.now());
        tracks.put(id, track);
        return track;
    }

    private Heard now(Track track, Peer peer, Form form) {
        return new Heard(peer.address, form, context.now() - track.firstNanos);
    }

    void heard(Hash id, boolean isBlock, Peer peer, Form form) {
        boolean isFirst = !tracks.containsKey(id);
        if (isFirst && peer.offers.size() >= MAX_OFFERS) return; // it may invent them, and push out the others
        Track track = track(id, isBlock);
        if (track.has(track.heard, peer.address) || track.heard.size() >= MAX_HEARD) return;
        Heard heard = now(track, peer, form);
        track.heard.add(heard);
        peer.counts.announced++;
        if (isFirst) peer.counts.first++;
        else peer.counts.lagNanos += heard.afterNanos();
        if (isFirst) context.publish(new BitcoinEvent.FirstHeard(id, isBlock, peer.address, form));
    }

    void requested(Hash id, Peer peer) {
        Track track = tracks.get(id);
        if (track == null) return;
        track.asked = peer.address;
        track.askedNanos = context.now();
    }

    void delivered(Transaction transaction, Peer peer) {
        Hash name = tracks.containsKey(transaction.witnessId()) ? transaction.witnessId() : transaction.id();
        if (!tracks.containsKey(name)) heard(name, false, peer, Form.UNASKED);
        Track track = track(name, false);
        tracks.putIfAbsent(transaction.id(), track);
        delivered(track, transaction.sizeBytes(), peer);
    }

    void delivered(Entry entry, Peer peer) {
        Track track = tracks.get(entry.hash());
        if (track == null) return; // part of the past, which nobody announces
        delivered(track, entry.block == null ? 0 : entry.block.length, peer);
    }

    private void delivered(Track track, int sizeBytes, Peer peer) {
        peer.counts.delivered++;
        boolean wasAsked = peer.address.equals(track.asked);
        if (wasAsked) peer.counts.deliveryNanos += context.now() - track.askedNanos;
        if (track.delivered != null) return;
        track.sizeBytes = sizeBytes;
        track.delivered = now(track, peer, wasAsked ? Form.REQUESTED : Form.UNASKED);
    }

    void accepted(Pool.Entry entry) {
        Transaction transaction = entry.transaction;
        Track track = track(transaction.id(), false);
        track.sizeBytes = transaction.sizeBytes();
        track.outcome = "accepted";
        Address source = entry.source == null ? null : entry.source.address;
        context.publish(new BitcoinEvent.Accepted(transaction, entry.fee, source));
    }

    void refused(Transaction transaction, String reason) {
        Track track = tracks.get(transaction.id());
        if (track != null) track.outcome = reason;
    }

    /** A peer requested something from us and got it. */
    void passed(Hash id, Peer peer) {
        Track track = tracks.get(id);
        if (track != null && track.passed.size() < MAX_HEARD && !track.has(track.passed, peer.address))
            track.passed.add(now(track, peer, Form.REQUESTED));
    }

    /** The newest ones, the newest first. */
    List<Spread> newest(int most) {
        List<Track> all = new ArrayList<>(new LinkedHashSet<>(tracks.values()));
        Collections.reverse(all);
        return all.stream().limit(most).map(this::report).toList();
    }

    @Nullable
    Spread find(Hash id) {
        Track track = tracks.get(id);
        return track == null ? null : report(track);
    }

    private Spread report(Track track) {
        return new Spread(
                track.id,
                track.isBlock,
                track.sizeBytes,
                context.epochMillis(track.firstNanos),
                List.copyOf(track.heard),
                track.askedNanos < 0 ? -1 : track.askedNanos - track.firstNanos,
                track.delivered,
                List.copyOf(track.passed),
                track.outcome);
    }
}
