package dev.grapevine.topic;

import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Fields;
import dev.grapevine.wire.Wire;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The messages of one batch in one array, which is stored, sent and delivered as it is. A single message is the array
 * itself; several each have a varint length before them.
 *
 * @param count {@code >= 1}
 * @param bytes must not be modified
 */
public record Messages(int count, byte[] bytes) implements Encodable {
    /** The size of a full batch. A larger message is a batch of its own. */
    public static final int MAX_BATCH_BYTES = 64 << 10;

    private static final int MAX_LENGTH_BYTES = 3;

    /** Returns a single message, without copying it. */
    public static Messages of(byte[] message) {
        return new Messages(1, message);
    }

    /** Returns a cursor before the first message. */
    public Cursor cursor() {
        return new Cursor(this);
    }

    @Override
    public Messages visitFields(Fields f) {
        int visitedCount = f.varint(count, 1, MAX_BATCH_BYTES);
        byte[] visited = f.bytes(bytes, visitedCount == 1 ? TopicMessage.MAX_BYTES : MAX_BATCH_BYTES);
        if (!f.isReading()) return this;
        if (visitedCount > 1) {
            ByteBuffer rest = ByteBuffer.wrap(visited);
            for (int i = 0; i < visitedCount; i++) {
                int length = (int) Wire.varint(rest, MAX_BATCH_BYTES);
                Wire.require(rest, length);
                rest.position(rest.position() + length);
            }
            f.check(!rest.hasRemaining());
        }
        return new Messages(visitedCount, visited);
    }

    /** Reads the messages in order. */
    public static final class Cursor {
        private final boolean isSingle;
        private final ByteBuffer rest;

        private Cursor(Messages messages) {
            isSingle = messages.count == 1;
            rest = ByteBuffer.wrap(messages.bytes);
        }

        /** Returns a copy of the next message. Call it at most {@link Messages#count} times. */
        public byte[] next() {
            int length = isSingle ? rest.remaining() : (int) Wire.varint(rest);
            int start = rest.position();
            rest.position(start + length);
            return Arrays.copyOfRange(rest.array(), start, start + length);
        }
    }

    /** Collects copies of messages until the batch is full. */
    public static final class Builder {
        private static final int GROWTH = 8; // few steps, because each one copies

        private final byte[] first;
        private @Nullable ByteBuffer buffer; // null while there is only one
        private int count = 1;

        /** Starts a batch with a message of any size. */
        public Builder(byte[] first) {
            this.first = first.clone();
        }

        /** Adds a message, unless it does not fit. */
        public boolean add(byte[] message) {
            int usedBytes = buffer == null ? MAX_LENGTH_BYTES + first.length : buffer.position();
            long neededBytes = (long) usedBytes + MAX_LENGTH_BYTES + message.length;
            if (neededBytes > MAX_BATCH_BYTES) return false;
            if (buffer == null || buffer.capacity() < neededBytes) {
                ByteBuffer grown = ByteBuffer.allocate((int) Math.min(GROWTH * neededBytes, MAX_BATCH_BYTES));
                if (buffer == null) put(grown, first);
                else grown.put(buffer.flip());
                buffer = grown;
            }
            put(buffer, message);
            count++;
            return true;
        }

        private static void put(ByteBuffer to, byte[] message) {
            Wire.putVarint(to, message.length);
            to.put(message);
        }

        /** Returns the messages added so far. */
        public Messages build() {
            return new Messages(count, buffer == null ? first : Arrays.copyOf(buffer.array(), buffer.position()));
        }
    }
}
