package dev.grapevine.core;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * The list of effects that a {@link Machine} fills and a driver performs, with buffers for their bytes. A driver uses
 * one instance for all its machines. {@link #clear()} recycles the buffers, so that sending allocates only the effects
 * themselves.
 */
public final class Effects {
    private static final int BUFFER_BYTES = 68 << 10; // a payload of 64 KiB with its headers
    private static final int MAX_KEPT_LARGE = 64; // one ack may release the send windows of two links
    private static final int GROWING_BUFFERS = 4;
    private static final int MAX_GROWN_BYTES = 2 << 20;
    private static final int SMALL_BYTES = 2_048;

    private final List<Effect> effects = new ArrayList<>();
    private final List<Effect> view = Collections.unmodifiableList(effects);
    private final List<ByteBuffer> small = new ArrayList<>();
    private final List<ByteBuffer> large = new ArrayList<>();
    private int smallUsed;
    private int largeUsed;

    /** Appends one effect. */
    public void add(Effect effect) {
        effects.add(effect);
    }

    /**
     * Returns an empty big-endian heap buffer with room for at least {@code sizeBytes}. The caller owns it until {@link
     * #clear()}.
     *
     * @param sizeBytes {@code >= 0}; a buffer above 68 KiB is pooled only among the first few, and up to 2 MiB
     */
    public ByteBuffer buffer(int sizeBytes) {
        if (sizeBytes > (largeUsed < GROWING_BUFFERS ? MAX_GROWN_BYTES : BUFFER_BYTES))
            return ByteBuffer.allocate(sizeBytes);
        if (sizeBytes > SMALL_BYTES) {
            if (largeUsed == large.size())
                large.add(ByteBuffer.allocate(largeUsed < GROWING_BUFFERS ? sizeBytes : BUFFER_BYTES));
            if (large.get(largeUsed).capacity() < sizeBytes)
                large.set(largeUsed, ByteBuffer.allocate(sizeBytes + sizeBytes / 8));
            return large.get(largeUsed++).clear();
        }
        if (smallUsed == small.size()) small.add(ByteBuffer.allocate(SMALL_BYTES));
        return small.get(smallUsed++).clear();
    }

    /** Returns the effects in order; an unmodifiable view. */
    public List<Effect> list() {
        return view;
    }

    /** Removes all effects and recycles their buffers. The driver calls this after it has performed them. */
    public void clear() {
        effects.clear();
        smallUsed = 0;
        largeUsed = 0;
        // Free the memory of a burst.
        if (large.size() > MAX_KEPT_LARGE)
            large.subList(MAX_KEPT_LARGE, large.size()).clear();
        if (small.size() > 256) small.subList(256, small.size()).clear();
    }
}
