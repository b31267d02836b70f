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
 * Reads the messages of one link, from bytes in pieces of any size ({@code net/FrameDecoder.java} and {@code
 * InboundMessageHandler}). A frame holds either whole messages or a piece of a large one.
 */
public final class FrameReader {
    private static final LZ4SafeDecompressor LZ4 = LZ4Factory.safeInstance().safeDecompressor();
    private static final int LZ4_HEADER = 8;
    private static final int SMALL = 1 << 10;

    private final Framing framing;
    private final int maxMessageBytes;
    private ByteBuffer received = ByteBuffer.allocate(SMALL);
    private final ByteArrayOutputStream large = new ByteArrayOutputStream();
    private long largeMissing; // bytes of the large message that have not arrived
    private boolean largeDamaged;
    private long damaged;

    /** @param maxMessageBytes a longer message ends the link */
    public FrameReader(Framing framing, int maxMessageBytes) {
        this.framing = framing;
        this.maxMessageBytes = maxMessageBytes;
    }

    /** Messages and frames that were skipped because their checksum was wrong. */
    public long damaged() {
        return damaged;
    }

    /** Bytes that wait for the rest of their message. */
    public int waitingBytes() {
        return received.position() + large.size();
    }

    /**
     * Reads on, and passes on each message that is complete.
     *
     * @throws MalformedPacketException if the link has to be closed, since nobody knows where the next frame begins
     */
    public void read(ByteBuffer bytes, Consumer<Message> messages) {
        if (received.remaining() < bytes.remaining())
            received = ByteBuffer.allocate(Math.max(2 * received.capacity(), received.position() + bytes.remaining()))
                    .put(received.flip());
        received.put(bytes).flip();
        boolean more = true;
        while (more) more = frame(messages);
        received.compact();
        // Thousands of links may be open, and most have sent one large frame at some time.
        if (received.position() == 0 && received.capacity() > SMALL) received = ByteBuffer.allocate(SMALL);
    }

    /** Reads one frame; returns false if it has not arrived yet. */
    private boolean frame(Consumer<Message> messages) {
        int start = received.position();
        int headerBytes = framing == Framing.LZ4 ? LZ4_HEADER : Frames.HEADER;
        if (received.remaining() < headerBytes) return false;
        long header = littleEndian(start, headerBytes - 3);
        if (littleEndian(start + headerBytes - 3, 3) != Checksums.crc24(header, headerBytes - 3))
            throw new MalformedPacketException(Reason.BAD_CHECKSUM, start);
        int size = (int) header & Frames.MAX_PAYLOAD;
        int trailerBytes = framing == Framing.UNPROTECTED ? 0 : Frames.TRAILER;
        if (received.remaining() < headerBytes + size + trailerBytes) return false;
        int at = start + headerBytes;
        received.position(at + size + trailerBytes);
        boolean intact = trailerBytes == 0 || (int) littleEndian(at + size, 4) == Checksums.crc32(received, at, size);
        int unpacked = framing == Framing.LZ4 ? (int) (header >>> 17) & Frames.MAX_PAYLOAD : 0;
        boolean selfContained = (header >>> (framing == Framing.LZ4 ? 34 : 17) & 1) == 1;
        if (!intact) damaged(selfContained, unpacked == 0 ? size : unpacked, start);
        else {
            ByteBuffer payload = unpacked == 0 ? received.slice(at, size) : unpack(at, size, unpacked);
            if (selfContained) whole(payload, messages);
            else piece(payload, messages);
        }
        return true;
    }

    private long littleEndian(int at, int count) {
        long value = 0;
        for (int i = count - 1; i >= 0; i--) value = value << 8 | received.get(at + i) & 0xFF;
        return value;
    }

    private ByteBuffer unpack(int at, int size, int unpacked) {
        byte[] payload = new byte[unpacked];
        try {
            int count = LZ4.decompress(received.array(), at, size, payload, 0, unpacked);
            if (count == unpacked) return ByteBuffer.wrap(payload);
        } catch (LZ4Exception malformed) {
            // as if the size were wrong
        }
        throw new MalformedPacketException(Reason.BAD_VALUE, at);
    }

    private void damaged(boolean selfContained, int size, int at) {
        damaged++;
        if (selfContained) return;
        if (largeMissing < size) throw new MalformedPacketException(Reason.BAD_CHECKSUM, at);
        largeDamaged = true;
        largeMissing -= size;
        if (largeMissing == 0) forgetLarge();
    }

    private void whole(ByteBuffer payload, Consumer<Message> messages) {
        if (largeMissing > 0) throw new MalformedPacketException(Reason.BAD_VALUE, 0);
        while (payload.hasRemaining()) messages.accept(Message.decode(payload));
    }

    private void piece(ByteBuffer payload, Consumer<Message> messages) {
        if (largeMissing == 0) {
            largeMissing = Message.size(payload);
            if (largeMissing > maxMessageBytes) throw new MalformedPacketException(Reason.TOO_LARGE, 0);
        }
        if (payload.remaining() > largeMissing) throw new MalformedPacketException(Reason.TOO_LARGE, 0);
        largeMissing -= payload.remaining();
        if (!largeDamaged) large.write(payload.array(), payload.arrayOffset(), payload.remaining());
        if (largeMissing > 0) return;
        boolean usable = !largeDamaged;
        ByteBuffer message = ByteBuffer.wrap(large.toByteArray());
        forgetLarge();
        if (usable) messages.accept(Message.decode(message));
    }

    private void forgetLarge() {
        large.reset();
        largeDamaged = false;
    }
}
