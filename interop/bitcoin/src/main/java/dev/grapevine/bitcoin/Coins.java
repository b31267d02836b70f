package dev.grapevine.bitcoin;

import dev.grapevine.bitcoin.wire.Block;
import dev.grapevine.bitcoin.wire.Transaction;
import dev.grapevine.bitcoin.wire.Transaction.Outpoint;
import dev.grapevine.bitcoin.wire.Transaction.Output;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The outputs that can still be spent, as long as every block since the first has been seen and there are at most a
 * million of them (about 200 bytes each). They give the fees of transactions, and show which ones come before their parents.
 * On a large network they are unknown, and every input is believed.
 */
final class Coins {
    private static final int MAX_COINS = 1_000_000;
    private static final int MAX_UNDONE = 100; // blocks that a reorganisation may remove

    private final Map<Outpoint, Output> unspent = new HashMap<>(); // only looked up
    private final ArrayDeque<Map<Outpoint, Output>> spent =
            new ArrayDeque<>(); // by the newest blocks, the newest first
    private boolean known = true;

    boolean areKnown() {
        return known;
    }

    @Nullable
    Output find(Outpoint outpoint) {
        return unspent.get(outpoint);
    }

    /** @param block null if it is not held */
    void add(@Nullable Block block) {
        if (!known) return;
        if (block == null || unspent.size() > MAX_COINS) {
            forget();
            return;
        }
        Map<Outpoint, Output> undo = new HashMap<>();
        for (Transaction each : block.transactions()) {
            for (Outpoint input : each.inputs()) {
                Output output = unspent.remove(input);
                if (output != null) undo.put(input, output);
            }
            for (int i = 0; i < each.outputs().size(); i++)
                unspent.put(new Outpoint(each.id(), i), each.outputs().get(i));
        }
        spent.addFirst(undo);
        if (spent.size() > MAX_UNDONE) spent.removeLast();
    }

    /** Takes back the newest block. */
    void remove(@Nullable Block block) {
        if (!known) return;
        if (block == null || spent.isEmpty()) {
            forget();
            return;
        }
        unspent.putAll(spent.removeFirst());
        List<Transaction> transactions = new ArrayList<>(block.transactions());
        for (Transaction each : transactions)
            for (int i = 0; i < each.outputs().size(); i++) unspent.remove(new Outpoint(each.id(), i));
    }

    private void forget() {
        known = false;
        unspent.clear();
        spent.clear();
    }
}
