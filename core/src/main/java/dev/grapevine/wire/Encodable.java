package dev.grapevine.wire;

import java.nio.ByteBuffer;

/** A message that describes its own layout. */
public interface Encodable {
    /**
     * Passes the fields of this message in their order on the wire. Returns this message, or the one that was read
     * instead.
     */
    Encodable visitFields(Fields f);

    /** The exact number of bytes that {@link #encode} writes. */
    default int sizeBytes() {
        return Fields.sizer().sizeOf(this);
    }

    /** Writes this message at the position of {@code into}, which has room for {@link #sizeBytes} bytes. */
    default void encode(ByteBuffer into) {
        visitFields(Fields.writer(into));
    }
}
