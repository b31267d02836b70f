package dev.grapevine.state;

import dev.grapevine.internal.Recordable;
import dev.grapevine.transfer.Content;
import dev.grapevine.transfer.ContentId;
import dev.grapevine.wire.Fields;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The bytes of one value. The update of a large value carries only its id; the bytes follow in chunks. */
public final class Value implements Recordable {
    /** Maximum size of a value in bytes. */
    public static final int MAX_BYTES = 16 << 20;

    /** Larger values are transferred separately from their update. */
    public static final int INLINE_BYTES = 1024;

    private static final byte[] NONE = {};

    /** A delete in an LWW map, where it needs a timestamp to win against older writes ({@link LwwTombstones}). */
    static final Value DELETED = new Value(null, null);

    private final @Nullable ContentId id; // of a large value
    private final byte @Nullable [] bytes;
    private @Nullable Content content; // with chunk hashes; computed lazily

    private Value(@Nullable ContentId id, byte @Nullable [] bytes) {
        this.id = id;
        this.bytes = bytes;
    }

    /**
     * Wraps these bytes, which the caller must not modify afterwards.
     *
     * @throws IllegalArgumentException if there are more than {@link #MAX_BYTES}
     */
    static Value of(byte[] bytes) {
        checkSize(bytes);
        return bytes.length <= INLINE_BYTES ? new Value(null, bytes) : of(Content.of(bytes));
    }

    static void checkSize(byte[] bytes) {
        if (bytes.length > MAX_BYTES)
            throw new IllegalArgumentException(
                    "value is " + bytes.length + " bytes, the limit is " + MAX_BYTES + " (16 MiB)");
    }

    static Value of(Content content) {
        Value value = new Value(content.id(), content.bytes());
        value.content = content;
        return value;
    }

    /** Returns a large value whose bytes are missing. */
    static Value absent(ContentId id) {
        return new Value(id, null);
    }

    /** Returns a large value with bytes from storage, which has verified them; null if the length is wrong. */
    static @Nullable Value stored(ContentId id, byte @Nullable [] bytes) {
        return bytes == null || bytes.length != id.sizeBytes() ? null : new Value(id, bytes);
    }

    /** Returns the bytes, which must not be modified; empty while {@link #isPresent} is false. */
    public byte[] bytes() {
        byte[] current = bytes;
        return current == null ? NONE : current;
    }

    /** Returns the bytes of a large value, to send them to others. */
    Content content() {
        Content current = content;
        if (current == null) content = current = Content.of(bytes());
        return current;
    }

    @Override
    public List<@Nullable Object> components() {
        return Arrays.asList(id, isPresent(), bytes());
    }

    /** Visits the size, then the bytes of a small value or the hash of a large one. */
    Value visitFields(Fields f) {
        int size = f.varint(size(), 0, MAX_BYTES);
        if (size > INLINE_BYTES) {
            ContentId visited = (id == null ? ContentId.NONE : id).visitFields(f, size);
            return f.isReading() ? absent(visited) : this;
        }
        byte[] visited = f.raw(bytes(), size);
        return f.isReading() ? of(visited) : this;
    }

    boolean isDelete() {
        return id == null && bytes == null;
    }

    /** Returns whether the bytes are sent inline with their update. */
    boolean isSmall() {
        return id == null && bytes != null;
    }

    boolean isPresent() {
        return id == null || bytes != null;
    }

    public int size() {
        return id == null ? bytes().length : id.sizeBytes();
    }

    /** Returns the id of a large value; null for a small one. */
    @Nullable
    ContentId id() {
        return id;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Value value && Objects.equals(id, value.id) && Arrays.equals(bytes, value.bytes);
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(bytes) * 31 + size();
    }
}
