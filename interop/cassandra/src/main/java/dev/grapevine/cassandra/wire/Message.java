package dev.grapevine.cassandra.wire;

import dev.grapevine.core.Address;
import dev.grapevine.wire.Wire;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * One message between nodes ({@code net/Message.java}): id, creation, expiry, verb, flags, a list of parameters, the
 * size of the payload, and the payload. All numbers are unsigned vints except the creation, which has four bytes.
 *
 * @param id a response repeats the id of its request
 * @param createdMillis the lowest 32 bits of the sender's wall clock
 * @param expiresMillis how long after its creation the message is still of use
 * @param verb see {@link Verb}
 * @param flags bit 0 requests an answer also for a failure
 * @param respondTo where answers go, if not to the sender
 * @param payload a reader sees these bytes only during the call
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
    private static final ByteBuffer NOTHING = ByteBuffer.allocate(0);

    /** A message without parameters. */
    public static Message of(long id, long createdMillis, long expiresMillis, int verb, byte[] payload) {
        return new Message(id, (int) createdMillis, expiresMillis, verb, 0, null, ByteBuffer.wrap(payload));
    }

    /** Reads a message. */
    static Message decode(ByteBuffer from) {
        Header header = header(from);
        Wire.require(from, header.payloadBytes);
        ByteBuffer payload = from.slice(from.position(), header.payloadBytes);
        from.position(from.position() + header.payloadBytes);
        Message empty = header.message;
        return new Message(
                empty.id, empty.createdMillis, empty.expiresMillis, empty.verb, empty.flags, empty.respondTo, payload);
    }

    /** How many bytes the message takes that begins at the buffer's position, which stays. */
    static long size(ByteBuffer begin) {
        ByteBuffer from = begin.duplicate();
        int payloadBytes = header(from).payloadBytes;
        return (long) from.position() - begin.position() + payloadBytes;
    }

    private record Header(Message message, int payloadBytes) {}

    private static Header header(ByteBuffer from) {
        long id = Fields.vint(from);
        int created = Wire.i32(from);
        long expires = Fields.vint(from);
        int verb = Fields.vint(from, Integer.MAX_VALUE);
        int flags = (int) Fields.vint(from);
        Address respondTo = null;
        for (int i = Fields.vint(from, MAX_PARAMETERS); i > 0; i--) {
            long type = Fields.vint(from);
            int size = Fields.vint(from, from.remaining());
            Wire.require(from, size);
            ByteBuffer value = from.slice(from.position(), size);
            from.position(from.position() + size);
            if (type == RESPOND_TO) respondTo = Fields.address(value);
        }
        int payloadBytes = Fields.vint(from, Integer.MAX_VALUE);
        return new Header(new Message(id, created, expires, verb, flags, respondTo, NOTHING), payloadBytes);
    }

    /** The bytes of this message in frames of a link with {@link Framing#CRC}. */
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
        return Frames.of(bytes.put(payload.duplicate()).flip());
    }
}
