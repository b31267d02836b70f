package dev.grapevine.bitcoin;

import dev.grapevine.bitcoin.wire.Hash;
import dev.grapevine.bitcoin.wire.Item;
import dev.grapevine.bitcoin.wire.Message;
import dev.grapevine.bitcoin.wire.Transaction;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Announces transactions. Each peer's announcements wait for a random time, so that nobody can infer where a transaction
 * began: 2 seconds on average for peers that we dialled, and 5 for all others together. The timer runs only while something
 * waits; as the times are exponential, that makes no difference.
 *
 * <p>Peers ban a node that relays a wrong signature. Without a {@link Validator} nobody here notices one. So a peer's
 * transaction is offered to one other peer first, and to the rest when that one has kept the link for a second.
 */
final class Announcer {
    private static final long OUTBOUND_MEAN_NANOS = 2 * Context.SECOND;
    private static final long INBOUND_MEAN_NANOS = 5 * Context.SECOND;
    private static final long GRACE_NANOS = Context.SECOND;
    private static final long MOST_TRIAL_NANOS = 20 * Context.SECOND;
    private static final int LIARS_PROOF = 3; // hosts that must refuse what one delivers before that is its fault
    private static final long SUSPICION_NANOS = 10 * 60 * Context.SECOND; // within which they must do so

    private final Context context;

    Announcer(Context context) {
        this.context = context;
    }

    /** A transaction is new in the pool. */
    void add(Pool.Entry entry) {
        if (context.settings.validator == null && entry.source != null) {
            entry.trial = firstReader(entry);
            context.timers.set(new Timer.Widen(entry.transaction.id()), context.now() + MOST_TRIAL_NANOS);
        }
        if (entry.trial != null) offer(entry.trial, entry);
        else context.peers.ready().forEach(each -> offer(each, entry));
    }

    /** Somebody for the first offer; a peer that we chose, if possible, since nobody can arrange to be that one. */
    private @Nullable Peer firstReader(Pool.Entry entry) {
        List<Peer> readers =
                context.peers.ready().filter(each -> mayHear(each, entry)).toList();
        List<Peer> chosen = readers.stream().filter(each -> !each.isInbound()).toList();
        List<Peer> from = chosen.isEmpty() ? readers : chosen;
        return from.isEmpty() ? null : from.get(context.random.nextInt(from.size()));
    }

    private static boolean mayHear(Peer peer, Pool.Entry entry) {
        Transaction transaction = entry.transaction;
        return peer != entry.source
                && peer.version != null
                && peer.version.relay()
                && (entry.fee < 0 || entry.feeRate() >= peer.feeFilter)
                && !peer.known.contains(transaction.witnessId())
                && !peer.known.contains(transaction.id());
    }

    private void offer(Peer peer, Pool.Entry entry) {
        if (!mayHear(peer, entry)) return;
        peer.queue.add(entry);
        Timer timer = peer.isInbound() ? new Timer.AnnounceInbound() : new Timer.Announce(peer);
        long mean = peer.isInbound() ? INBOUND_MEAN_NANOS : OUTBOUND_MEAN_NANOS;
        if (!context.timers.isSet(timer)) context.timers.set(timer, context.now() + context.exponential(mean));
    }

    /** Offers what nobody has taken yet; it may have come while this node was alone. */
    void onOpen(Peer peer) {
        for (Pool.Entry each : context.pool.entries())
            if (!each.isTaken && (each.trial == null || each.trial == peer)) offer(peer, each);
    }

    void announceInbound() {
        context.peers.ready().filter(Peer::isInbound).forEach(this::announce);
    }

