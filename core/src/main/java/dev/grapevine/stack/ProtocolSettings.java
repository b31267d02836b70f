package dev.grapevine.stack;

/**
 * Settings of the protocols besides membership and rumors.
 *
 * @param topicBufferBytes most bytes of topic messages kept for members that lack them, {@code >= 2 MiB}
 * @param stateBytesPerSecond most bytes of replicated state sent on average, {@code >= 1024}
 * @param historyNanos how long rumors live, and how long the publishers of topic messages are remembered after these have
 *     expired; equal on all nodes. A day
 * @param persistState whether to publish {@link dev.grapevine.state.StateEvent.Persist} for a disk
 */
public record ProtocolSettings(
        long topicBufferBytes, long stateBytesPerSecond, long historyNanos, boolean persistState) {
    /** Suits most nodes. */
    public static final ProtocolSettings DEFAULT =
            new ProtocolSettings(32L << 20, 1L << 20, 86_400_000_000_000L, false);

    public ProtocolSettings {
        if (topicBufferBytes < 2 << 20)
            throw new IllegalArgumentException("topicBufferBytes must be at least 2 MiB: " + topicBufferBytes);
        if (stateBytesPerSecond < 1024)
            throw new IllegalArgumentException("stateBytesPerSecond must be at least 1024, not " + stateBytesPerSecond);
    }

    /** The same settings with another memory limit for topics. */
    public ProtocolSettings withTopicBufferBytes(long bytes) {
        return new ProtocolSettings(bytes, stateBytesPerSecond, historyNanos, persistState);
    }

    /** The same settings with another budget for replicated state. */
    public ProtocolSettings withStateBytesPerSecond(long bytes) {
        return new ProtocolSettings(topicBufferBytes, bytes, historyNanos, persistState);
    }

    /** The same settings with or without {@link dev.grapevine.state.StateEvent.Persist} events. */
    public ProtocolSettings withPersistState(boolean persist) {
        return new ProtocolSettings(topicBufferBytes, stateBytesPerSecond, historyNanos, persist);
    }
}
