package dev.grapevine.transfer;

import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Fields;
import java.util.List;

/** The messages of chunked transfers. A protocol that uses them wraps them in its own messages. */
public sealed interface TransferMessage extends Encodable {
    /**
     * Requests {@code count} chunks from {@code first} on.
     *
     * @param hashes whether to send the hashes of all chunks as well
     */
    record Request(ContentId id, int first, int count, boolean hashes) implements TransferMessage {}

    /** The hashes of all chunks, one after another. */
    record Hashes(ContentId id, byte[] hashes) implements TransferMessage {}

    record Chunk(ContentId id, int index, byte[] bytes) implements TransferMessage {}

    /** The sender neither has the content nor fetches it. */
    record Absent(ContentId id) implements TransferMessage {}

    /** One prototype per message, in wire type order. */
    final class Examples {
        private static final List<TransferMessage> ALL = List.of(
                new Request(ContentId.NONE, 0, 0, false),
                new Hashes(ContentId.NONE, new byte[0]),
                new Chunk(ContentId.NONE, 0, new byte[0]),
                new Absent(ContentId.NONE));
    }

    /** Returns the id of the content. */
    ContentId id();

    @Override
    default TransferMessage visitFields(Fields f) {
        TransferMessage message = f.typeTag(this, Examples.ALL);
        ContentId id = message.id().visitFields(f);
        return switch (message) {
            case Request request -> {
                int first = f.varint(request.first(), 0, id.chunks() - 1);
                yield new Request(
                        id, first, f.varint(request.count(), 0, id.chunks() - first), f.flag(request.hashes()));
            }
            case Hashes hashes -> new Hashes(id, f.raw(hashes.hashes(), ContentId.HASH_BYTES * id.chunks()));
            case Chunk chunk -> {
                int index = f.varint(chunk.index(), 0, id.chunks() - 1);
                yield new Chunk(id, index, f.raw(chunk.bytes(), id.chunkBytes(index)));
            }
            case Absent absent -> new Absent(id);
        };
    }
}
