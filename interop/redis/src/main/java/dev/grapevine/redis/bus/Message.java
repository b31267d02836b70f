package dev.grapevine.redis.bus;

import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A message of the bus.
 *
 * @param header null in the short form that Valkey nodes use among themselves for some types
 */
public record Message(@Nullable Header header, Body body) {
    /** What a message says beyond its header. */
    public sealed interface Body {}

    /** The messages that carry gossip. */
    public enum Greeting {
        PING,
        PONG,
        /** As a ping, and makes the receiver accept a stranger. */
        MEET
    }

    /**
     * News of other nodes.
     *
     * @param extensions those of a sender that has the mark for them
     * @param ignored how many entries were left out because they are unusable
     */
    public record Gossip(Greeting greeting, List<Entry> entries, List<Extension> extensions, int ignored)
            implements Body {}

    /**
     * What the sender knows of another node.
     *
     * @param pingSent when the ping that still waits for its answer was sent, seconds since 1970; 0 if none waits
     * @param pongReceived when the last answer came, seconds since 1970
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

    /** A majority has given up a node. */
    public record Fail(String node) implements Body {}

    /** @param isSharded whether only the nodes of one shard get it */
    public record Publish(boolean isSharded, ByteBuffer channel, ByteBuffer message) implements Body {}

    /** A replica wants to take over, and asks all masters for their votes. */
    public record VoteRequest() implements Body {}

    /** A master agrees. */
    public record Vote() implements Body {}

    /** The receiver claims slots that have a newer owner. */
    public record Update(long configEpoch, String node, BitSet slots) implements Body {}

    /** A replica asks its master to pause, since an operator wants it to take over. */
    public record StartFailover() implements Body {}

    /** A message between modules of Redis. {@code module} is in the byte order of the sender. */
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
