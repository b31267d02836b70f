package dev.grapevine.wire;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.LongStream;

/**
 * A sliding anti-replay window (RFC 4303, §3.4.3). For each sender it stores the highest counter and a bitmap of the
 * {@value #WIDTH} before it; older packets count as replays. So does a packet that was overtaken more than ten seconds
 * ago, even on first arrival, because an attacker may have delayed it. Takes about 100 bytes per sender, and 250 while it is active.
 */
public final class ReplayWindow {
    /** Maximum reordering distance. A sender uses one counter for all its peers. */
    static final int WIDTH = 1024;

    private static final long CHECKPOINT_NANOS = 5_000_000_000L;
    private static final int WORDS = WIDTH / 64;
    private static final long[] IDLE = {}; // no bitmap is needed while the floor covers all counters seen

    private static final class Sender {
        long[] arrived = IDLE; // bit b is counter b modulo WIDTH
        int highest;
        int checkpoint; // highest counter at the last checkpoint
        int floor; // highest counter at the checkpoint before that; counters up to this one are rejected
        long freshNanos; // when the sender last proved liveness

        Sender(int counter, long nowNanos) {
            highest = counter;
            freshNanos = nowNanos;
        }

        void advance(int counter) {
            int steps = counter - highest;
            if (steps < 0 || steps >= WIDTH) Arrays.fill(arrived, 0);
            else for (int c = highest + 1; c != counter + 1; c++) arrived[c >>> 6 & WORDS - 1] &= ~(1L << c);
            highest = counter;
        }
    }

    private final Map<Long, Sender> senders = new LinkedHashMap<>(); // by salt
    private final List<Sender> active = new ArrayList<>(); // those with a bitmap
    private long checkpointNanos;
    private long[] retired = {}; // pairs of salt and highest counter, of senders that have most likely ended

    /**
     * Returns whether this packet is not a replay, and records it. Call once per packet, after authenticating it.
     *
     * @param salt of the sender
     * @param counter of the packet, unsigned, not 0
     */
    public boolean isNew(long salt, int counter, long nowNanos) {
        if (counter == 0) return false;
        if (nowNanos - checkpointNanos >= CHECKPOINT_NANOS) checkpoint(nowNanos);
        Sender sender = senders.get(salt);
        if (sender == null) senders.put(salt, sender = newSender(salt, counter, nowNanos));
        if (Integer.compareUnsigned(counter, sender.floor) <= 0) return false;
        if (sender.arrived.length == 0) {
            sender.arrived = new long[WORDS];
            active.add(sender);
        }
        if (Integer.compareUnsigned(counter, sender.highest) > 0) sender.advance(counter);
        else if (Integer.compareUnsigned(sender.highest - counter, WIDTH) >= 0) return false;
        int word = counter >>> 6 & WORDS - 1;
        long bit = 1L << counter;
        if ((sender.arrived[word] & bit) != 0) return false;
        sender.arrived[word] |= bit;
        return true;
    }

    private Sender newSender(long salt, int counter, long nowNanos) {
        for (int i = 0; i < retired.length; i += 2) {
            if (retired[i] != salt) continue;
            Sender sender = new Sender((int) retired[i + 1], Long.MIN_VALUE / 2);
            sender.floor = sender.highest;
            sender.checkpoint = sender.highest;
            System.arraycopy(retired, retired.length - 2, retired, i, 2);
            retired = Arrays.copyOf(retired, retired.length - 2);
            return sender;
        }
        return new Sender(counter, nowNanos);
    }

    /** Keeps only 16 bytes for each sender that has not proved liveness since this time, and forgets when it last did. */
    public void compact(long sinceNanos) {
        LongStream.Builder added = LongStream.builder();
        senders.entrySet().removeIf(entry -> {
            boolean isIdle = entry.getValue().freshNanos < sinceNanos;
            if (isIdle) added.add(entry.getKey()).add(entry.getValue().highest);
            return isIdle;
        });
        retired = LongStream.concat(Arrays.stream(retired), added.build()).toArray();
    }

    private void checkpoint(long nowNanos) {
        for (Sender sender : active) {
            sender.floor = nowNanos - checkpointNanos >= 2 * CHECKPOINT_NANOS ? sender.highest : sender.checkpoint;
            sender.checkpoint = sender.highest;
            if (sender.floor == sender.highest) sender.arrived = IDLE;
        }
        active.removeIf(sender -> sender.arrived.length == 0);
        checkpointNanos = nowNanos;
    }

    /** Returns when this sender last proved liveness. {@link #isNew} must have seen the sender. */
    public long freshNanos(long salt) {
        return Objects.requireNonNull(senders.get(salt)).freshNanos;
    }

    /** Records that this sender has just proved liveness. */
    public void markFresh(long salt, long nowNanos) {
        Objects.requireNonNull(senders.get(salt)).freshNanos = nowNanos;
    }

    /** Returns the number of senders in the table. */
    public int senders() {
        return senders.size() + retired.length / 2;
    }

    /** Removes all senders. The caller must ensure that no earlier packet can still be decrypted. */
    public void clear() {
        senders.clear();
        active.clear();
        retired = new long[0];
    }

    /** Removes one sender, none of whose packets can be decrypted any more. */
    public void remove(long salt) {
        senders.remove(salt);
    }
}
