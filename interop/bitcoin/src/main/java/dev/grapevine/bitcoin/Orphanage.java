package dev.grapevine.bitcoin;

import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Transactions whose parents are missing: at most 100, each for 20 minutes. The parents are requested. */
final class Orphanage {
    private static final int MAX_ORPHANS = 100;
    private static final long EXPIRY_NANOS = 20 * 60 * BitcoinContext.SECOND;

    record Orphan(Transaction transaction, Peer source, Set<Hash> missing, long atNanos) {}

    private final BitcoinContext context;
    private final Map<Hash, Orphan> orphans = new LinkedHashMap<>(); // by witness id

    Orphanage(BitcoinContext context) {
        this.context = context;
    }

    boolean contains(Hash hash) {
        return orphans.containsKey(hash);
    }

    void add(Transaction transaction, Peer source, Set<Hash> missing) {
        if (orphans.size() >= MAX_ORPHANS) evictOne();
        orphans.put(transaction.witnessId(), new Orphan(transaction, source, missing, context.now()));
        for (Hash parent : missing)
            if (!context.transactions.isKnown(parent))
                context.transactions.requests.addParent(
                        source, new InventoryVector(InventoryVector.TX | InventoryVector.WITNESS, parent));
    }

    /** Evicts the oldest orphan of the peer with the most, so that one peer cannot displace the orphans of others. */
    private void evictOne() {
        Map<Peer, Integer> counts = new LinkedHashMap<>();
        for (Orphan orphan : orphans.values()) counts.merge(orphan.source, 1, Integer::sum);
        Peer heaviest =
                Collections.max(counts.entrySet(), Map.Entry.comparingByValue()).getKey();
        for (Orphan orphan : orphans.values())
            if (orphan.source == heaviest) {
                orphans.remove(orphan.transaction.witnessId());
                return;
            }
    }

    /** Removes and returns the orphans that are waiting for {@code parent}. */
    List<Orphan> takeChildren(Hash parent) {
        if (orphans.isEmpty()) return List.of();
        List<Orphan> children = new ArrayList<>();
        for (Orphan orphan : orphans.values()) if (orphan.missing.contains(parent)) children.add(orphan);
        for (Orphan orphan : children) orphans.remove(orphan.transaction.witnessId());
        return children;
    }

    void onDisconnect(Peer peer) {
        orphans.values().removeIf(orphan -> orphan.source == peer);
    }

    void expire() {
        orphans.values().removeIf(orphan -> context.now() - orphan.atNanos >= EXPIRY_NANOS);
    }
}
