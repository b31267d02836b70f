package dev.grapevine.serf.wire;

import dev.grapevine.serf.msgpack.Encoding;
import dev.grapevine.serf.msgpack.MalformedMessageException;
import dev.grapevine.serf.msgpack.MsgPackReader;
import dev.grapevine.serf.msgpack.MsgPackWriter;
import dev.grapevine.serf.msgpack.RecordCodec;
import dev.grapevine.serf.msgpack.Signed;
import dev.grapevine.serf.msgpack.Unsigned;
import dev.grapevine.serf.types.Bytes;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A Serf message: a type byte and a map, carried in a memberlist user message. Source: hashicorp/serf,
 * serf/messages.go. Lamport times are unsigned 64-bit integers, ids unsigned 32-bit integers.
 */
public sealed interface SerfMessage
        permits PushPullState,
                SerfMessage.Leave,
                SerfMessage.Join,
                SerfMessage.UserEvent,
                SerfMessage.Query,
                SerfMessage.QueryResponse,
                SerfMessage.ConflictResponse,
                SerfMessage.KeyRequest,
                SerfMessage.KeyResponse,
                SerfMessage.Relay {
    /** The message classes, indexed by type byte. */
    List<Class<? extends SerfMessage>> TYPES = List.of(
            Leave.class,
            Join.class,
            PushPullState.class,
            UserEvent.class,
            Query.class,
            QueryResponse.class,
            ConflictResponse.class,
            KeyRequest.class,
            KeyResponse.class,
            Relay.class);

    /** Query flag: the sender requests an ack. */
    int QUERY_FLAG_ACK = 1;
    /** Query flag: do not rebroadcast. */
    int QUERY_FLAG_NO_BROADCAST = 2;
    /** Response flag: this is an ack. */
    int RESPONSE_FLAG_ACK = 1;

    /** A leave intent. */
    record Leave(long lTime, String node, boolean prune) implements SerfMessage {}

    /** A join intent. */
    record Join(long lTime, String node) implements SerfMessage {}

    /** A user event; {@code cc} allows it to be coalesced. */
    record UserEvent(long lTime, String name, @Nullable Bytes payload, boolean cc) implements SerfMessage {}

    /**
     * A query.
     *
     * @param filters null for none, see {@link QueryFilter}
     * @param timeoutNanos how long the sender collects responses
     */
    record Query(
            long lTime,
            @Unsigned(32) long id,
            @Nullable Bytes addr,
            int port,
            String sourceNode,
            @Nullable List<Bytes> filters,
            @Unsigned(32) long flags,
            @Unsigned(8) int relayFactor,
            @Signed long timeoutNanos,
            String name,
            @Nullable Bytes payload)
            implements SerfMessage {}

    /** A response or an ack. */
    record QueryResponse(
            long lTime,
            @Unsigned(32) long id,
            String from,
            @Unsigned(32) long flags,
            @Nullable Bytes payload) implements SerfMessage {}

    /** A node's entry for a disputed name; the name is empty if the node has none. */
    record ConflictResponse(
            String name,
            @Nullable Bytes addr,
            int port,
            @Nullable Map<String, String> tags,
            @Signed long status,
            @Unsigned(8) int protocolMin,
            @Unsigned(8) int protocolMax,
            @Unsigned(8) int protocolCur,
            @Unsigned(8) int delegateMin,
            @Unsigned(8) int delegateMax,
            @Unsigned(8) int delegateCur)
            implements SerfMessage {}

    /** The key to install, use or remove; empty to list. */
    record KeyRequest(@Nullable Bytes key) implements SerfMessage {}

    /** The outcome of a {@link KeyRequest}; keys in base64. */
    record KeyResponse(
            boolean result, String message, @Nullable List<String> keys, String primaryKey) implements SerfMessage {}

    /** A message to forward; {@code message} starts with its Serf type byte. */
    record Relay(RelayHeader header, Bytes message) implements SerfMessage {}

    record RelayHeader(UdpAddress destAddr, String destName) {}

    /** The fields of Go's {@code net.UDPAddr}. */
    record UdpAddress(@Nullable Bytes ip, @Signed long port, String zone) {}

    /** Encodes the message in the encoding that every Serf release can read. */
    default Bytes encode() {
        return encode(Encoding.GOSSIP);
    }

    default Bytes encode(Encoding encoding) {
        MsgPackWriter out = new MsgPackWriter(encoding).octet(TYPES.indexOf(getClass()));
        if (this instanceof Relay(RelayHeader header, Bytes message))
            RecordCodec.write(header, out).raw(message);
        else if (this instanceof ConflictResponse unknown && RecordCodec.isEmpty(unknown)) out.nil();
        else RecordCodec.write(this, out);
        return out.toBytes();
    }

    /**
     * Decodes a message, including its type byte.
     *
     * @throws MalformedMessageException if the bytes are not a valid message
     */
    static SerfMessage decode(Bytes bytes) {
        MsgPackReader in = new MsgPackReader(bytes);
        int type = in.octet();
        if (type >= TYPES.size()) throw new MalformedMessageException("unknown Serf message type " + type, 0);
        Class<? extends SerfMessage> kind = TYPES.get(type);
        if (kind != Relay.class) return RecordCodec.read(kind, in);
        return new Relay(RecordCodec.read(RelayHeader.class, in), in.raw(in.remaining()));
    }

    /** Returns whether {@code bytes} start with the type byte of {@code kind}. */
    static boolean hasType(Class<? extends SerfMessage> kind, @Nullable Bytes bytes) {
        return bytes != null && bytes.size() > 0 && bytes.at(0) == TYPES.indexOf(kind);
    }

    /** Decodes a message of the given kind, or returns null for any other kind. Throws like {@link #decode(Bytes)}. */
    static <M extends SerfMessage> @Nullable M decode(@Nullable Bytes bytes, Class<M> kind) {
        return bytes != null && hasType(kind, bytes) ? kind.cast(decode(bytes)) : null;
    }
}
