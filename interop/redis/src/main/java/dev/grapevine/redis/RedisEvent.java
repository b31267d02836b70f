package dev.grapevine.redis;

import dev.grapevine.core.Event;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Locale;

/** An event that a {@link RedisMachine} reports to its application. */
public sealed interface RedisEvent extends Event {
    /** What can happen in a cluster. */
    enum Kind {
        /** A member has pinged this node, so the cluster has accepted it. */
        ACCEPTED,
        /** A node was met, or another one named it. */
        JOINED,
        /** An operator removed the node, or nobody knows it any more. */
        FORGOTTEN,
        /** A node gets no answer from another one. */
        SUSPECTED,
        /** The node answers again, before a majority gave it up. */
        CLEARED,
        /** A majority of the masters has given the node up. */
        FAILED,
        /** A node that had failed answers again. */
        RETURNED,
        /** Another node answers where this one was. */
        REPLACED,
        MOVED,
        /** A master takes no writes for ten seconds, or until it is a replica: one takes over without loss. */
        PAUSED,
        /** A replica asks the masters for their votes. */
        VOTES_ASKED,
        /** A replica has become a master. */
        PROMOTED,
        /** A node has become a replica, has another master, or has none any more. */
        FOLLOWS,
        /** A node has taken slots from another one. */
        SLOTS_TAKEN,
        /** The number of slots without an owner that works has changed. */
        COVERAGE,
        /** Two masters have the same epoch, so nobody can say whose claims are newer. One of them takes a new one. */
        EPOCHS_COLLIDE,
        /** The others no longer talk to this node: an operator has removed it. */
        EVICTED;

        /** For programs: {@code votes-asked}. */
        public String word() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    /**
     * Something happened in the cluster.
     *
     * @param epochMillis the wall clock of this node
     * @param node the name of the node that it happened to, such as {@code 10.0.0.5:6379}
     * @param sentence what happened
     * @param evidence how this node knows, in sentences, oldest first
     */
    record Happened(long epochMillis, Kind kind, String node, String sentence, List<String> evidence)
            implements RedisEvent {}

    /** A client of some node has published a message. */
    record Published(String from, boolean isSharded, ByteBuffer channel, ByteBuffer message) implements RedisEvent {}

    /** The table of nodes has changed. Who keeps it can give it to the node's next {@link RedisMachine}. */
    record Changed(String nodesConf) implements RedisEvent {}
}
