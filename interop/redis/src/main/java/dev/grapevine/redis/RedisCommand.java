package dev.grapevine.redis;

import dev.grapevine.core.Address;
import dev.grapevine.core.Command;
import java.nio.ByteBuffer;
import java.util.List;

/** A request of the application to a {@link RedisMachine}. The Javadoc of each names the type of its answer. */
public sealed interface RedisCommand extends Command {
    /** The answer to a command without a result. */
    enum Done {
        /** The command succeeded. */
        DONE
    }

    /**
     * Asks the node whose bus listens there to accept this one. Answered with {@link Done} at once; the nodes know each
     * other some moments later.
     */
    record Meet(Address bus) implements RedisCommand {}

    /** Removes a node from this node's table, and refuses it for a minute. Answered with {@link Done}. */
    record Forget(String id) implements RedisCommand {}

    /** All nodes, this one first. Answered with a list of {@link RedisMember}s. */
    record Members() implements RedisCommand {}

    /** The master of a slot. Answered with an {@link java.util.Optional} of {@link RedisMember}. */
    record OwnerOf(int slot) implements RedisCommand {}

    /** What an operator should look at. Answered with a list of sentences. */
    record Remarks() implements RedisCommand {}

    /**
     * Why a node has its status. Answered with a list of {@link RedisEvent.Happened}, oldest first.
     *
     * @param node its name or id
     */
    record Why(String node) implements RedisCommand {}

    /** How many messages this node has sent, received and refused. Answered with a map from names to numbers. */
    record Counts() implements RedisCommand {}

    /** Gives a message to the subscribers at all nodes. Answered with {@link Done}; no node confirms it. */
    record Publish(ByteBuffer channel, ByteBuffer message) implements RedisCommand {}

    /**
     * A command of a client of Redis. Answered with a text in RESP, each character a byte; empty if the client must get
     * no answer.
     *
     * @param words each character a byte
     * @param isThree whether the client speaks version 3 of the protocol
     */
    record Client(List<String> words, boolean isThree) implements RedisCommand {}

    // For members that are no observers.

    /** Takes slots that nobody owns. Answered with {@link Done}. */
    record AddSlots(int first, int last) implements RedisCommand {}

    /** Becomes a replica of a master. Refused if this node owns slots. Answered with {@link Done}. */
    record Replicate(String master) implements RedisCommand {}

    /**
     * How much of the data this node has. The replica with the highest number goes first when a master fails. Answered
     * with {@link Done}.
     */
    record SetOffset(long offset) implements RedisCommand {}

    /**
     * As a replica, takes over from the master although it works. The master takes no writes until this node has all its
     * data, for five seconds at most; one that cannot be reached is not asked. Answered with {@link Done} at once.
     */
    record TakeOver() implements RedisCommand {}
}