    /** Announces parents before their children, and among others those with the highest fees first. */
    void announce(Peer peer) {
        if (peer.queue.isEmpty()) return;
        peer.queue.removeIf(each -> !context.pool.contains(each) || !mayHear(peer, each));
        List<Pool.Entry> waiting = new ArrayList<>(peer.queue);
        waiting.sort(Comparator.comparingLong(Pool.Entry::feeRate).reversed().thenComparingLong(each -> each.number));
        int most = Math.min(1_000, 35 + waiting.size() / 1_000 * 5);
        List<Item> items = new ArrayList<>();
        for (Pool.Entry each : waiting) if (items.size() < most) addWithParents(peer, each, items);
        peer.announcedUpTo = context.pool.newest();
        if (!items.isEmpty()) context.send(peer, new Message.Inv(items));
        if (peer.queue.isEmpty()) return;
        Timer rest = peer.isInbound() ? new Timer.AnnounceInbound() : new Timer.Announce(peer);
        if (!context.timers.isSet(rest))
            context.timers.set(rest, context.now() + context.exponential(OUTBOUND_MEAN_NANOS));
    }

    private void addWithParents(Peer peer, Pool.Entry entry, List<Item> items) {
        if (!peer.queue.remove(entry)) return;
        for (Transaction.Outpoint input : entry.transaction.inputs()) {
            Pool.Entry parent = context.pool.find(input.transaction());
            if (parent != null) addWithParents(peer, parent, items);
        }
        Hash name = peer.wantsWitnessIds ? entry.transaction.witnessId() : entry.transaction.id();
        peer.known.add(name);
        items.add(new Item(peer.wantsWitnessIds ? Item.WTX : Item.TX, name));
    }

    /** Whether a peer may have a transaction: only after its announcement, so that nobody can probe what we know. */
    boolean mayServe(Peer peer, Pool.Entry entry) {
        return entry.trial == null ? entry.number <= peer.announcedUpTo : entry.trial == peer;
    }

    /** A peer received a transaction, or has announced it itself. */
    void onKept(Peer peer, Pool.Entry entry, boolean announced) {
        entry.isTaken = true;
        if (entry.trial == null) return;
        if (announced && peer != entry.source && !peer.isInbound()) widen(entry); // nobody can arrange to be that one
        else if (!announced && entry.trial == peer)
            context.timers.set(new Timer.Widen(entry.transaction.id()), context.now() + GRACE_NANOS);
    }

    void widen(Hash transaction) {
        Pool.Entry entry = context.pool.find(transaction);
        if (entry != null) widen(entry);
    }

    private void widen(Pool.Entry entry) {
        if (entry.trial == null) return;
        entry.trial = null;
        context.timers.cancel(new Timer.Widen(entry.transaction.id()));
        context.peers.ready().forEach(each -> offer(each, entry));
    }

    /** A peer says that it refuses a transaction because of its scripts. */
    void onRefused(Peer peer, Hash transaction, String reason) {
        Pool.Entry entry = context.pool.find(transaction);
        if (entry != null && entry.trial == peer) drop(entry, peer, peer + " refuses it: " + reason);
    }

    /** The first reader of a transaction is gone. If it left right after the delivery, the transaction is the likely cause. */
    void onGone(Peer peer) {
        for (Pool.Entry each : List.copyOf(context.pool.entries())) {
            if (each.trial != peer || !context.pool.contains(each)) continue;
            long widenNanos = context.timers.deadlineNanos(new Timer.Widen(each.transaction.id()));
            if (each.isTaken && widenNanos <= context.now() + GRACE_NANOS)
                drop(each, peer, peer + " closed the link on it");
            else add(each);
        }
    }

    private void drop(Pool.Entry entry, Peer reader, String evidence) {
        context.pool.removeWithChildren(entry);
        context.transactions.refuse(entry.transaction, entry.source, evidence);
        Peer source = entry.source;
        if (source == null || source.closed) return;
        // One reader may lie, or have left for another reason.
        source.refusedBy.values().removeIf(at -> context.now() - at > SUSPICION_NANOS);
        source.refusedBy.put(reader.address.host(), context.now());
        if (source.refusedBy.size() >= LIARS_PROOF)
            context.peers.punish(source, 100, LIARS_PROOF + " peers refused what it delivered");
    }
}
