package dev.grapevine.transport.engine;

import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Fields;
import dev.grapevine.wire.Wire;
import java.nio.ByteBuffer;
import java.util.function.ObjIntConsumer;

/**
 * A message with its wire type. A packet body is a sequence of these in TLV form: type, varint length, fields. A
 * protocol's messages use its number as their type; membership and the transport use the types below those.
 */
public record TypedMessage(int type, Encodable message) implements Encodable {
    private record Measured(Encodable message, int sizeBytes) implements Encodable {
        @Override
        public Encodable visitFields(Fields f) {
            return message.visitFields(f);
        }
    }

    /** Returns one that finds its size only once, since sending asks for it at several layers. */
    static TypedMessage measured(int type, Encodable message) {
        return new TypedMessage(type, new Measured(message, message.sizeBytes()));
    }

    @Override
    public int sizeBytes() {
        return sizeBytes(message.sizeBytes());
    }

    /** Returns the size of a message whose fields take that many bytes. */
    static int sizeBytes(int fieldBytes) {
        return 1 + Wire.varintSize(fieldBytes) + fieldBytes;
    }

    /** Visits the fields for writing; {@link #forEach} reads. */
    @Override
    public TypedMessage visitFields(Fields f) {
        f.u8(type);
        f.varint(message.sizeBytes());
        message.visitFields(f);
        return this;
    }

    /**
     * Passes each message's fields and type to {@code consumer}, with the buffer limited to that message. Unknown
     * trailing fields from a newer version are skipped.
     */
    public static void forEach(ByteBuffer body, ObjIntConsumer<ByteBuffer> consumer) {
        int end = body.limit();
        while (body.hasRemaining()) {
            int type = Wire.u8(body);
            int length = (int) Wire.varint(body, end);
            Wire.require(body, length);
            int next = body.position() + length;
            consumer.accept(body.limit(next), type);
            body.limit(end).position(next);
        }
    }
}
