package dev.grapevine.state.reconcile;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * Decodes the difference between this node's set and a peer's from their coded symbols. It subtracts one set of symbols
 * from the other and then peels. A symbol with exactly one id reveals that id. The decoder then removes the id from all
 * other symbols, which produces more such symbols. Symbol 0 contains every id, so the difference is complete once that
 * symbol is empty.
 *
 * <p>The decoder accepts an id only if the checksum fits and the id maps to the symbol in which it was found. Hostile
 * symbols can produce false ids, at most as many as there are symbols, but change nothing else. Not thread-safe.
 */
final class RatelessDecoder {
    private CodedSymbols residual =
            new CodedSymbols(0, 64); // of the difference, minus the ids found; has spare capacity
    private int received;
    private final List<Found> found = new ArrayList<>();
    private final Deque<Integer> pure = new ArrayDeque<>(); // symbols that may have one id
    private boolean corrupt;

    /** An id with the next symbol that contains it. */
    private static final class Found {
        final long id;
        final int side; // 1: the peer's, -1: ours
        final int check;
        long random;
        int next;

        Found(long id, int side, long hash) {
            this.id = id;
            this.side = side;
            check = RatelessEncoder.check(hash);
            random = hash;
        }
    }

    /** Returns the number of symbols so far, which is the index of the next one. */
    int received() {
        return received;
    }

    /** Returns whether the whole difference is known. */
    boolean isComplete() {
        return received > 0 && !corrupt && residual.sums[0] == 0 && residual.checks[0] == 0 && residual.counts[0] == 0;
    }

    /**
     * Returns whether more ids were found than the symbols can hold, which means that the peer's symbols are invalid.
     */
    boolean isCorrupt() {
        return corrupt;
    }

    /**
     * Adds the peer's next symbols and this node's symbols with the same indexes.
     *
     * @throws IllegalArgumentException if they do not begin at {@link #received()}
     */
    void add(CodedSymbols remote, CodedSymbols local) {
        if (remote.from != received)
            throw new IllegalArgumentException("symbols must start at " + received + ": " + remote.from);
        int start = received;
        received += remote.size();
        if (received > residual.size()) residual = residual.part(0, Math.max(received, residual.size() * 3 / 2));
        residual.add(remote, 1);
        residual.add(local, -1);
        for (Found item : found) subtract(item);
        for (int i = start; i < received; i++) if (mayBePure(i)) pure.push(i);
        peel();
    }

    private void peel() {
        while (!pure.isEmpty() && !corrupt) {
            int at = pure.pop();
            if (!mayBePure(at)) continue; // emptied meanwhile
            long hash = RatelessEncoder.hash(residual.sums[at]);
            if (residual.checks[at] != RatelessEncoder.check(hash) || !RatelessEncoder.contains(hash, at)) continue;
            corrupt = found.size() >= received;
            if (corrupt) return;
            Found item = new Found(residual.sums[at], residual.counts[at], hash);
            found.add(item);
            subtract(item);
        }
    }

    private boolean mayBePure(int at) {
        return residual.counts[at] == 1 || residual.counts[at] == -1;
    }

    /** Removes a found id from the received symbols that still contain it. */
    private void subtract(Found item) {
        while (item.next < received) {
            int index = item.next;
            residual.add(index, item.id, item.check, -item.side);
            if (mayBePure(index)) pure.push(index);
            item.random = RatelessEncoder.nextRandom(item.random);
            item.next = RatelessEncoder.nextIndex(index, item.random);
        }
    }

    /** Returns the ids found so far that only the peer has. */
    long[] remoteOnly() {
        return found(1);
    }

    /** Returns the ids found so far that only this node has. */
    long[] localOnly() {
        return found(-1);
    }

    private long[] found(int side) {
        return found.stream()
                .filter(item -> item.side == side)
                .mapToLong(item -> item.id)
                .toArray();
    }
}
