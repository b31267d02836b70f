package dev.grapevine.stack;

/**
 * Settings of the protocols other than membership and rumors.
 *
 * @param topicBufferBytes memory for retained topic messages, {@code >= 2 MiB}
 * @param stateBytesPerSecond average bandwidth limit of state replication, {@code >= 1024}
 * @param historyNanos TTL of rumors, and how long topic publishers are tracked after their messages expire; a day by
 *     default, and must be the same on all nodes
 * @param persistState whether to publish {@link dev.grapevine.state.StateEvent.Persist} events
 */
public record ProtocolSettings(
        long topicBufferBytes, long stateBytesPerSecond, long historyNanos, boolean persistState) {
    public static final ProtocolSettings DEFAULT =
            new ProtocolSettings(32L << 20, 1L << 20, 86_400_000_000_000L, false);

    public ProtocolSettings {
        if (topicBufferBytes < 2 << 20)
            throw new IllegalArgumentException("topicBufferBytes must be at least 2 MiB: " + topicBufferBytes);
        if (stateBytesPerSecond < 1024)
            throw new IllegalArgumentException("stateBytesPerSecond must be at least 1024: " + stateBytesPerSecond);
    }

    /** Returns a copy with a different {@link #topicBufferBytes}. */
    public ProtocolSettings withTopicBufferBytes(long bytes) {
        return new ProtocolSettings(bytes, stateBytesPerSecond, historyNanos, persistState);
    }

    /** Returns a copy with a different {@link #stateBytesPerSecond}. */
    public ProtocolSettings withStateBytesPerSecond(long bytes) {
        return new ProtocolSettings(topicBufferBytes, bytes, historyNanos, persistState);
    }

    /** Returns a copy with a different {@link #persistState}. */
    public ProtocolSettings withPersistState(boolean persist) {
        return new ProtocolSettings(topicBufferBytes, stateBytesPerSecond, historyNanos, persist);
    }
}
