package dev.grapevine.ring;

import dev.grapevine.internal.Invariant;
import dev.grapevine.internal.Recordable;
import java.util.List;

/** The slots that a node owns, each with the fencing token under which it was acquired. Immutable. */
public final class Assignment implements Recordable {
    /** No slots. */
    public static final Assignment NONE = new Assignment(Slots.NONE, new long[0]);

    private final Slots slots;
    private final long[] tokens; // in slot order; empty in a ring without a quorum

    private Assignment(Slots slots, long[] tokens) {
        this.slots = slots;
        this.tokens = tokens;
    }

    /** Returns the slots. */
    public Slots slots() {
        return slots;
    }

    /** Returns the slot's fencing token; 0 if the slot is not owned or the ring has no quorum. */
    public long token(int slot) {
        return tokens.length > 0 && slots.contains(slot) ? tokens[slots.rank(slot)] : 0;
    }

    /** Returns the assignment of {@code next}. Slots that stay keep their token, and new ones get {@code token}. */
    Assignment changeTo(Slots next, long token) {
        if (token == 0) return new Assignment(next, NONE.tokens);
        long[] nextTokens = new long[next.size()];
        int from = 0;
        int to = 0;
        for (int i = 0; i < Slots.WORDS; i++)
            for (long bits = slots.word(i) | next.word(i); bits != 0; bits &= bits - 1) {
                long bit = Long.lowestOneBit(bits);
                long slotToken = (slots.word(i) & bit) == 0 ? token : tokens[from++];
                if ((next.word(i) & bit) != 0) nextTokens[to++] = slotToken;
            }
        Invariant.check(from == tokens.length && to == nextTokens.length, "each slot has one fencing token");
        return new Assignment(next, nextTokens);
    }

    @Override
    public List<Object> components() {
        return List.of(slots, tokens);
    }

    @Override
    public String toString() {
        return slots.toString();
    }
}
