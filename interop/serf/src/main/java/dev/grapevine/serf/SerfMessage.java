package dev.grapevine.serf;

import dev.grapevine.serf.msgpack.Bytes;
import dev.grapevine.serf.msgpack.Dialect;
import dev.grapevine.serf.msgpack.MalformedMessageException;
import dev.grapevine.serf.msgpack.MsgPackReader;
import dev.grapevine.serf.msgpack.MsgPackWriter;
import dev.grapevine.serf.msgpack.Records;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * One message of Serf: a type byte and a map, carried as memberlist's user message. Source: hashicorp/serf,
 * serf/messages.go. Lamport times are unsigned 64 bits, ids unsigned 32 bits.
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
    /** The messages at the place of their type bytes. */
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

    /** Flag of a query: acknowledge it. */
    int QUERY_FLAG_ACK = 1;
    /** Flag of a query: do not pass it on. */
    int QUERY_FLAG_NO_BROADCAST = 2;
    /** Flag of a response: it is an acknowledgement. */
    int RESPONSE_FLAG_ACK = 1;

    /** {@code node} means to leave. */
    record Leave(long lTime, String node, boolean prune) implements SerfMessage {}

    /** {@code node} joined. */
    record Join(long lTime, String node) implements SerfMessage {}

    /** A user event; {@code cc} says that only the newest event of this name matters. */
    record UserEvent(long lTime, String name, @Nullable Bytes payload, boolean cc) implements SerfMessage {}

    /**
     * A query to all members.
     *
     * @param filters null for none, see {@link QueryFilter}
     * @param timeoutNanos how long the asker collects answers, nanoseconds
     */
    record Query(
            long lTime,
            long id,
            @Nullable Bytes addr,
            int port,
            String sourceNode,
            @Nullable List<Bytes> filters,
            long flags,
            int relayFactor,
            long timeoutNanos,
            String name,
            @Nullable Bytes payload)
            implements SerfMessage {}

    /** An answer, or an acknowledgement. */
    record QueryResponse(
            long lTime,
            long id,
            String from,
            long flags,
            @Nullable Bytes payload) implements SerfMessage {}

    /** A node's record of the member with a disputed name; the name is empty if the node does not know it. */
    record ConflictResponse(
            String name,
            @Nullable Bytes addr,
            int port,
            @Nullable Map<String, String> tags,
            long status,
            int protocolMin,
            int protocolMax,
            int protocolCur,
            int delegateMin,
            int delegateMax,
            int delegateCur)
            implements SerfMessage {}

    /** The key to install, use or remove; empty to list. */
    record KeyRequest(@Nullable Bytes key) implements SerfMessage {}

    /** The outcome of a {@link KeyRequest}; keys in base64. */
    record KeyResponse(
            boolean result, String message, @Nullable List<String> keys, String primaryKey) implements SerfMessage {}

    /** A message to be passed on; it starts with its Serf type byte. */
    record Relay(RelayHeader header, Bytes message) implements SerfMessage {}

    record RelayHeader(Endpoint destAddr, String destName) {}

    /** An address in Go's form. */
    record Endpoint(@Nullable Bytes ip, long port, String zone) {}

    /** The whole message in the dialect that every release reads. */
    default Bytes encoded() {
        return encoded(Dialect.GOSSIP);
    }

    default Bytes encoded(Dialect dialect) {
        MsgPackWriter to = new MsgPackWriter(dialect).octet(TYPES.indexOf(getClass()));
        if (this instanceof Relay(RelayHeader header, Bytes message))
            Records.write(header, to).raw(message);
        else if (this instanceof ConflictResponse unknown && Records.isEmpty(unknown)) to.nil();
        else Records.write(this, to);
        return to.toBytes();
    }

    /**
     * Reads a message with its type byte.
     *
     * @throws MalformedMessageException if it is none
     */
    static SerfMessage decode(Bytes bytes) {
        MsgPackReader in = new MsgPackReader(bytes);
        int type = in.octet();
        if (type >= TYPES.size()) throw new MalformedMessageException("unknown Serf message type " + type, 0);
        Class<? extends SerfMessage> kind = TYPES.get(type);
        if (kind != Relay.class) return Records.read(kind, in);
        return new Relay(Records.read(RelayHeader.class, in), in.raw(in.remaining()));
    }

    /** Whether {@code bytes} begin like a message of this kind. */
    static boolean is(Class<? extends SerfMessage> kind, @Nullable Bytes bytes) {
        return bytes != null && bytes.size() > 0 && bytes.at(0) == TYPES.indexOf(kind);
    }

    /** Reads a message if it is of this kind, else returns null; throws as {@link #decode(Bytes)}. */
    static <M extends SerfMessage> @Nullable M decode(@Nullable Bytes bytes, Class<M> kind) {
        return bytes != null && is(kind, bytes) ? kind.cast(decode(bytes)) : null;
    }
}
