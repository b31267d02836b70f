package dev.grapevine.stack;

import dev.grapevine.core.Limits;
import dev.grapevine.internal.OmittedIfEmpty;
import dev.grapevine.state.StateSettings;

/**
 * Settings of the protocols other than membership and rumors.
 *
 * @param bufferBytes the unit of all limits on queued and buffered payloads, {@code >= 4 MiB}; see {@link #forHeap}
 * @param topicBufferBytes memory for retained topic messages, {@code >= 2 MiB}
 * @param stateBytesPerSecond average bandwidth limit of state replication, {@code >= 1024}; none by default
 * @param maxSeparationNanos see {@link StateSettings#maxSeparationNanos}
 * @param historyNanos TTL of rumors, and how long topic publishers are tracked after their messages expire; a day by
 *     default, and must be the same on all nodes
 * @param persistState whether to publish {@link dev.grapevine.state.StateEvent.Persist} events
 * @param limits the internal limits, also those of membership and rumors; only a simulation shrinks them
 */
public record ProtocolSettings(
        long bufferBytes,
        long topicBufferBytes,
        long stateBytesPerSecond,
        long maxSeparationNanos,
        long historyNanos,
        boolean persistState,
        @OmittedIfEmpty Limits limits) {
    public static final long MIN_TOPIC_BUFFER_BYTES = 2L << 20;
    public static final long MIN_STATE_BYTES_PER_SECOND = 1024;
    private static final long MIN_BUFFER_BYTES = 4L << 20;
    private static final long MAX_BUFFER_BYTES = 64L << 20;

    /** The defaults for a heap of 1 GiB or more. */
    public static final ProtocolSettings DEFAULT = new ProtocolSettings(
            MAX_BUFFER_BYTES, MAX_BUFFER_BYTES / 2, StateSettings.UNLIMITED, 86_400_000_000_000L, false);

    public ProtocolSettings {
        if (bufferBytes < MIN_BUFFER_BYTES)
            throw new IllegalArgumentException("bufferBytes must be at least 4 MiB: " + bufferBytes);
        if (topicBufferBytes < MIN_TOPIC_BUFFER_BYTES)
            throw new IllegalArgumentException("topicBufferBytes must be at least 2 MiB: " + topicBufferBytes);
        if (stateBytesPerSecond < MIN_STATE_BYTES_PER_SECOND)
            throw new IllegalArgumentException("stateBytesPerSecond must be at least 1024: " + stateBytesPerSecond);
    }

    /** Creates settings with the default limits. */
    public ProtocolSettings(
            long bufferBytes,
            long topicBufferBytes,
            long stateBytesPerSecond,
            long historyNanos,
            boolean persistState) {
        this(
                bufferBytes,
                topicBufferBytes,
                stateBytesPerSecond,
                StateSettings.DEFAULT_SEPARATION_NANOS,
                historyNanos,
                persistState,
                Limits.DEFAULT);
    }

    /** Returns a copy with different {@link #limits}. */
    public ProtocolSettings withLimits(Limits shrunk) {
        return new ProtocolSettings(
                bufferBytes,
                topicBufferBytes,
                stateBytesPerSecond,
                maxSeparationNanos,
                historyNanos,
                persistState,
                shrunk);
    }

    /**
     * Returns a copy whose {@link #bufferBytes} are a sixteenth of this heap size, between 4 and 64 MiB, and whose
     * {@link #topicBufferBytes} are half of that.
     */
    public ProtocolSettings forHeap(long heapBytes) {
        long bytes = Math.clamp(heapBytes / 16, MIN_BUFFER_BYTES, MAX_BUFFER_BYTES);
        return new ProtocolSettings(
                bytes, bytes / 2, stateBytesPerSecond, maxSeparationNanos, historyNanos, persistState, limits);
    }

    /** Returns a copy with a different {@link #topicBufferBytes}. */
    public ProtocolSettings withTopicBufferBytes(long bytes) {
        return new ProtocolSettings(
                bufferBytes, bytes, stateBytesPerSecond, maxSeparationNanos, historyNanos, persistState, limits);
    }

    /** Returns a copy with a different {@link #stateBytesPerSecond}. */
    public ProtocolSettings withStateBytesPerSecond(long bytes) {
        return new ProtocolSettings(
                bufferBytes, topicBufferBytes, bytes, maxSeparationNanos, historyNanos, persistState, limits);
    }

    /** Returns a copy with a different {@link #maxSeparationNanos}. */
    public ProtocolSettings withMaxSeparationNanos(long nanos) {
        return new ProtocolSettings(
                bufferBytes, topicBufferBytes, stateBytesPerSecond, nanos, historyNanos, persistState, limits);
    }

    /** Returns a copy with a different {@link #persistState}. */
    public ProtocolSettings withPersistState(boolean persist) {
        return new ProtocolSettings(
                bufferBytes, topicBufferBytes, stateBytesPerSecond, maxSeparationNanos, historyNanos, persist, limits);
    }

    /** Returns a copy with a different {@link #historyNanos}. */
    public ProtocolSettings withHistoryNanos(long nanos) {
        return new ProtocolSettings(
                bufferBytes, topicBufferBytes, stateBytesPerSecond, maxSeparationNanos, nanos, persistState, limits);
    }
}
