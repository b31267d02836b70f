package dev.grapevine.bitcoin;

import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Replace-by-fee (BIP 125). As in Bitcoin Core 28 and later, the original need not have signaled it. */
final class ReplacementPolicy {
    private static final int MAX_REPLACED = 100;

    private ReplacementPolicy() {}

    /**
     * Returns why a transaction may not replace those that it conflicts with; null if it may, or if there are none.
     *
     * @param fee in satoshi; -1 if unknown
     */
    static @Nullable String check(Mempool mempool, Transaction transaction, long fee) {
        Set<Mempool.Entry> conflicts = mempool.conflicts(transaction);
        if (conflicts.isEmpty()) return null;
        if (mempool.descendsFrom(transaction, conflicts)) return "it spends a transaction that it would replace";
        Set<Mempool.Entry> replaced = mempool.withDescendants(conflicts);
        if (replaced.size() > MAX_REPLACED) return "it would replace " + replaced.size() + " transactions";
        Transaction original = conflicts.iterator().next().transaction;
        String tooLow = "its fee is too low to replace " + original.id();
        long increase = fee;
        if (fee < 0) {
            // If both spend the same inputs, whatever those are worth, the fees differ as the outputs do.
            if (!Set.copyOf(original.inputs()).equals(Set.copyOf(transaction.inputs())))
                return "its fee is unknown, so it cannot replace " + original.id();
            increase = outputValue(original) - outputValue(transaction);
            replaced.removeAll(conflicts);
        } else {
            long feeRate = fee * 1_000 / transaction.virtualBytes();
            if (conflicts.stream().anyMatch(conflict -> feeRate <= conflict.feeRate())) return tooLow;
        }
        for (Mempool.Entry entry : replaced) increase -= Math.max(0, entry.fee);
        return increase < transaction.virtualBytes() * TransactionHandler.MIN_FEE_RATE / 1_000 ? tooLow : null;
    }

    private static long outputValue(Transaction transaction) {
        return transaction.outputs().stream()
                .mapToLong(Transaction.Output::value)
                .sum();
    }
}
