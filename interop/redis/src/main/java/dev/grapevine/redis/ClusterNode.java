package dev.grapevine.redis;

import dev.grapevine.core.Address;
import dev.grapevine.redis.bus.Flags;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A node as this one knows it. All times are those of {@link Context#now}; 0 means never. */
final class ClusterNode {
    /**
     * Another node's doubt.
     *
     * @param since when we first learned of it
     * @param at when we last did
     * @param flags {@link Flags#PFAIL} or {@link Flags#FAIL}; 0 if the other one only waits for an answer
     * @param waitsSince when it sent the ping that has no answer
     */
    record Doubt(long since, long at, int flags, long waitsSince) {}

    String id;
    int flags;

    /** Where its bus listens, or did before {@link Flags#NOADDR} was set; null if unknown, or if another node is there. */
    @Nullable
    Address bus;

    int port;
    int plainPort;
    String hostname = "";
    String shard = "";
    boolean announcesShard;
    long configEpoch;
    long offset;
    final BitSet slots = new BitSet(); // those that it owns in our view; only Claims changes them

    @Nullable
    ClusterNode master;

    boolean isToMeet;
    boolean isPaused; // for a replica that takes over
    long orphanedAt; // as a master, when its last replica had gone
    final long createdAt;
    long pingSent;
    long pongReceived;
    long dataReceived;
    long pingReceived;
    long mentionedAt; // by another node
    boolean seesDown; // it believes that the cluster does not work
    long failedAt;
    long votedAt;
    long connectAt;
    int staleSlots; // that it claims, and that have a newer owner
    long staleSince;

    @Nullable
    Link outbound;

    @Nullable
    Link inbound;

    final Map<String, Doubt> doubts = new LinkedHashMap<>(); // by the id of the node that doubts

    ClusterNode(String id, int flags, long now) {
        this.id = id;
        this.flags = flags;
        this.createdAt = now;
    }

    boolean is(int flag) {
        return (flags & flag) != 0;
    }

    void set(int flag) {
        flags |= flag;
    }

    void clear(int flag) {
        flags &= ~flag;
    }

    boolean isMaster() {
        return is(Flags.MASTER);
    }

    /** Whether it takes part in decisions: a master with slots. */
    boolean isVoting() {
        return isMaster() && !slots.isEmpty();
    }

    /** Whether it has data. Observers and nodes that are still empty have none. */
    boolean isServing() {
        return !slots.isEmpty() || is(Flags.REPLICA);
    }

    boolean isLinked() {
        return outbound != null && outbound.isUp;
    }

    /** For people: {@code 10.0.0.5:6379}. Only this node itself may not know its address. */
    String name() {
        if (bus == null) return id;
        return bus.isWildcard() ? "this node" : bus.withPort(port).toString();
    }
}
