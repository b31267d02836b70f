package dev.grapevine.serf.memberlist;

import dev.grapevine.serf.msgpack.Bytes;
import dev.grapevine.serf.msgpack.MalformedMessageException;
import dev.grapevine.serf.msgpack.MsgPackReader;
import dev.grapevine.serf.msgpack.MsgPackWriter;
import dev.grapevine.serf.msgpack.Records;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One message of memberlist: a type byte and, except for user messages, a map with sorted keys. Numbers are unsigned.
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
    /** The messages at the place of their type bytes; null where the byte belongs to a layer around them. */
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

    // Some type bytes.
    int PING = 0;
    int INDIRECT_PING = 1;
    int ACK = 2;
    int SUSPECT = 3;
    int ALIVE = 4;
    int DEAD = 5;
    int PUSH_PULL = 6;
    /** Type byte of several messages in one packet. */
    int COMPOUND = 7;

    int USER = 8;
    /** Type byte of a compressed message. */
    int COMPRESS = 9;
    /** Type byte of an encrypted stream. */
    int ENCRYPT = 10;

    int NACK = 11;
    /** Type byte in front of a packet's checksum. */
    int HAS_CRC = 12;

    int ERR = 13;
    /** First byte of a label. */
    int HAS_LABEL = 244;

    /**
     * Asks whether a node is alive.
     *
     * @param node the name of the node; may be empty
     * @param sourceAddr where to answer, null for the packet's source
     * @param sourcePort where to answer, {@code 0} for the packet's source
     */
    record Ping(long seqNo, String node, @Nullable Bytes sourceAddr, int sourcePort, String sourceNode)
            implements Message {}

    /** Asks a helper to ping {@code node}. {@code nack} requests a {@link Nack} if the node stays silent. */
    record IndirectPing(
            long seqNo,
            @Nullable Bytes target,
            int port,
            String node,
            boolean nack,
            @Nullable Bytes sourceAddr,
            int sourcePort,
            String sourceNode)
            implements Message {}

    /** The node is alive; answers a {@link Ping} or an {@link IndirectPing}. */
    record Ack(long seqNo, @Nullable Bytes payload) implements Message {}

    /** The helper got no answer either. */
    record Nack(long seqNo) implements Message {}

    /** {@code from} suspects {@code node} of being dead. */
    record Suspect(long incarnation, String node, String from) implements Message {}

    /** The node is alive; {@code meta} is the delegate's (Serf: tags). */
    record Alive(
            long incarnation,
            String node,
            @Nullable Bytes addr,
            int port,
            @Nullable Bytes meta,
            @Nullable Bytes vsn) implements Message {}

    /** The node is dead, or left if {@code from} is itself. */
    record Dead(long incarnation, String node, String from) implements Message {}

    /** A message of the layer above. */
    record User(Bytes payload) implements Message {}

    /** An error on a stream, in words. */
    record Err(String error) implements Message {}

    /** Appends the type byte and the body as in a datagram. {@link StreamCodec} has another form for user messages. */
    static void write(Message message, MsgPackWriter to) {
        switch (message) {
            case User(Bytes payload) -> to.octet(USER).raw(payload);
            case PushPull state -> state.write(to);
            default -> Records.writeWithout("Source", (Record) message, to.octet(TYPES.indexOf(message.getClass())));
        }
    }

    /**
     * Reads the body that follows the type byte.
     *
     * @throws MalformedMessageException if the body is not what {@code type} says, or {@code type} has none of its own
     */
    static Message read(int type, MsgPackReader in) {
        Class<? extends Message> kind = type < TYPES.size() ? TYPES.get(type) : null;
        if (kind == null || kind == PushPull.class)
            throw new MalformedMessageException("unknown message type " + type, 0);
        return kind == User.class ? new User(in.raw(in.remaining())) : Records.read(kind, in);
    }
}
