package dev.grapevine.redis.engine;

import dev.grapevine.core.Address;
import dev.grapevine.redis.bus.Flags;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The local view of a cluster node. Times are on the clock of {@link RedisContext#now}; 0 means never. */
final class ClusterNode {
    /**
     * Another node's failure report.
     *
     * @param since when it was first received
     * @param updatedAt when it was last received
     * @param flags {@link Flags#PFAIL} or {@link Flags#FAIL}; 0 if the reporter is only waiting for a pong
     * @param pingSentAt when the reporter sent its unanswered ping
     */
    record FailureReport(long since, long updatedAt, int flags, long pingSentAt) {}

    String id;
    int flags;

    /**
     * The bus address, or the last one if {@link Flags#NOADDR} is set; null if unknown or taken over by another node.
     */
    @Nullable
    Address bus;

    @Nullable
    Address previousBus; // before the node last reported a new address

    long movedAt;
    long duplicateReportedAt;
    boolean hasSentRole; // its own header was applied, so its slots are known
    int port;
    int plainPort;
    String hostname = "";
    String shard = "";
    boolean announcesShard;
    long configEpoch;
    long offset;
    final BitSet slots = new BitSet(); // only SlotOwnership modifies this

    @Nullable
    ClusterNode master;

    String formerMaster = ""; // the id of its master before its last promotion
    boolean needsMeet;
    boolean needsClusterCheck; // a seed that gets MEET only if it belongs to the same cluster
    boolean isPaused; // for a manual failover
    long orphanedAt; // when this master lost its last replica
    final long createdAt;
    long pingSent;
    long pongReceived;
    long dataReceived;
    long pingReceived;
    long mentionedAt; // in another node's gossip
    boolean reportsClusterDown; // its header reports the cluster as down
    long failedAt;
    long votedAt;
    long connectAt;
    int staleSlots; // claimed slots that have a newer owner
    long staleSince;

    @Nullable
    Link outbound;

    @Nullable
    Link inbound;

    final Map<String, FailureReport> failureReports = new LinkedHashMap<>(); // by reporter id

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

    /** Returns whether the node counts toward the quorum: a master with slots. */
    boolean isVoting() {
        return isMaster() && !slots.isEmpty();
    }

    /** Returns whether the node holds data, unlike observers and empty masters. */
    boolean isServing() {
        return !slots.isEmpty() || master != null;
    }

    boolean isConnected() {
        return outbound != null && outbound.isUp;
    }

    /** Returns the display name, such as {@code 10.0.0.5:6379}, with the bus port if there is no client port. */
    String name() {
        if (bus == null) return id;
        if (bus.isWildcard()) return "this node";
        return bus.withPort(port) + (port == 0 ? "@" + bus.port() : "");
    }
}
