package dev.grapevine.rpc;

import dev.grapevine.membership.Member;
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Fields;
import dev.grapevine.wire.MalformedPacketException;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * A frame between two members. Each member numbers its frames to the other and confirms the frames it receives. So a
 * frame counts once, even if the stream that carried it broke.
 *
 * @param from the sender's name
 * @param session the sender's, in which {@code number} counts
 * @param to the receiver's, in which {@code taken} counts
 * @param byStream whether the frame travels by stream; then its confirmation does so too
 * @param number of this frame, from 1; 0 if it only confirms
 * @param taken the largest number that the sender received from the receiver
 */
public record CallMessage(
        String from, Session session, Session to, boolean byStream, long number, long taken, Body body)
        implements Encodable {
    /** Most bytes of the payload of a call or an answer. */
    public static final int MAX_PAYLOAD_BYTES = 16 << 20;

    /** Most bytes of a handler's name in UTF-8. */
    public static final int MAX_HANDLER_BYTES = 128;

    /** Most bytes of a key in UTF-8. */
    public static final int MAX_KEY_BYTES = 1024;

    private static final int MAX_TIMEOUT_MILLIS = 3_600_000;

    /** The contents of a frame. */
    public sealed interface Body {
        /** Only confirms, or replaces contents that nobody needs any more. */
        record Empty() implements Body {}

        /**
         * @param key whose owner is called; empty if the caller named the member
         * @param timeoutMillis the caller's remaining time
         */
        record Call(long id, String handler, String key, int timeoutMillis, byte[] payload) implements Body {}

        /** @param outcome one that the called member decides */
        record Reply(long id, Outcome outcome, byte[] payload) implements Body {}
    }

    private static final Session SESSION = new Session(0, 0);
    private static final byte[] NOTHING = {};
    private static final List<Body> BODIES = List.of(
            new Body.Empty(), new Body.Call(0, "", "", 0, NOTHING), new Body.Reply(0, Outcome.ANSWERED, NOTHING));
    private static final List<Outcome> DECIDED = List.of(Outcome.values()).subList(0, Outcome.NOT_OWNER.ordinal() + 1);

    @Override
    public CallMessage pass(Fields f) {
        String sender = f.text(from, 1, Member.MAX_NAME_BYTES);
        Session theirs = session.pass(f);
        Session ours = to.pass(f);
        boolean stream = f.flag(byStream);
        long frame = f.varint(number);
        long confirmed = f.varint(taken);
        Body contents = pass(f.kind(body, BODIES), f);
        return f.reads() ? new CallMessage(sender, theirs, ours, stream, frame, confirmed, contents) : this;
    }

    private static Body pass(Body body, Fields f) {
        return switch (body) {
            case Body.Empty empty -> empty;
            case Body.Call(long id, String handler, String key, int timeoutMillis, byte[] payload) ->
                new Body.Call(
                        f.varint(id),
                        f.text(handler, 1, MAX_HANDLER_BYTES),
                        f.text(key, 0, MAX_KEY_BYTES),
                        f.varint(timeoutMillis, 0, MAX_TIMEOUT_MILLIS),
                        f.bytes(payload, MAX_PAYLOAD_BYTES));
            case Body.Reply(long id, Outcome outcome, byte[] payload) ->
                new Body.Reply(f.varint(id), f.one(outcome, DECIDED), f.bytes(payload, MAX_PAYLOAD_BYTES));
        };
    }

    /**
     * Reads one message.
     *
     * @throws MalformedPacketException if these bytes are no message
     */
    public static CallMessage decode(ByteBuffer from) {
        return new CallMessage("", SESSION, SESSION, false, 0, 0, BODIES.getFirst()).pass(Fields.from(from));
    }
}
