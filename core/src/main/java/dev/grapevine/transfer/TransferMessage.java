package dev.grapevine.transfer;

import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Fields;
import java.util.List;

/** Messages about contents. A protocol that fetches contents sends these inside its own messages. */
public sealed interface TransferMessage extends Encodable {
    /**
     * Requests {@code count} chunks from {@code first} on.
     *
     * @param hashes whether to send the hashes of all chunks as well
     */
    record Ask(ContentId id, int first, int count, boolean hashes) implements TransferMessage {}

    /** The hashes of all chunks, one after another. */
    record Hashes(ContentId id, byte[] hashes) implements TransferMessage {}

    record Chunk(ContentId id, int index, byte[] bytes) implements TransferMessage {}

    /** The sender neither has the content nor fetches it. */
    record Absent(ContentId id) implements TransferMessage {}

    /** An example of each message, in the order of their types on the wire. */
    final class Examples {
        private static final List<TransferMessage> ALL = List.of(
                new Ask(ContentId.NONE, 0, 0, false),
                new Hashes(ContentId.NONE, new byte[0]),
                new Chunk(ContentId.NONE, 0, new byte[0]),
                new Absent(ContentId.NONE));
    }

    /** The id of the content. */
    ContentId id();

    @Override
    default TransferMessage visitFields(Fields f) {
        TransferMessage message = f.typeTag(this, Examples.ALL);
        ContentId id = message.id().pass(f);
        return switch (message) {
            case Ask ask -> {
                int first = f.varint(ask.first(), 0, id.chunks() - 1);
                yield new Ask(id, first, f.varint(ask.count(), 0, id.chunks() - first), f.flag(ask.hashes()));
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
