package dev.grapevine.stack;

import dev.grapevine.topic.TopicAim;

/**
 * Settings of the protocols besides membership and rumors.
 *
 * @param maxKeptBytes most bytes of topic messages kept for members that lack them, {@code >= 2 MiB}
 * @param stateBytesPerSecond most bytes of replicated state sent on average, {@code >= 1024}
 * @param dayNanos how long rumors live, and how long the publishers of topic messages are remembered after these have
 *     expired; equal on all nodes. A day
 * @param topics delivery target and budget of topics
 * @param keepsState whether to publish {@link dev.grapevine.state.StateEvent.Keep} for a disk
 */
public record PartSettings(
        long maxKeptBytes, long stateBytesPerSecond, long dayNanos, TopicAim topics, boolean keepsState) {
    /** Suits most nodes. */
    public static final PartSettings DEFAULT =
            new PartSettings(32L << 20, 1L << 20, 86_400_000_000_000L, TopicAim.NONE, false);

    public PartSettings {
        if (maxKeptBytes < 2 << 20)
            throw new IllegalArgumentException("maxKeptBytes must be 2 MiB or more, not " + maxKeptBytes);
        if (stateBytesPerSecond < 1024)
            throw new IllegalArgumentException("stateBytesPerSecond must be at least 1024, not " + stateBytesPerSecond);
    }

    /** The same settings with another memory limit for topics. */
    public PartSettings withMaxKeptBytes(long bytes) {
        return new PartSettings(bytes, stateBytesPerSecond, dayNanos, topics, keepsState);
    }

    /** The same settings with another budget for replicated state. */
    public PartSettings withStateBytesPerSecond(long bytes) {
        return new PartSettings(maxKeptBytes, bytes, dayNanos, topics, keepsState);
    }

    /** The same settings with another target for topics. */
    public PartSettings withTopics(TopicAim aim) {
        return new PartSettings(maxKeptBytes, stateBytesPerSecond, dayNanos, aim, keepsState);
    }

    /** The same settings with or without {@link dev.grapevine.state.StateEvent.Keep} events. */
    public PartSettings withKeepsState(boolean keeps) {
        return new PartSettings(maxKeptBytes, stateBytesPerSecond, dayNanos, topics, keeps);
    }
}
