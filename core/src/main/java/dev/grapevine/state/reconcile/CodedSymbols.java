package dev.grapevine.state.reconcile;

import dev.grapevine.wire.Fields;

/**
 * A range of the coded symbols of a set, {@code from..from+size-1}. Each symbol combines the ids that map to it, their
 * checksums, and their number (Yang, Gilad, Alizadeh: Practical Rateless Set Reconciliation, SIGCOMM 2024).
 *
 * <p>On the wire, the sender first gives the number of symbols. Each symbol has the XOR of its ids (6 bytes), the XOR
 * of their checksums (4 bytes), and a zigzag varint: the difference between its number of ids and the expected {@code
 * setSize / (1 + index / 2)}. That takes one byte where the exact number would take three.
 */
public final class CodedSymbols {
    /** Bytes of an id on the wire; ids are below 2^48. */
    static final int ID_BYTES = 6;

    final int from;
    final long[] sums;
    final int[] checksums;
    final int[] counts;

    CodedSymbols(int from, int size) {
        this.from = from;
        this.sums = new long[size];
        this.checksums = new int[size];
        this.counts = new int[size];
    }

    int size() {
        return sums.length;
    }

    /** Adds an id to symbol {@code index}, or removes it if {@code sign} is -1. */
    void add(int index, long id, int checksum, int sign) {
        sums[index - from] ^= id;
        checksums[index - from] ^= checksum;
        counts[index - from] += sign;
    }

    /** Adds those symbols of another set that lie in this range, or subtracts them if {@code sign} is -1. */
    void add(CodedSymbols others, int sign) {
        int end = Math.min(from + size(), others.from + others.size());
        for (int index = Math.max(from, others.from); index < end; index++) {
            int i = index - others.from;
            add(index, others.sums[i], others.checksums[i], sign * others.counts[i]);
        }
    }

    /** Returns a copy of the symbols {@code first..first+count-1}; those outside this range are empty. */
    CodedSymbols copyRange(int first, int count) {
        CodedSymbols copy = new CodedSymbols(first, count);
        copy.add(this, 1);
        return copy;
    }

    /**
     * Visits each symbol's fields. When reading, returns the symbols {@code first..first+size-1}.
     *
     * @param setSize number of ids in the set
     */
    CodedSymbols visitFields(Fields f, int first, int size, int setSize) {
        f.require((ID_BYTES + 5L) * size);
        CodedSymbols visited = f.isReading() ? new CodedSymbols(first, size) : this;
        for (int i = 0; i < size; i++) {
            visited.sums[i] = f.u48(visited.sums[i]);
            visited.checksums[i] = f.i32(visited.checksums[i]);
            int expected = (int) (setSize / (1 + (first + i) / 2.0));
            long deviation = f.signed(visited.counts[i] - expected);
            f.check(deviation >= -expected && deviation <= setSize - expected);
            visited.counts[i] = expected + (int) deviation;
        }
        return visited;
    }
}
