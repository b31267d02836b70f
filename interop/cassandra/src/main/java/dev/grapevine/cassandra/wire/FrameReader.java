package dev.grapevine.cassandra.wire;

import dev.grapevine.wire.MalformedPacketException;
import dev.grapevine.wire.MalformedPacketException.Reason;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import net.jpountz.lz4.LZ4Exception;
import net.jpountz.lz4.LZ4Factory;
import net.jpountz.lz4.LZ4SafeDecompressor;

/**
 * Decodes the messages of one connection from arbitrarily split input ({@code net/FrameDecoder.java} and {@code
 * InboundMessageHandler}). A frame holds either whole messages or a fragment of a large one.
 */
public final class FrameReader {
    private static final LZ4SafeDecompressor LZ4 = LZ4Factory.safeInstance().safeDecompressor();
    private static final int LZ4_HEADER = 8;
    private static final int INITIAL_BUFFER_BYTES = 1 << 10;

    private final Framing framing;
    private final int maxMessageBytes;
    private ByteBuffer received = ByteBuffer.allocate(INITIAL_BUFFER_BYTES);
    private ByteArrayOutputStream large = new ByteArrayOutputStream();
    private long largeMissing; // bytes still expected for the large message
    private boolean largeCorrupt;
    private long corruptFrames;

    /** Creates a reader that fails on a message longer than {@code maxMessageBytes}. */
    public FrameReader(Framing framing, int maxMessageBytes) {
        this.framing = framing;
        this.maxMessageBytes = maxMessageBytes;
    }

    /** Returns the number of frames skipped because of a checksum mismatch. */
    public long corruptFrames() {
        return corruptFrames;
    }

    /** Returns the bytes buffered for incomplete messages. */
    public int bufferedBytes() {
        return received.position() + large.size();
    }

    /**
     * Consumes {@code bytes} and passes on each complete message.
     *
     * @throws MalformedPacketException if framing is lost and the connection must be closed
     */
    public void read(ByteBuffer bytes, Consumer<Message> messages) {
        if (received.remaining() < bytes.remaining())
            received = ByteBuffer.allocate(Math.max(2 * received.capacity(), received.position() + bytes.remaining()))
                    .put(received.flip());
        received.put(bytes).flip();
        boolean more = true;
        while (more) more = frame(messages);
        received.compact();
        // Shrink the buffer: thousands of connections may be open, and most have carried a large frame.
        if (received.position() == 0 && received.capacity() > INITIAL_BUFFER_BYTES)
            received = ByteBuffer.allocate(INITIAL_BUFFER_BYTES);
    }

    /** Reads one frame; returns false if it is incomplete. */
    private boolean frame(Consumer<Message> messages) {
        int start = received.position();
        int headerBytes = framing == Framing.LZ4 ? LZ4_HEADER : FrameWriter.HEADER;
        if (received.remaining() < headerBytes) return false;
        long header = littleEndian(start, headerBytes - 3);
        if (littleEndian(start + headerBytes - 3, 3) != Checksums.crc24(header, headerBytes - 3))
            throw new MalformedPacketException(Reason.BAD_CHECKSUM, start);
        int size = (int) header & FrameWriter.MAX_PAYLOAD;
        int trailerBytes = framing == Framing.UNPROTECTED ? 0 : FrameWriter.TRAILER;
        if (received.remaining() < headerBytes + size + trailerBytes) return false;
        int offset = start + headerBytes;
        received.position(offset + size + trailerBytes);
        boolean intact =
                trailerBytes == 0 || (int) littleEndian(offset + size, 4) == Checksums.crc32(received, offset, size);
        int uncompressedSize = framing == Framing.LZ4 ? (int) (header >>> 17) & FrameWriter.MAX_PAYLOAD : 0;
        boolean selfContained = (header >>> (framing == Framing.LZ4 ? 34 : 17) & 1) == 1;
        if (!intact) onCorruptFrame(selfContained, uncompressedSize == 0 ? size : uncompressedSize, start);
        else {
            ByteBuffer payload =
                    uncompressedSize == 0 ? received.slice(offset, size) : decompress(offset, size, uncompressedSize);
            if (selfContained) readMessages(payload, messages);
            else readFragment(payload, messages);
        }
        return true;
    }

    private long littleEndian(int offset, int count) {
        long value = 0;
        for (int i = count - 1; i >= 0; i--) value = value << 8 | received.get(offset + i) & 0xFF;
        return value;
    }

    private ByteBuffer decompress(int offset, int size, int uncompressedSize) {
        byte[] payload = new byte[uncompressedSize];
        try {
            int count = LZ4.decompress(received.array(), offset, size, payload, 0, uncompressedSize);
            if (count == uncompressedSize) return ByteBuffer.wrap(payload);
        } catch (LZ4Exception e) {
            // handled like a size mismatch
        }
        throw new MalformedPacketException(Reason.BAD_VALUE, offset);
    }

    private void onCorruptFrame(boolean selfContained, int size, int offset) {
        corruptFrames++;
        if (selfContained) return;
        if (largeMissing < size) throw new MalformedPacketException(Reason.BAD_CHECKSUM, offset);
        largeCorrupt = true;
        largeMissing -= size;
        if (largeMissing == 0) resetLarge();
    }

    private void readMessages(ByteBuffer payload, Consumer<Message> messages) {
        if (largeMissing > 0) throw new MalformedPacketException(Reason.BAD_VALUE, 0);
        while (payload.hasRemaining()) messages.accept(Message.decode(payload));
    }

    private void readFragment(ByteBuffer payload, Consumer<Message> messages) {
        if (largeMissing == 0) {
            largeMissing = Message.size(payload);
            if (largeMissing > maxMessageBytes) throw new MalformedPacketException(Reason.TOO_LARGE, 0);
        }
        if (payload.remaining() > largeMissing) throw new MalformedPacketException(Reason.TOO_LARGE, 0);
        largeMissing -= payload.remaining();
        if (!largeCorrupt) large.write(payload.array(), payload.arrayOffset(), payload.remaining());
        if (largeMissing > 0) return;
        boolean usable = !largeCorrupt;
        ByteBuffer message = ByteBuffer.wrap(large.toByteArray());
        resetLarge();
        if (usable) messages.accept(Message.decode(message));
    }

    private void resetLarge() {
        large = new ByteArrayOutputStream(); // reset() would keep the array, which bufferedBytes() does not count
        largeCorrupt = false;
    }
}
