package dev.grapevine.bitcoin;

import dev.grapevine.bitcoin.wire.Hash;
import dev.grapevine.bitcoin.wire.Item;
import dev.grapevine.bitcoin.wire.Message;
import dev.grapevine.bitcoin.wire.Transaction;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Requests each transaction from one peer at a time, among those that announced it, and from the next after a minute. Peers
 * that dialled us wait two seconds for their turn, since an attacker can have many of them, and busy ones too.
 */
final class TransactionRequests {
    private static final int MAX_OFFERS = 5_000; // of one peer
    private static final int BUSY = 100; // requests in flight
    private static final long DELAY_NANOS = 2 * Context.SECOND;
    private static final long TIMEOUT_NANOS = 60 * Context.SECOND;
    private static final int MAX_ITEMS = 1_000;

    /** A transaction that we lack. */
    private static final class Wanted {
        final int type;
        final Map<Peer, Long> offers = new LinkedHashMap<>(); // since when each may be asked

        @Nullable
        Peer asked;

        long askedNanos;

        Wanted(int type) {
            this.type = type;
        }
    }

    private final Context context;
    private final Map<Hash, Wanted> wanted = new LinkedHashMap<>();
    private final Set<Peer> asking = new LinkedHashSet<>();

    TransactionRequests(Context context) {
        this.context = context;
    }

    void add(Peer peer, Item item) {
        if (peer.offers.size() >= MAX_OFFERS) return;
        long at = context.now();
        if (peer.isInbound()) at += DELAY_NANOS;
        if (item.type() == Item.TX && context.peers.ready().anyMatch(each -> each.wantsWitnessIds)) at += DELAY_NANOS;
        if (peer.requested >= BUSY) at += DELAY_NANOS;
        add(peer, item.type() == Item.TX ? new Item(Item.TX | Item.WITNESS, item.hash()) : item, at);
    }

    /** Requests what a transaction spends from the peer that delivered it, at once. */
    void addParent(Peer peer, Item item) {
        if (peer.offers.size() < MAX_OFFERS) add(peer, item, context.now());
    }

    private void add(Peer peer, Item item, long atNanos) {
        Wanted want = wanted.computeIfAbsent(item.hash(), none -> new Wanted(item.type()));
        if (want.offers.putIfAbsent(peer, atNanos) != null) return;
        peer.offers.add(item.hash());
        if (want.asked == null) ask(item.hash());
    }

    /** Asks the next peer that may be asked, or waits for its turn. */
    void ask(Hash hash) {
        Wanted want = wanted.get(hash);
        if (want == null) return;
        if (want.asked != null) {
            if (context.now() - want.askedNanos < TIMEOUT_NANOS) return;
            want.asked.counts.unanswered++;
            context.publish(new BitcoinEvent.Unanswered(want.asked.address, hash));
            release(hash, want, want.asked);
        }
        List<Peer> ready = new ArrayList<>();
        long next = Long.MAX_VALUE;
        for (Map.Entry<Peer, Long> each : want.offers.entrySet())
            if (each.getValue() <= context.now()) ready.add(each.getKey());
            else next = Math.min(next, each.getValue());
        if (want.offers.isEmpty()) {
            wanted.remove(hash);
        } else if (ready.isEmpty()) {
            context.timers.set(new Timer.Fetch(hash), next);
        } else {
            List<Peer> chosen = ready.stream().filter(each -> !each.isInbound()).toList();
            Peer peer = chosen.isEmpty()
                    ? ready.get(context.random.nextInt(ready.size()))
                    : chosen.get(context.random.nextInt(chosen.size()));
            want.asked = peer;
            want.askedNanos = context.now();
            peer.requested++;
            peer.asking.add(new Item(want.type, hash));
            asking.add(peer);
            context.spreads.requested(hash, peer);
            context.timers.set(new Timer.Fetch(hash), context.now() + TIMEOUT_NANOS);
        }
    }

    /** Sends what was decided during this input, in few messages. */
    void flush() {
        for (Peer peer : asking)
            for (; !peer.asking.isEmpty(); ) {
                List<Item> some = peer.asking.subList(0, Math.min(MAX_ITEMS, peer.asking.size()));
                context.send(peer, new Message.GetData(List.copyOf(some)));
                some.clear();
            }
        asking.clear();
    }

    private void release(Hash hash, Wanted want, Peer peer) {
        want.offers.remove(peer);
        peer.offers.remove(hash);
        if (want.asked != peer) return;
        want.asked = null;
        peer.requested--;
    }

    void onDelivered(Peer peer, Transaction transaction) {
        context.spreads.delivered(transaction, peer);
        forget(transaction.id());
        forget(transaction.witnessId());
    }

    void onNotFound(Peer peer, Hash hash) {
        Wanted want = wanted.get(hash);
        if (want == null) return;
        release(hash, want, peer);
        ask(hash);
    }

    void forget(Hash hash) {
        Wanted want = wanted.remove(hash);
        if (want == null) return;
        for (Peer each : want.offers.keySet()) each.offers.remove(hash);
        if (want.asked != null) want.asked.requested--;
        context.timers.cancel(new Timer.Fetch(hash));
    }

    void onGone(Peer peer) {
        asking.remove(peer);
        for (Hash each : List.copyOf(peer.offers)) onNotFound(peer, each);
    }
}
