package dev.grapevine.cassandra.wire;

import dev.grapevine.core.Address;
import dev.grapevine.wire.Wire;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * An internode message ({@code net/Message.java}): id, creation time, expiry, verb, flags, parameters, payload size and
 * payload. All integers are unsigned vints except the four-byte creation time.
 *
 * @param id a response repeats the id of its request
 * @param createdMillis the low 32 bits of the sender's wall clock
 * @param expiresMillis the time to live, counted from creation
 * @param verb see {@link Verb}
 * @param flags bit 0 requests a response on failure too
 * @param respondTo where responses go, if not to the sender
 * @param payload for a decoded message, only valid during the callback
 */
public record Message(
        long id,
        int createdMillis,
        long expiresMillis,
        int verb,
        int flags,
        @Nullable Address respondTo,
        ByteBuffer payload) {
    private static final int RESPOND_TO = 1;
    private static final int MAX_PARAMETERS = 64;
    private static final ByteBuffer EMPTY = ByteBuffer.allocate(0);

    /** Creates a message without parameters. */
    public static Message of(long id, long createdMillis, long expiresMillis, int verb, byte[] payload) {
        return new Message(id, (int) createdMillis, expiresMillis, verb, 0, null, ByteBuffer.wrap(payload));
    }

    static Message decode(ByteBuffer in) {
        Header header = header(in);
        Wire.require(in, header.payloadBytes);
        ByteBuffer payload = in.slice(in.position(), header.payloadBytes);
        in.position(in.position() + header.payloadBytes);
        Message empty = header.message;
        return new Message(
                empty.id, empty.createdMillis, empty.expiresMillis, empty.verb, empty.flags, empty.respondTo, payload);
    }

    /** Returns the size of the message at the buffer's position, without consuming it. */
    static long size(ByteBuffer buffer) {
        ByteBuffer in = buffer.duplicate();
        int payloadBytes = header(in).payloadBytes;
        return (long) in.position() - buffer.position() + payloadBytes;
    }

    private record Header(Message message, int payloadBytes) {}

    private static Header header(ByteBuffer in) {
        long id = Fields.vint(in);
        int created = Wire.i32(in);
        long expires = Fields.vint(in);
        int verb = Fields.vint(in, Integer.MAX_VALUE);
        int flags = (int) Fields.vint(in);
        Address respondTo = null;
        for (int i = Fields.vint(in, MAX_PARAMETERS); i > 0; i--) {
            long type = Fields.vint(in);
            int size = Fields.vint(in, in.remaining());
            Wire.require(in, size);
            ByteBuffer value = in.slice(in.position(), size);
            in.position(in.position() + size);
            if (type == RESPOND_TO) respondTo = Fields.address(value);
        }
        int payloadBytes = Fields.vint(in, Integer.MAX_VALUE);
        return new Header(new Message(id, created, expires, verb, flags, respondTo, EMPTY), payloadBytes);
    }

    /** Encodes the message in {@link Framing#CRC} frames. */
    public ByteBuffer encode() {
        int size = 4 + Fields.vintSize(id) + Fields.vintSize(expiresMillis) + Fields.vintSize(verb);
        size += Fields.vintSize(flags) + 1 + Fields.vintSize(payload.remaining()) + payload.remaining();
        ByteBuffer bytes = ByteBuffer.allocate(size);
        Fields.putVint(bytes, id);
        bytes.putInt(createdMillis);
        Fields.putVint(bytes, expiresMillis);
        Fields.putVint(bytes, verb);
        Fields.putVint(bytes, flags);
        Fields.putVint(bytes, 0);
        Fields.putVint(bytes, payload.remaining());
        return FrameWriter.of(bytes.put(payload.duplicate()).flip());
    }
}
