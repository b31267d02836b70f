package dev.grapevine.bitcoin;

import dev.grapevine.bitcoin.wire.Hash;
import dev.grapevine.bitcoin.wire.Transaction;
import dev.grapevine.bitcoin.wire.Transaction.Outpoint;
import dev.grapevine.bitcoin.wire.Transaction.Output;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Transactions that wait for a block. When they take too much memory, those with the lowest fee rates leave. */
final class Pool {
    private static final long OVERHEAD_BYTES = 1_000; // what a transaction takes beside its own bytes, about

    /** A transaction in the pool. */
    static final class Entry {
        final Transaction transaction;
        final long fee; // -1 if unknown
        final long number; // in the order of arrival
        final long arrivedNanos;
        final @Nullable Peer source;
        boolean isTaken; // another peer has it
        final int depth; // how many of its ancestors wait too, one after the other

        @Nullable
        Peer trial; // the only peer that is offered this one; null once everybody is

        private Entry(
                Transaction transaction, long fee, long number, long arrivedNanos, @Nullable Peer source, int depth) {
            this.transaction = transaction;
            this.fee = fee;
            this.number = number;
            this.arrivedNanos = arrivedNanos;
            this.source = source;
            this.depth = depth;
        }

        /** Satoshi for 1000 virtual bytes; 0 if the fee is unknown. */
        long feeRate() {
            return Math.max(0, fee) * 1_000 / transaction.virtualBytes();
        }
    }

    private final long maxBytes;
    private final Map<Hash, Entry> byId = new LinkedHashMap<>();
    private final Map<Hash, Entry> byWitnessId = new HashMap<>(); // only looked up
    private final Map<Outpoint, Entry> spenders = new HashMap<>(); // only looked up
    private final TreeSet<Entry> cheapest =
            new TreeSet<>(Comparator.comparingLong(Entry::feeRate).thenComparingLong(each -> each.number));
    private long bytes;
    private long numbers;

    Pool(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    Collection<Entry> entries() {
        return Collections.unmodifiableCollection(byId.values());
    }

    int size() {
        return byId.size();
    }

    /** The number of the newest transaction. */
    long newest() {
        return numbers;
    }

    /** Finds a transaction by either of its names. */
    @Nullable
    Entry find(Hash hash) {
        Entry entry = byId.get(hash);
        return entry == null ? byWitnessId.get(hash) : entry;
    }

    boolean contains(Entry entry) {
        return byId.get(entry.transaction.id()) == entry;
    }

    @Nullable
    Output output(Outpoint outpoint) {
        Entry parent = byId.get(outpoint.transaction());
        if (parent == null) return null;
        List<Output> outputs = parent.transaction.outputs();
        return outpoint.index() >= 0 && outpoint.index() < outputs.size() ? outputs.get(outpoint.index()) : null;
    }

    /** Those that spend an output that {@code transaction} spends too. */
    Set<Entry> conflicts(Transaction transaction) {
        Set<Entry> conflicts = new LinkedHashSet<>();
        for (Outpoint each : transaction.inputs()) {
            Entry spender = spenders.get(each);
            if (spender != null && !spender.transaction.id().equals(transaction.id())) conflicts.add(spender);
        }
        return conflicts;
    }

    /** Whether one of {@code entries} is an ancestor of a transaction. */
    boolean descends(Transaction transaction, Set<Entry> entries) {
        Set<Entry> ancestors = new LinkedHashSet<>();
        List<Transaction> next = new ArrayList<>(List.of(transaction));
        while (!next.isEmpty())
            for (Outpoint each : next.removeLast().inputs()) {
                Entry parent = byId.get(each.transaction());
                if (parent == null || !ancestors.add(parent)) continue;
                if (entries.contains(parent)) return true;
                next.add(parent.transaction);
            }
        return false;
    }

    /** How many ancestors of a transaction wait too, one after the other. */
    int depth(Transaction transaction) {
        int depth = 0;
        for (Outpoint each : transaction.inputs()) {
            Entry parent = byId.get(each.transaction());
            if (parent != null) depth = Math.max(depth, parent.depth + 1);
        }
        return depth;
    }

    Entry add(Transaction transaction, long fee, long nowNanos, @Nullable Peer source) {
        Entry entry = new Entry(transaction, fee, ++numbers, nowNanos, source, depth(transaction));
        byId.put(transaction.id(), entry);
        byWitnessId.put(transaction.witnessId(), entry);
        for (Outpoint each : transaction.inputs()) spenders.put(each, entry);
        cheapest.add(entry);
        bytes += transaction.sizeBytes() + OVERHEAD_BYTES;
        while (bytes > maxBytes) removeWithChildren(cheapest.first());
        return entry;
    }

    /** Removes one that is in a block. */
    void remove(Entry entry) {
        Transaction transaction = entry.transaction;
        if (!byId.remove(transaction.id(), entry)) return;
        byWitnessId.remove(transaction.witnessId());
        for (Outpoint each : transaction.inputs()) spenders.remove(each, entry);
        cheapest.remove(entry);
        bytes -= transaction.sizeBytes() + OVERHEAD_BYTES;
    }

    /** Removes one that will never be in a block, and all that spend its outputs. */
    void removeWithChildren(Entry entry) {
        List<Entry> gone = new ArrayList<>(List.of(entry));
        for (int i = 0; i < gone.size(); i++) {
            Transaction parent = gone.get(i).transaction;
            remove(gone.get(i));
            for (int output = 0; output < parent.outputs().size(); output++) {
                Entry child = spenders.get(new Outpoint(parent.id(), output));
                if (child != null) gone.add(child);
            }
        }
    }
}
