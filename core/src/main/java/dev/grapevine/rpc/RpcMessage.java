package dev.grapevine.rpc;

import dev.grapevine.membership.Member;
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Fields;
import dev.grapevine.wire.Headers;
import dev.grapevine.wire.MalformedPacketException;
import dev.grapevine.wire.NamesSender;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * An RPC frame. Frames carry sequence numbers and cumulative acks, so each is processed once even if it is
 * retransmitted after a stream failure.
 *
 * @param from the sender's name
 * @param session the sender's session, which scopes {@code sequence}
 * @param to the receiver's session, which scopes {@code ack}
 * @param isReliable whether the frame is sent with reliable delivery; if so, its ack is too
 * @param sequence of this frame, from 1; 0 for a bare ack
 * @param ack the highest sequence that the sender has accepted from the receiver
 */
public record RpcMessage(
        String from, Session session, Session to, boolean isReliable, long sequence, long ack, Body body)
        implements Encodable, NamesSender {
    /** Maximum payload size of a request or response. */
    public static final int MAX_PAYLOAD_BYTES = 16 << 20;

    /** Maximum size in bytes of a handler's name in UTF-8. */
    public static final int MAX_HANDLER_BYTES = 128;

    /** Maximum size in bytes of a key in UTF-8. */
    public static final int MAX_KEY_BYTES = 1024;

    private static final int MAX_TIMEOUT_MILLIS = 3_600_000;

    /** The contents of a frame. */
    public sealed interface Body {
        /** A bare ack, or the placeholder for an expired body. */
        record Empty() implements Body {}

        /**
         * A request.
         *
         * @param key whose owner is addressed; empty if the request is addressed by member name
         * @param timeoutMillis time until the caller's deadline
         * @param depth see {@link RpcCommand.Request#depth}
         * @param headers see {@link Headers}; a trailing field, which is left out if empty
         */
        record Request(
                long id, String handler, String key, int timeoutMillis, int depth, byte[] payload, byte[] headers)
                implements Body {}

        /** A response; {@code status} is one of those that the callee can decide. */
        record Response(long id, RpcStatus status, byte[] payload) implements Body {}
    }

    private static final Session SESSION = new Session(0, 0);
    private static final byte[] NO_BYTES = {};
    private static final List<Body> BODIES = List.of(
            new Body.Empty(),
            new Body.Request(0, "", "", 0, 0, NO_BYTES, Headers.NONE),
            new Body.Response(0, RpcStatus.OK, NO_BYTES));
    private static final List<RpcStatus> WIRE_STATUSES =
            List.of(RpcStatus.values()).subList(0, RpcStatus.NOT_OWNER.ordinal() + 1);

    @Override
    public RpcMessage visitFields(Fields f) {
        String sender = f.string(from, 1, Member.MAX_NAME_BYTES);
        Session senderSession = session.visitFields(f);
        Session receiverSession = to.visitFields(f);
        boolean reliable = f.flag(isReliable);
        long frameSequence = f.varint(sequence);
        long acked = f.varint(ack);
        // An unknown body still has a sequence number, for which the later frames wait.
        Body type = Fields.readKnown(() -> f.typeTag(body, BODIES));
        Body visitedBody = type == null ? new Body.Empty() : visitBody(type, f);
        return f.isReading()
                ? new RpcMessage(sender, senderSession, receiverSession, reliable, frameSequence, acked, visitedBody)
                : this;
    }

    private static Body visitBody(Body body, Fields f) {
        return switch (body) {
            case Body.Empty empty -> empty;
            case Body.Request(
                    long id,
                    String handler,
                    String key,
                    int timeoutMillis,
                    int depth,
                    byte[] payload,
                    byte[] headers) ->
                new Body.Request(
                        f.varint(id),
                        f.string(handler, 1, MAX_HANDLER_BYTES),
                        f.string(key, 0, MAX_KEY_BYTES),
                        f.varint(timeoutMillis, 0, MAX_TIMEOUT_MILLIS),
                        f.varint(depth, 0, Integer.MAX_VALUE),
                        f.bytes(payload, MAX_PAYLOAD_BYTES),
                        Headers.visitTrailing(headers, f));
            case Body.Response(long id, RpcStatus status, byte[] payload) ->
                new Body.Response(
                        f.varint(id),
                        f.enumValue(status, WIRE_STATUSES, RpcStatus.FAILED),
                        f.bytes(payload, MAX_PAYLOAD_BYTES));
        };
    }

    /**
     * Reads one message.
     *
     * @throws MalformedPacketException if the bytes are not a valid message
     */
    public static RpcMessage decode(ByteBuffer from) {
        return new RpcMessage("", SESSION, SESSION, false, 0, 0, BODIES.getFirst()).visitFields(Fields.reader(from));
    }

    @Override
    public String senderName() {
        return from;
    }
}
