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
    private CodedSymbols rest = new CodedSymbols(0, 64); // of the difference, without the ids found; room to spare
    private int received;
    private final List<Found> found = new ArrayList<>();
    private final Deque<Integer> pure = new ArrayDeque<>(); // symbols that may have one id
    private boolean hopeless;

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

    /** Number of symbols so far, which is the index of the next one. */
    int received() {
        return received;
    }

    /** Whether the whole difference is known. */
    boolean isComplete() {
        return received > 0 && !hopeless && rest.sums[0] == 0 && rest.checks[0] == 0 && rest.counts[0] == 0;
    }

    /** Whether more ids were found than the symbols can hold. Then the peer's symbols belong to no set. */
    boolean isHopeless() {
        return hopeless;
    }

    /**
     * Adds the peer's next symbols and this node's symbols with the same indexes.
     *
     * @throws IllegalArgumentException if they do not begin at {@link #received()}
     */
    void add(CodedSymbols theirs, CodedSymbols ours) {
        if (theirs.from != received)
            throw new IllegalArgumentException("symbols from " + theirs.from + ", wanted from " + received);
        int start = received;
        received += theirs.size();
        if (received > rest.size()) rest = rest.part(0, Math.max(received, rest.size() * 3 / 2));
        rest.add(theirs, 1);
        rest.add(ours, -1);
        for (Found each : found) takeOut(each);
        for (int i = start; i < received; i++) if (mayBePure(i)) pure.push(i);
        peel();
    }

    private void peel() {
        while (!pure.isEmpty() && !hopeless) {
            int at = pure.pop();
            if (!mayBePure(at)) continue; // emptied meanwhile
            long hash = RatelessEncoder.hash(rest.sums[at]);
            if (rest.checks[at] != RatelessEncoder.check(hash) || !RatelessEncoder.contains(hash, at)) continue;
            hopeless = found.size() >= received;
            if (hopeless) return;
            Found one = new Found(rest.sums[at], rest.counts[at], hash);
            found.add(one);
            takeOut(one);
        }
    }

    private boolean mayBePure(int at) {
        return rest.counts[at] == 1 || rest.counts[at] == -1;
    }

    /** Removes a found id from the received symbols that still contain it. */
    private void takeOut(Found one) {
        while (one.next < received) {
            int index = one.next;
            rest.add(index, one.id, one.check, -one.side);
            if (mayBePure(index)) pure.push(index);
            one.random = RatelessEncoder.nextRandom(one.random);
            one.next = RatelessEncoder.nextIndex(index, one.random);
        }
    }

    /** The ids found so far that only the peer has. */
    long[] theirs() {
        return found(1);
    }

    /** The ids found so far that only this node has. */
    long[] ours() {
        return found(-1);
    }

    private long[] found(int side) {
        return found.stream()
                .filter(each -> each.side == side)
                .mapToLong(each -> each.id)
                .toArray();
    }
}
