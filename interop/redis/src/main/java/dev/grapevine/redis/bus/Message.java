package dev.grapevine.redis.bus;

import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A cluster bus message.
 *
 * @param header null for the light header that Valkey nodes use among themselves for some types
 */
public record Message(@Nullable Header header, Body body) {
    /** The content after the header. */
    public sealed interface Body {}

    /** The message types that carry a gossip section. */
    public enum GossipType {
        PING,
        PONG,
        /** Like PING, but makes the receiver accept an unknown sender. */
        MEET
    }

    /**
     * A PING, PONG or MEET.
     *
     * @param extensions present only if the header has the flag for them
     * @param ignored the number of invalid entries that were dropped
     */
    public record Gossip(GossipType type, List<Entry> entries, List<Extension> extensions, int ignored)
            implements Body {}

    /**
     * A gossip entry about another node.
     *
     * @param pingSent when the outstanding ping was sent, in seconds since the epoch; 0 if there is none
     * @param pongReceived when the last pong arrived, in seconds since the epoch
     */
    public record Entry(
            String node,
            long pingSent,
            long pongReceived,
            String ip,
            int port,
            int busPort,
            int flags,
            int plainPort) {}

    /** Announces that a majority considers the node failed. */
    public record Fail(String node) implements Body {}

    /** A pub/sub message; {@code isSharded} limits it to the nodes of one shard. */
    public record Publish(boolean isSharded, ByteBuffer channel, ByteBuffer message) implements Body {}

    /** FAILOVER_AUTH_REQUEST: a replica requests the masters' votes. */
    public record VoteRequest() implements Body {}

    /** FAILOVER_AUTH_ACK: a master grants its vote. */
    public record Vote() implements Body {}

    /** Informs the receiver that slots it claims have a newer owner. */
    public record Update(long configEpoch, String node, BitSet slots) implements Body {}

    /** MFSTART: a replica asks its master to pause for a manual failover. */
    public record StartFailover() implements Body {}

    /** A message between Redis modules. {@code module} is in the sender's byte order. */
    public record Module(long module, int type, ByteBuffer payload) implements Body {}

    static boolean isId(String text) {
        if (text.length() != BusCodec.ID_BYTES) return false;
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if ((c < '0' || c > '9') && (c < 'a' || c > 'z')) return false;
        }
        return true;
    }
}
