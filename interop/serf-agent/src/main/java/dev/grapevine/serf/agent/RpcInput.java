package dev.grapevine.serf.agent;

import dev.grapevine.serf.msgpack.MalformedMessageException;
import dev.grapevine.serf.msgpack.MsgPackReader;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.function.Function;

/** Reads MessagePack objects from an unframed stream, blocking for missing bytes up to a size limit. */
final class RpcInput {
    private final InputStream in;
    private int maxBytes;
    private byte[] bytes = new byte[4096];
    private int from;
    private int to;

    /**
     * Creates a reader.
     *
     * @param maxBytes the maximum size of one object, {@code > 0}
     */
    RpcInput(InputStream in, int maxBytes) {
        this.in = in;
        this.maxBytes = maxBytes;
    }

    /** Changes the maximum size of one object. */
    void setMaxBytes(int maxBytes) {
        this.maxBytes = maxBytes;
    }

    /**
     * Decodes the next object. {@code read} is retried from the start whenever more bytes arrive, so it must have no
     * side effects until it succeeds.
     *
     * @throws EOFException if the stream ends before the object does
     * @throws MalformedMessageException if the object is malformed or too large
     */
    <T> T next(Function<MsgPackReader, T> read) throws IOException {
        while (true) {
            MsgPackReader reader = new MsgPackReader(ByteBuffer.wrap(bytes, from, to - from));
            try {
                T value = read.apply(reader);
                from += reader.offset();
                return value;
            } catch (MalformedMessageException truncated) {
                if (!truncated.isTruncated()) throw truncated;
                if (truncated.neededBytes() > maxBytes)
                    throw new MalformedMessageException("more than " + maxBytes + " bytes", truncated.offset());
                fill(truncated.neededBytes());
            }
        }
    }

    /** Blocks until {@code needed} bytes are buffered. */
    private void fill(int needed) throws IOException {
        if (from > 0) {
            System.arraycopy(bytes, from, bytes, 0, to - from);
            to -= from;
            from = 0;
        }
        while (to < needed) {
            // Grow with the bytes received, never with a declared length.
            if (to == bytes.length)
                bytes = Arrays.copyOf(bytes, Math.min(2 * bytes.length, Math.max(maxBytes, to + 1)));
            int count = in.read(bytes, to, bytes.length - to);
            if (count < 0) throw new EOFException("connection closed by peer");
            to += count;
        }
    }
}
