package dev.grapevine.wire;

import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;

/**
 * Detects replayed packets. For each sender it stores the newest counter and which of the {@value #WIDTH} before it
 * have arrived (RFC 4303, §3.4.3). Older packets count as replayed. So does a packet that a later one overtook more than
 * ten seconds ago, even if it arrives for the first time: somebody may have held it back. Each sender takes about 250 bytes.
 */
public final class ReplayWindow {
    /** How far packets may overtake each other. A sender counts its packets to all peers together. */
    static final int WIDTH = 1024;

    private static final long MARK_NANOS = 5_000_000_000L;
    private static final int WORDS = WIDTH / 64;

    private static final class Sender {
        final long[] arrived = new long[WORDS]; // bit b is counter b modulo WIDTH
        int newest;
        int before; // newest at the latest mark
        int tooLate; // newest at the mark before that; counters up to this one no longer count
        long freshNanos; // when the sender last showed that it runs

        Sender(int counter, long nowNanos) {
            newest = counter;
            freshNanos = nowNanos;
        }

        void advance(int counter) {
            int steps = counter - newest;
            if (steps < 0 || steps >= WIDTH) Arrays.fill(arrived, 0);
            else for (int c = newest + 1; c != counter + 1; c++) arrived[c >>> 6 & WORDS - 1] &= ~(1L << c);
            newest = counter;
        }
    }

    private final Map<Long, Sender> senders = new LinkedHashMap<>(); // by salt
    private long markedNanos;

    /**
     * Whether this packet arrives for the first time. Call this once per packet, after its seal was checked.
     *
     * @param salt of the sender
     * @param counter of the packet, unsigned, not 0
     */
    public boolean isNew(long salt, int counter, long nowNanos) {
        if (counter == 0) return false;
        if (nowNanos - markedNanos >= MARK_NANOS) mark(nowNanos);
        Sender sender = senders.get(salt);
        if (sender == null) senders.put(salt, sender = new Sender(counter, nowNanos));
        else if (Integer.compareUnsigned(counter, sender.newest) > 0) sender.advance(counter);
        else if (Integer.compareUnsigned(sender.newest - counter, WIDTH) >= 0) return false;
        if (Integer.compareUnsigned(counter, sender.tooLate) <= 0) return false;
        int word = counter >>> 6 & WORDS - 1;
        long bit = 1L << counter;
        if ((sender.arrived[word] & bit) != 0) return false;
        sender.arrived[word] |= bit;
        return true;
    }

    private void mark(long nowNanos) {
        for (Sender each : senders.values()) {
            each.tooLate = nowNanos - markedNanos >= 2 * MARK_NANOS ? each.newest : each.before;
            each.before = each.newest;
        }
        markedNanos = nowNanos;
    }

    /** When a packet of this sender last counted as fresh. {@link #isNew} must have seen the sender. */
    public long freshNanos(long salt) {
        return Objects.requireNonNull(senders.get(salt)).freshNanos;
    }

    /** The latest packet of this sender counts as fresh. */
    public void fresh(long salt, long nowNanos) {
        Objects.requireNonNull(senders.get(salt)).freshNanos = nowNanos;
    }

    /** Number of senders in the table. */
    public int senders() {
        return senders.size();
    }

    /** Forgets all senders. The caller must make sure that no earlier packet can still be opened. */
    public void clear() {
        senders.clear();
    }
}
