package dev.grapevine.redis;

import dev.grapevine.core.Event;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Locale;

/** An event of a Redis cluster. */
public sealed interface RedisEvent extends Event {
    /** The types of cluster events. */
    enum Kind {
        /** A member has pinged this node, so the cluster has accepted it. */
        ACCEPTED,
        /** A node completed a handshake or appeared in gossip. */
        JOINED,
        /** An operator removed the node, or it no longer appears in gossip. */
        FORGOTTEN,
        /** A node flagged another as PFAIL. */
        SUSPECTED,
        /** The node responded again before it was marked as failed. */
        CLEARED,
        /** A majority of the masters marked the node as failed. */
        FAILED,
        /** A failed node is reachable again. */
        RECOVERED,
        /** A different node responds at this node's address. */
        REPLACED,
        ADDRESS_CHANGED,
        /** Two processes use one node id. Reported at most once a minute for each id. */
        DUPLICATE_ID,
        /** A master paused writes for a manual failover, for ten seconds or until it becomes a replica. */
        PAUSED,
        /** A replica requested the masters' votes. */
        VOTES_REQUESTED,
        /** A replica has become a master. */
        PROMOTED,
        /** A node became a replica, changed its master, or no longer has one. */
        MASTER_CHANGED,
        /** Slots moved from one node to another. */
        SLOTS_MOVED,
        /** The number of uncovered slots changed. */
        COVERAGE,
        /** Two masters have the same config epoch, so their claims cannot be ordered. One of them takes a new epoch. */
        EPOCH_COLLISION,
        /** The other nodes no longer ping this one: an operator has removed it. */
        EVICTED;

        /** Returns the name used in JSON output, such as {@code votes-requested}. */
        public String label() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    /**
     * A change in the cluster.
     *
     * @param epochMillis the local wall-clock time
     * @param node the name of the affected node, such as {@code 10.0.0.5:6379}
     * @param message a description of the change
     * @param evidence the supporting observations, oldest first
     */
    record ClusterEvent(long epochMillis, Kind kind, String node, String message, List<String> evidence)
            implements RedisEvent {}

    /** A client published a message on some node. */
    record Published(String from, boolean isSharded, ByteBuffer channel, ByteBuffer message) implements RedisEvent {}
}
