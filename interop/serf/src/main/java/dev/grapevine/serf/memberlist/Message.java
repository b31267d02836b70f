package dev.grapevine.serf.memberlist;

import dev.grapevine.serf.msgpack.MalformedMessageException;
import dev.grapevine.serf.msgpack.MsgPackReader;
import dev.grapevine.serf.msgpack.MsgPackWriter;
import dev.grapevine.serf.msgpack.RecordCodec;
import dev.grapevine.serf.msgpack.Unsigned;
import dev.grapevine.serf.types.Bytes;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A memberlist message: a type byte and, except for user messages, a map with sorted keys. Integers are unsigned.
 * Source: hashicorp/memberlist, net.go.
 */
public sealed interface Message
        permits Message.Ping,
                Message.IndirectPing,
                Message.Ack,
                Message.Nack,
                Message.Suspect,
                Message.Alive,
                Message.Dead,
                Message.User,
                Message.Err,
                PushPull {
    /** The message classes, indexed by type byte; null for the types of wrapper layers. */
    List<@Nullable Class<? extends Message>> TYPES = Arrays.asList(
            Ping.class,
            IndirectPing.class,
            Ack.class,
            Suspect.class,
            Alive.class,
            Dead.class,
            PushPull.class,
            null,
            User.class,
            null,
            null,
            Nack.class,
            null,
            Err.class);

    // Message type bytes.
    int PING = 0;
    int INDIRECT_PING = 1;
    int ACK = 2;
    int SUSPECT = 3;
    int ALIVE = 4;
    int DEAD = 5;
    int PUSH_PULL = 6;
    /** Type byte of a compound message. */
    int COMPOUND = 7;

    int USER = 8;
    /** Type byte of a compressed message. */
    int COMPRESS = 9;
    /** Type byte of an encrypted stream. */
    int ENCRYPT = 10;

    int NACK = 11;
    /** Type byte of a checksum header. */
    int HAS_CRC = 12;

    int ERR = 13;
    /** Type byte of a label header. */
    int HAS_LABEL = 244;

    /**
     * A direct probe.
     *
     * @param node the name of the target; may be empty
     * @param sourceAddr where to send the ack; null for the packet's source
     * @param sourcePort where to send the ack; {@code 0} for the packet's source
     */
    record Ping(
            @Unsigned(32) long seqNo, String node, @Nullable Bytes sourceAddr, int sourcePort, String sourceNode)
            implements Message {}

    /** Asks the recipient to ping {@code node}. {@code nack} requests a {@link Nack} if the node does not respond. */
    record IndirectPing(
            @Unsigned(32) long seqNo,
            @Nullable Bytes target,
            int port,
            String node,
            boolean nack,
            @Nullable Bytes sourceAddr,
            int sourcePort,
            String sourceNode)
            implements Message {}

    /** The response to a {@link Ping} or an {@link IndirectPing}. */
    record Ack(@Unsigned(32) long seqNo, @Nullable Bytes payload) implements Message {}

    /** The target of an {@link IndirectPing} did not respond to the relay either. */
    record Nack(@Unsigned(32) long seqNo) implements Message {}

    /** {@code from} suspects {@code node} of being dead. */
    record Suspect(@Unsigned(32) long incarnation, String node, String from) implements Message {}

    /** The node is alive; {@code meta} is the delegate's metadata (Serf's tags). */
    record Alive(
            @Unsigned(32) long incarnation,
            String node,
            @Nullable Bytes addr,
            int port,
            @Nullable Bytes meta,
            @Nullable Bytes vsn)
            implements Message {}

    /** The node is dead, or has left if {@code from} is the node itself. */
    record Dead(@Unsigned(32) long incarnation, String node, String from) implements Message {}

    /** A message for the delegate (Serf). */
    record User(Bytes payload) implements Message {}

    /** An error response on a stream. */
    record Err(String error) implements Message {}

    /** Appends the type byte and the body in packet format. {@link StreamCodec} frames user messages differently. */
    static void write(Message message, MsgPackWriter out) {
        switch (message) {
            case User(Bytes payload) -> out.octet(USER).raw(payload);
            case PushPull state -> state.write(out);
            default ->
                RecordCodec.writeOmittingEmpty(
                        "Source", (Record) message, out.octet(TYPES.indexOf(message.getClass())));
        }
    }

    /**
     * Reads the body that follows the type byte.
     *
     * @throws MalformedMessageException if the body is malformed, or {@code type} is not a plain message type
     */
    static Message read(int type, MsgPackReader in) {
        Class<? extends Message> kind = type < TYPES.size() ? TYPES.get(type) : null;
        if (kind == null || kind == PushPull.class)
            throw new MalformedMessageException("unknown message type " + type, 0);
        return kind == User.class ? new User(in.raw(in.remaining())) : RecordCodec.read(kind, in);
    }
}
