package dev.grapevine.bitcoin;

import dev.grapevine.bitcoin.Transaction.Outpoint;
import dev.grapevine.bitcoin.Transaction.Output;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The UTXO set, maintained as long as every block since genesis has been seen and it has at most a million entries
 * (about 200 bytes each). It is used to compute fees and to detect orphan transactions. On a large network it is
 * unavailable, and inputs are not checked.
 */
final class UtxoSet {
    private static final int MAX_COINS = 1_000_000;
    private static final int MAX_UNDO_BLOCKS = 100; // maximum reorg depth

    private final Map<Outpoint, Output> unspent = new HashMap<>(); // never iterated
    private final ArrayDeque<Map<Outpoint, Output>> undoLog = new ArrayDeque<>(); // undo data, newest block first
    private boolean available = true;

    boolean isAvailable() {
        return available;
    }

    @Nullable
    Output find(Outpoint outpoint) {
        return unspent.get(outpoint);
    }

    /** Connects a block; null if it is not stored, which makes the set unavailable. */
    void add(@Nullable Block block) {
        if (!available) return;
        if (block == null || unspent.size() > MAX_COINS) {
            disable();
            return;
        }
        Map<Outpoint, Output> undo = new HashMap<>();
        for (Transaction transaction : block.transactions()) {
            for (Outpoint input : transaction.inputs()) {
                Output output = unspent.remove(input);
                if (output != null) undo.put(input, output);
            }
            for (int i = 0; i < transaction.outputs().size(); i++)
                unspent.put(
                        new Outpoint(transaction.id(), i), transaction.outputs().get(i));
        }
        undoLog.addFirst(undo);
        if (undoLog.size() > MAX_UNDO_BLOCKS) undoLog.removeLast();
    }

    /** Disconnects the newest block. */
    void remove(@Nullable Block block) {
        if (!available) return;
        if (block == null || undoLog.isEmpty()) {
            disable();
            return;
        }
        unspent.putAll(undoLog.removeFirst());
        for (Transaction transaction : block.transactions())
            for (int i = 0; i < transaction.outputs().size(); i++) unspent.remove(new Outpoint(transaction.id(), i));
    }

    private void disable() {
        available = false;
        unspent.clear();
        undoLog.clear();
    }
}
