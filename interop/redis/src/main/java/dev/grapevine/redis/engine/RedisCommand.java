package dev.grapevine.redis.engine;

import dev.grapevine.core.Address;
import dev.grapevine.core.Command;
import dev.grapevine.redis.RedisEvent;
import dev.grapevine.redis.RedisMember;
import java.nio.ByteBuffer;

/** A command for a {@link RedisMachine}. The Javadoc of each command names its result type. */
public sealed interface RedisCommand extends Command {
    /** The result of a command that returns no value. */
    enum Done {
        /** The command succeeded. */
        DONE
    }

    /**
     * Sends MEET to a bus address. Returns {@link Done} immediately; the handshake completes later. An observer that has
     * a cluster first checks that the node belongs to it, and publishes {@link SeedChecked}.
     */
    record Meet(Address bus) implements RedisCommand {}

    /** Removes a node from the local table and blacklists it for a minute. Returns {@link Done}. */
    record Forget(String id) implements RedisCommand {}

    /** Returns a list of all {@link RedisMember}s, the local node first. */
    record Members() implements RedisCommand {}

    /** Returns the master of a slot as an {@link java.util.Optional} of {@link RedisMember}. */
    record OwnerOf(int slot) implements RedisCommand {}

    /** Returns a list of warnings for an operator. */
    record Warnings() implements RedisCommand {}

    /**
     * Returns the {@link RedisEvent.ClusterEvent} history of a node, oldest first.
     *
     * @param node its name or id
     */
    record Why(String node) implements RedisCommand {}

    /** Returns the counters of sent, received and rejected messages, as a map by name. */
    record Metrics() implements RedisCommand {}

    /** Publishes a message to the subscribers on all nodes, without acknowledgement. Returns {@link Done}. */
    record Publish(ByteBuffer channel, ByteBuffer message) implements RedisCommand {}

    // The remaining commands are not available to observers.

    /** Claims unassigned slots. Returns {@link Done}. */
    record AddSlots(int first, int last) implements RedisCommand {}

    /** Becomes a replica of a master. Returns {@link Done}, or fails if this node owns slots. */
    record Replicate(String master) implements RedisCommand {}

    /**
     * Sets the replication offset; the replica with the highest one goes first in an election. Returns {@link Done}.
     */
    record SetOffset(long offset) implements RedisCommand {}

    /**
     * Starts a manual failover on a replica. A reachable master pauses writes until this node has caught up, for at
     * most five seconds. Returns {@link Done} immediately.
     */
    record Failover() implements RedisCommand {}
}
