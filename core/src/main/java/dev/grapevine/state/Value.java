package dev.grapevine.state;

import dev.grapevine.internal.Recordable;
import dev.grapevine.wire.Fields;
import java.util.Arrays;
import java.util.List;

/** The bytes of one value. They travel with their update, whatever their size. */
public final class Value implements Recordable {
    /** Maximum size in bytes of a value that is written. */
    public static final int MAX_BYTES = 4 << 20;

    /** A delete in an LWW map, where it needs a timestamp to win against older writes ({@link LwwDeletes}). */
    static final Value DELETED = new Value(new byte[0], true);

    private final byte[] bytes;
    private final boolean isDelete;

    private Value(byte[] bytes, boolean isDelete) {
        this.bytes = bytes;
        this.isDelete = isDelete;
    }

    /** Wraps these bytes, which the caller must not modify afterwards. */
    static Value of(byte[] bytes) {
        return new Value(bytes, false);
    }

    /** Returns the bytes, which must not be modified. */
    public byte[] bytes() {
        return bytes;
    }

    @Override
    public List<Object> components() {
        return List.of(isDelete, bytes);
    }

    Value visitFields(Fields f) {
        byte[] visited = f.bytes(bytes, MAX_BYTES);
        return f.isReading() ? of(visited) : this;
    }

    public boolean isDelete() {
        return isDelete;
    }

    public int size() {
        return bytes.length;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Value value && isDelete == value.isDelete && Arrays.equals(bytes, value.bytes);
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(bytes);
    }
}
