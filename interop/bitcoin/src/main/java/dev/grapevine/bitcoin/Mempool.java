package dev.grapevine.bitcoin;

import dev.grapevine.bitcoin.Transaction.Outpoint;
import dev.grapevine.bitcoin.Transaction.Output;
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

/** The unconfirmed transactions. When the size limit is exceeded, those with the lowest fee rates are evicted. */
final class Mempool {
    private static final long OVERHEAD_BYTES = 1_000; // approximate memory overhead per entry

    static final class Entry {
        final Transaction transaction;
        final long fee; // -1 if unknown
        final long sequence; // arrival order
        final long arrivedNanos;
        final @Nullable Peer source;
        boolean isRelayed; // at least one other peer has it

        @Nullable
        Peer canary; // the only peer it is offered to; null once released to all

        private Entry(Transaction transaction, long fee, long sequence, long arrivedNanos, @Nullable Peer source) {
            this.transaction = transaction;
            this.fee = fee;
            this.sequence = sequence;
            this.arrivedNanos = arrivedNanos;
            this.source = source;
        }

        /** Returns satoshi per 1000 virtual bytes; 0 if the fee is unknown. */
        long feeRate() {
            return Math.max(0, fee) * 1_000 / transaction.virtualBytes();
        }
    }

    private final long maxBytes;
    private final Map<Hash, Entry> byId = new LinkedHashMap<>();
    private final Map<Hash, Entry> byWitnessId = new HashMap<>(); // never iterated
    private final Map<Outpoint, Entry> spenders = new HashMap<>(); // never iterated
    private final TreeSet<Entry> byFeeRate =
            new TreeSet<>(Comparator.comparingLong(Entry::feeRate).thenComparingLong(entry -> entry.sequence));
    private long bytes;
    private long lastSequence;

    Mempool(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    Collection<Entry> entries() {
        return Collections.unmodifiableCollection(byId.values());
    }

    int size() {
        return byId.size();
    }

    /** Returns the sequence number of the newest entry. */
    long lastSequence() {
        return lastSequence;
    }

    /** Finds a transaction by txid or wtxid. */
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

    /** Returns the entries that spend an input of {@code transaction}. */
    Set<Entry> conflicts(Transaction transaction) {
        Set<Entry> conflicts = new LinkedHashSet<>();
        for (Outpoint input : transaction.inputs()) {
            Entry spender = spenders.get(input);
            if (spender != null && !spender.transaction.id().equals(transaction.id())) conflicts.add(spender);
        }
        return conflicts;
    }

    /** Returns whether any of {@code entries} is an ancestor of the transaction. */
    boolean descendsFrom(Transaction transaction, Set<Entry> entries) {
        Set<Entry> ancestors = new LinkedHashSet<>();
        List<Transaction> next = new ArrayList<>(List.of(transaction));
        while (!next.isEmpty())
            for (Outpoint input : next.removeLast().inputs()) {
                Entry parent = byId.get(input.transaction());
                if (parent == null || !ancestors.add(parent)) continue;
                if (entries.contains(parent)) return true;
                next.add(parent.transaction);
            }
        return false;
    }

    /** Returns the length of the transaction's longest chain of unconfirmed ancestors. */
    int depth(Transaction transaction) {
        List<Transaction> generation = List.of(transaction);
        for (int depth = 0; ; depth++) {
            Set<Entry> parents = new LinkedHashSet<>();
            for (Transaction child : generation)
                for (Outpoint input : child.inputs()) {
                    Entry parent = byId.get(input.transaction());
                    if (parent != null) parents.add(parent);
                }
            if (parents.isEmpty()) return depth;
            generation = parents.stream().map(parent -> parent.transaction).toList();
        }
    }

    Entry add(Transaction transaction, long fee, long nowNanos, @Nullable Peer source) {
        Entry entry = new Entry(transaction, fee, ++lastSequence, nowNanos, source);
        byId.put(transaction.id(), entry);
        byWitnessId.put(transaction.witnessId(), entry);
        for (Outpoint input : transaction.inputs()) spenders.put(input, entry);
        byFeeRate.add(entry);
        bytes += transaction.sizeBytes() + OVERHEAD_BYTES;
        while (bytes > maxBytes) removeWithDescendants(byFeeRate.first());
        return entry;
    }

    /** Removes a confirmed transaction. */
    void remove(Entry entry) {
        Transaction transaction = entry.transaction;
        if (!byId.remove(transaction.id(), entry)) return;
        byWitnessId.remove(transaction.witnessId());
        for (Outpoint input : transaction.inputs()) spenders.remove(input, entry);
        byFeeRate.remove(entry);
        bytes -= transaction.sizeBytes() + OVERHEAD_BYTES;
    }

    /** Removes a transaction and all its descendants. */
    void removeWithDescendants(Entry entry) {
        withDescendants(Set.of(entry)).forEach(this::remove);
    }

    /** Returns the entries and all their descendants. */
    Set<Entry> withDescendants(Set<Entry> entries) {
        Set<Entry> all = new LinkedHashSet<>(entries);
        List<Entry> next = new ArrayList<>(entries);
        while (!next.isEmpty()) {
            Transaction parent = next.removeLast().transaction;
            for (int output = 0; output < parent.outputs().size(); output++) {
                Entry child = spenders.get(new Outpoint(parent.id(), output));
                if (child != null && all.add(child)) next.add(child);
            }
        }
        return all;
    }
}
