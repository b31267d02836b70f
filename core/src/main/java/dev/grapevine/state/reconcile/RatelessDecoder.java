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
            new CodedSymbols(0, 64); // remote minus local symbols, minus the decoded ids; has spare capacity
    private int received;
    private final List<DecodedId> decoded = new ArrayList<>();
    private final Deque<Integer> pureCandidates =
            new ArrayDeque<>(); // indexes of symbols that may be pure (hold exactly one id)
    private boolean corrupt;

    /** A decoded id, with the index of the next symbol that contains it. */
    private static final class DecodedId {
        final long id;
        final int sign; // 1: only the peer has it, -1: only this node
        final int checksum;
        long randomState;
        int nextIndex;

        DecodedId(long id, int sign, long hash) {
            this.id = id;
            this.sign = sign;
            checksum = RatelessEncoder.checksum(hash);
            randomState = hash;
        }
    }

    /** Returns the number of symbols so far, which is the index of the next one. */
    int received() {
        return received;
    }

    /** Returns whether the whole difference is known. */
    boolean isComplete() {
        return received > 0
                && !corrupt
                && residual.sums[0] == 0
                && residual.checksums[0] == 0
                && residual.counts[0] == 0;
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
        if (received > residual.size()) residual = residual.copyRange(0, Math.max(received, residual.size() * 3 / 2));
        residual.add(remote, 1);
        residual.add(local, -1);
        for (DecodedId decodedId : decoded) subtract(decodedId);
        for (int i = start; i < received; i++) if (mayBePure(i)) pureCandidates.push(i);
        peel();
    }

    private void peel() {
        while (!pureCandidates.isEmpty() && !corrupt) {
            int index = pureCandidates.pop();
            if (!mayBePure(index)) continue; // changed since it was queued
            long hash = RatelessEncoder.hash(residual.sums[index]);
            if (residual.checksums[index] != RatelessEncoder.checksum(hash) || !RatelessEncoder.contains(hash, index))
                continue;
            corrupt = decoded.size() >= received;
            if (corrupt) return;
            DecodedId decodedId = new DecodedId(residual.sums[index], residual.counts[index], hash);
            decoded.add(decodedId);
            subtract(decodedId);
        }
    }

    private boolean mayBePure(int index) {
        return residual.counts[index] == 1 || residual.counts[index] == -1;
    }

    /** Removes a found id from the received symbols that still contain it. */
    private void subtract(DecodedId decodedId) {
        while (decodedId.nextIndex < received) {
            int index = decodedId.nextIndex;
            residual.add(index, decodedId.id, decodedId.checksum, -decodedId.sign);
            if (mayBePure(index)) pureCandidates.push(index);
            decodedId.randomState = RatelessEncoder.nextRandom(decodedId.randomState);
            decodedId.nextIndex = RatelessEncoder.nextIndex(index, decodedId.randomState);
        }
    }

    /** Returns the ids found so far that only the peer has. */
    long[] remoteOnly() {
        return decodedIds(1);
    }

    /** Returns the ids found so far that only this node has. */
    long[] localOnly() {
        return decodedIds(-1);
    }

    private long[] decodedIds(int sign) {
        return decoded.stream()
                .filter(decodedId -> decodedId.sign == sign)
                .mapToLong(decodedId -> decodedId.id)
                .toArray();
    }
}
