package dev.grapevine.bitcoin;

import dev.grapevine.bitcoin.wire.Hash;
import dev.grapevine.bitcoin.wire.Item;
import dev.grapevine.bitcoin.wire.Transaction;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Transactions that arrived before those they spend: at most 100, for 20 minutes. Their parents are requested. */
final class Orphans {
    private static final int MAX = 100;
    private static final long EXPIRY_NANOS = 20 * 60 * Context.SECOND;

    record Orphan(Transaction transaction, Peer source, Set<Hash> missing, long atNanos) {}

    private final Context context;
    private final Map<Hash, Orphan> orphans = new LinkedHashMap<>(); // by witness id

    Orphans(Context context) {
        this.context = context;
    }

    boolean contains(Hash hash) {
        return orphans.containsKey(hash);
    }

    void add(Transaction transaction, Peer source, Set<Hash> missing) {
        if (orphans.size() >= MAX) removeFromGreediest();
        orphans.put(transaction.witnessId(), new Orphan(transaction, source, missing, context.now()));
        for (Hash each : missing)
            if (!context.transactions.isKnown(each))
                context.transactions.requests.addParent(source, new Item(Item.TX | Item.WITNESS, each));
    }

    /** The peer with the most orphans loses its oldest, so that nobody can push out those of others. */
    private void removeFromGreediest() {
        Map<Peer, Integer> counts = new LinkedHashMap<>();
        for (Orphan each : orphans.values()) counts.merge(each.source, 1, Integer::sum);
        int most = 0;
        @Nullable Peer greediest = null;
        for (Map.Entry<Peer, Integer> each : counts.entrySet())
            if (each.getValue() > most) {
                most = each.getValue();
                greediest = each.getKey();
            }
        for (Orphan each : List.copyOf(orphans.values()))
            if (each.source == greediest) {
                orphans.remove(each.transaction.witnessId());
                return;
            }
    }

    /** Removes and returns those that wait for {@code parent}. */
    List<Orphan> takeChildren(Hash parent) {
        if (orphans.isEmpty()) return List.of();
        List<Orphan> children = new ArrayList<>();
        for (Orphan each : orphans.values()) if (each.missing.contains(parent)) children.add(each);
        for (Orphan each : children) orphans.remove(each.transaction.witnessId());
        return children;
    }

    void onGone(Peer peer) {
        orphans.values().removeIf(each -> each.source == peer);
    }

    void forgetOld() {
        orphans.values().removeIf(each -> context.now() - each.atNanos >= EXPIRY_NANOS);
    }
}
