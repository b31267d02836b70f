package dev.grapevine;

import dev.grapevine.core.Guarantee;
import dev.grapevine.topic.PublisherId;
import java.time.Duration;
import java.util.Objects;

/**
 * How a node publishes on a {@link Topic}. Each message carries its publisher's options, so members need not agree.
 * <pre>{@code
 * Topic<String> orders = node.topic("orders", Codec.STRING, TopicOptions.DEFAULT.withGuarantee(Guarantee.FIFO));
 * }</pre>
 *
 * @param guarantee of delivery
 * @param retention how long members keep a message for retransmission, as far as {@link
 *     Grapevine.Builder#topicBufferBytes} allows; up to one day
 */
public record TopicOptions(Guarantee guarantee, Duration retention) {
    /** {@link Guarantee#RELIABLE}, with a retention of one minute. */
    public static final TopicOptions DEFAULT = new TopicOptions(Guarantee.RELIABLE, Duration.ofMinutes(1));

    /** @throws IllegalArgumentException if the retention is negative or longer than a day */
    public TopicOptions {
        Objects.requireNonNull(guarantee, "guarantee must not be null");
        if (retention.isNegative() || retention.compareTo(Duration.ofMillis(PublisherId.MAX_RETENTION_MILLIS)) > 0)
            throw new IllegalArgumentException("retention must be between zero and one day: " + retention);
    }

    /** Returns a copy with this guarantee. */
    public TopicOptions withGuarantee(Guarantee guarantee) {
        return new TopicOptions(guarantee, retention);
    }

    /**
     * Returns a copy with this retention.
     *
     * @throws IllegalArgumentException if it is negative or longer than a day
     */
    public TopicOptions withRetention(Duration retention) {
        return new TopicOptions(guarantee, retention);
    }
}
