package dev.grapevine.bitcoin;

import static dev.grapevine.bitcoin.MalformedMessageException.message;
import static dev.grapevine.bitcoin.MalformedMessageException.stream;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Frames one peer's stream into messages: 4 bytes of magic, a zero-padded 12-byte command, a u32 length, the first 4
 * bytes of the payload's double SHA-256, then the payload. It buffers at most one message and allocates only as bytes
 * arrive.
 */
final class Envelope {
    static final int MAX_BYTES = 4_000_000;
    private static final int HEADER_BYTES = 24;
    private static final int INITIAL_BUFFER_BYTES = 1_024;

    private final Network network;
    private final byte[] header = new byte[HEADER_BYTES];
    private int headerBytes;
    private String command = "";
    private int length;
    private @Nullable String skipReason; // why the payload is being skipped
    private byte[] content = {};
    private int contentBytes;

    /** Creates a decoder for the messages of {@code network}. */
    public Envelope(Network network) {
        this.network = network;
    }

    /** Encodes a message with its header. */
    public static byte[] encode(Network network, Message message) {
        Writer content = new Writer();
        Codec.write(message, content);
        byte[] payload = content.toBytes();
        if (payload.length > MAX_BYTES)
            throw new IllegalArgumentException("payload too large: " + payload.length + " bytes");
        int magic = network.magic();
        return new Writer()
                .i32(Integer.reverseBytes(magic))
                .bytes(Arrays.copyOf(Codec.command(message).getBytes(StandardCharsets.US_ASCII), 12))
                .i32(payload.length)
                .i32(Hash.of(payload).w0())
                .bytes(payload)
                .toBytes();
    }

    /** Returns whether part of a message has been received. */
    public boolean hasPartialMessage() {
        return headerBytes > 0;
    }

    /**
     * Reads the next message.
     *
     * @return null if more bytes are needed
     * @throws MalformedMessageException if the message is invalid; unless the error is fatal, the next one can be read
     */
    public @Nullable Message next(ByteBuffer bytes) {
        if (headerBytes < HEADER_BYTES) {
            int count = Math.min(HEADER_BYTES - headerBytes, bytes.remaining());
            bytes.get(header, headerBytes, count);
            headerBytes += count;
            if (headerBytes < HEADER_BYTES) return null;
            begin();
        }
        int count = Math.min(length - contentBytes, bytes.remaining());
        if (skipReason == null) {
            if (contentBytes + count > content.length)
                content = Arrays.copyOf(content, Math.min(length, Math.max(contentBytes + count, 2 * content.length)));
            bytes.get(content, contentBytes, count);
        } else {
            bytes.position(bytes.position() + count);
        }
        contentBytes += count;
        return contentBytes < length ? null : end();
    }

    private void begin() {
        Reader in = new Reader(header);
        int magic = Integer.reverseBytes(in.i32());
        if (magic != network.magic()) throw stream("it is on another network: magic " + Integer.toHexString(magic));
        byte[] name = in.bytes(12);
        int letters = 0;
        while (letters < 12 && name[letters] > ' ' && name[letters] < 127) letters++;
        command = new String(name, 0, letters, StandardCharsets.US_ASCII);
        long size = in.u32();
        if (size > MAX_BYTES) throw stream("message too large: " + size + " bytes");
        length = (int) size;
        contentBytes = 0;
        int maxBytes = Codec.maxBytes(command);
        skipReason = null;
        while (letters < 12) if (name[letters++] != 0) skipReason = "command is not zero-padded";
        if (skipReason == null && maxBytes < 0) skipReason = "";
        if (skipReason == null && length > maxBytes) skipReason = "payload too large: " + length + " bytes";
        content = skipReason == null ? new byte[Math.min(length, INITIAL_BUFFER_BYTES)] : new byte[0];
    }

    private Message end() {
        headerBytes = 0;
        byte[] read = content;
        content = new byte[0];
        if (skipReason != null) {
            if (skipReason.isEmpty()) return new Message.Raw(command, read);
            throw message(command + ": " + skipReason);
        }
        int checksum = (int) Hash.of(read).w0();
        if (checksum != new Reader(Arrays.copyOfRange(header, 20, 24)).i32()) throw message(command + ": bad checksum");
        try {
            return Codec.read(command, new Reader(read));
        } catch (MalformedMessageException e) {
            throw message(command + ": " + e.getMessage());
        }
    }
}
