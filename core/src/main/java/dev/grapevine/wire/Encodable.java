package dev.grapevine.wire;

import java.nio.ByteBuffer;

/** A message that describes its own layout. */
public interface Encodable {
    /** Visits this message's fields in wire order. Returns the decoded message when reading, otherwise an equal one. */
    Encodable visitFields(Fields f);

    /** Returns the exact number of bytes that {@link #encode} writes. */
    default int sizeBytes() {
        return Fields.sizer().sizeOf(this);
    }

    /** Writes this message at the position of {@code into}, which has room for {@link #sizeBytes} bytes. */
    default void encode(ByteBuffer into) {
        visitFields(Fields.writer(into));
    }
}
