package dev.grapevine.stack;

import dev.grapevine.swim.Message;
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Wire;
import java.nio.ByteBuffer;
import java.util.function.ObjIntConsumer;

/**
 * A message with its type. The body of a packet is a sequence of these: the type, the length of the rest as a varint,
 * and the fields. The types of a protocol's messages are its number, those of membership lie below.
 */
public record TypedMessage(int type, Encodable message) {
    static TypedMessage of(Message message) {
        return new TypedMessage(message.type(), message);
    }

    int sizeBytes() {
        return sizeBytes(message.sizeBytes());
    }

    /** The size of a message whose fields take that many bytes. */
    static int sizeBytes(int fieldBytes) {
        return 1 + Wire.varintSize(fieldBytes) + fieldBytes;
    }

    void put(ByteBuffer into) {
        Wire.putVarint(into.put((byte) type), message.sizeBytes());
        message.encode(into);
    }

    /**
     * Passes the fields and the type of each message to {@code each}. Until that returns, the buffer ends with the
     * fields. Unknown fields of a newer version are skipped.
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
