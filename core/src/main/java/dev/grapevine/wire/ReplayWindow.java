package dev.grapevine.wire;

import java.util.Arrays;

/**
 * Detects replayed packets. For each sender it stores the newest counter and which of the {@value #WIDTH} before it
 * have arrived (RFC 4303, §3.4.3). Older packets count as replayed. So does a packet that a later one overtook more than
 * ten seconds ago, even if it arrives for the first time: somebody may have held it back. The table takes 156 bytes per
 * place and grows with the number of senders.
 */
public final class ReplayWindow {
    /** How far packets may overtake each other. A sender counts its packets to all peers together. */
    static final int WIDTH = 1024;

    private static final long MARK_NANOS = 5_000_000_000L;
    private static final int WORDS = WIDTH / 64;

    private long[] salts = {};
    private int[] newest = {}; // 0 in a free place
    private long[] arrived = {}; // WORDS per place; bit b is counter b modulo WIDTH
    private int[] before = {}; // newest at the latest mark
    private int[] tooLate = {}; // newest at the mark before that; counters up to this one no longer count
    private long[] freshNanos = {}; // when the sender last showed that it runs
    private long markedNanos;
    private int senders;

    /**
     * Whether this packet arrives for the first time. Call this once per packet, after its seal was checked.
     *
     * @param salt of the sender
     * @param counter of the packet, unsigned, not 0
     */
    public boolean isNew(long salt, int counter, long nowNanos) {
        if (counter == 0) return false;
        if (nowNanos - markedNanos >= MARK_NANOS) {
            tooLate = nowNanos - markedNanos >= 2 * MARK_NANOS ? newest.clone() : before;
            before = newest.clone();
            markedNanos = nowNanos;
        }
        if (4 * (senders + 1) > 3 * salts.length) grow();
        int place = place(salt);
        if (newest[place] == 0) {
            senders++;
            freshNanos[place] = nowNanos;
            salts[place] = salt;
            newest[place] = counter;
        } else if (Integer.compareUnsigned(counter, newest[place]) > 0) {
            advance(place, counter);
        } else if (Integer.compareUnsigned(newest[place] - counter, WIDTH) >= 0) {
            return false;
        }
        if (Integer.compareUnsigned(counter, tooLate[place]) <= 0) return false;
        int word = place * WORDS + (counter >>> 6 & WORDS - 1);
        long bit = 1L << counter;
        if ((arrived[word] & bit) != 0) return false;
        arrived[word] |= bit;
        return true;
    }

    /** When a packet of this sender last counted as fresh. {@link #isNew} must have seen the sender. */
    public long freshNanos(long salt) {
        return freshNanos[place(salt)];
    }

    /** The latest packet of this sender counts as fresh. */
    public void fresh(long salt, long nowNanos) {
        freshNanos[place(salt)] = nowNanos;
    }

    private void advance(int place, int counter) {
        int from = place * WORDS;
        int steps = counter - newest[place];
        if (steps < 0 || steps >= WIDTH) Arrays.fill(arrived, from, from + WORDS, 0);
        else for (int c = newest[place] + 1; c != counter + 1; c++) arrived[from + (c >>> 6 & WORDS - 1)] &= ~(1L << c);
        newest[place] = counter;
    }

    /** Number of senders in the table. */
    public int senders() {
        return senders;
    }

    /** Forgets all senders. The caller must make sure that no earlier packet can still be opened. */
    public void clear() {
        salts = new long[0];
        newest = new int[0];
        before = new int[0];
        tooLate = new int[0];
        arrived = new long[0];
        freshNanos = new long[0];
        senders = 0;
    }

    private int place(long salt) {
        int place = (int) Hash.mix(salt) & salts.length - 1;
        while (newest[place] != 0 && salts[place] != salt) place = place + 1 & salts.length - 1;
        return place;
    }

    private void grow() {
        long[] oldSalts = salts;
        int[] oldNewest = newest;
        int[] oldBefore = before;
        int[] oldTooLate = tooLate;
        long[] oldArrived = arrived;
        long[] oldFresh = freshNanos;
        int size = Math.max(16, 2 * oldSalts.length);
        salts = new long[size];
        newest = new int[size];
        before = new int[size];
        tooLate = new int[size];
        freshNanos = new long[size];
        arrived = new long[size * WORDS];
        for (int i = 0; i < oldSalts.length; i++) {
            if (oldNewest[i] == 0) continue;
            int place = place(oldSalts[i]);
            salts[place] = oldSalts[i];
            newest[place] = oldNewest[i];
            before[place] = oldBefore[i];
            tooLate[place] = oldTooLate[i];
            freshNanos[place] = oldFresh[i];
            System.arraycopy(oldArrived, i * WORDS, arrived, place * WORDS, WORDS);
        }
    }
}
