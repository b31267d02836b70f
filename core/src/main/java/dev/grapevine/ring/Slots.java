package dev.grapevine.ring;

import dev.grapevine.internal.Recordable;
import dev.grapevine.wire.Fields;
import dev.grapevine.wire.Hash;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntPredicate;

/** An immutable set of slots. Every key hashes to a slot, and slots are the unit of ownership. */
public final class Slots implements Recordable {
    /** Enough slots for the shares of a thousand equal participants to vary by about an eighth. */
    public static final int COUNT = 1 << 16;

    static final int WORDS = COUNT / Long.SIZE;

    /** The empty set. */
    public static final Slots NONE = new Slots(new long[WORDS]);

    private final long[] words;
    private final int size;

    /** @param words a bitmap that the caller no longer changes */
    Slots(long[] words) {
        this.words = words;
        size = countBelow(WORDS);
    }

    static Slots all() {
        long[] words = new long[WORDS];
        Arrays.fill(words, -1);
        return new Slots(words);
    }

    /** Returns the slot of a key. Different rings distribute the same keys independently. */
    public static int of(String key, long ringId) {
        return (int) (Hash.mix(Hash.of(key) + ringId) >>> 48);
    }

    /** Returns whether the set contains this slot. */
    public boolean contains(int slot) {
        return (words[slot >>> 6] & 1L << slot) != 0;
    }

    /** Returns whether the set is empty. */
    public boolean isEmpty() {
        return size == 0;
    }

    /** Returns the number of slots. */
    public int size() {
        return size;
    }

    /** Returns how many slots of the set are lower than this one. */
    int rank(int slot) {
        return countBelow(slot >>> 6) + Long.bitCount(words[slot >>> 6] & (1L << slot) - 1);
    }

    private int countBelow(int word) {
        int count = 0;
        for (int i = 0; i < word; i++) count += Long.bitCount(words[i]);
        return count;
    }

    long word(int index) {
        return words[index];
    }

    /** Returns the slots of this set that are not in the other. */
    public Slots minus(Slots other) {
        if (isEmpty() || other.isEmpty()) return this;
        long[] result = new long[WORDS];
        for (int i = 0; i < WORDS; i++) result[i] = words[i] & ~other.words[i];
        return new Slots(result);
    }

    Slots union(Slots other) {
        if (other.isEmpty()) return this;
        long[] result = new long[WORDS];
        for (int i = 0; i < WORDS; i++) result[i] = words[i] | other.words[i];
        return new Slots(result);
    }

    Slots filter(IntPredicate keep) {
        long[] result = new long[WORDS];
        for (int i = 0; i < WORDS; i++)
            for (long bits = words[i]; bits != 0; bits &= bits - 1)
                if (keep.test(i << 6 | Long.numberOfTrailingZeros(bits))) result[i] |= Long.lowestOneBit(bits);
        return new Slots(result);
    }

    /** Visits the bitmap, which is left out for the empty set. */
    Slots visitFields(Fields f) {
        long[] visited = f.longs(isEmpty() ? new long[0] : words, WORDS);
        if (visited.length == 0) return NONE;
        f.check(visited.length == WORDS);
        Slots slots = new Slots(visited);
        f.check(!slots.isEmpty());
        return slots;
    }

    @Override
    public List<Object> components() {
        return List.of(words);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Slots slots && Arrays.equals(words, slots.words);
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(words);
    }

    @Override
    public String toString() {
        return size + " slots";
    }
}
