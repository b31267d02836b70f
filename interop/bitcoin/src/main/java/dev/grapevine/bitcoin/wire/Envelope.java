package dev.grapevine.bitcoin.wire;

import static dev.grapevine.bitcoin.wire.MalformedMessageException.message;
import static dev.grapevine.bitcoin.wire.MalformedMessageException.stream;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Cuts one peer's stream into messages: magic 4, command 12 (padded with zeros), length u32, the first 4 bytes of the
 * content's double SHA-256, then the content. It keeps at most one message, and takes memory only as its bytes arrive.
 */
public final class Envelope {
    static final int MAX_BYTES = 4_000_000;
    private static final int HEADER_BYTES = 24;
    private static final int FIRST_BYTES = 1_024;

    private final Network network;
    private final byte[] header = new byte[HEADER_BYTES];
    private int headerBytes;
    private String command = "";
    private int length;
    private @Nullable String refusal; // why the content is only skipped
    private byte[] content = {};
    private int contentBytes;

    /** @param network whose messages are read */
    public Envelope(Network network) {
        this.network = network;
    }

    /** A whole message as bytes. */
    public static byte[] encode(Network network, Message message) {
        Writer content = new Writer();
        Codec.write(message, content);
        byte[] payload = content.toBytes();
        if (payload.length > MAX_BYTES) throw new IllegalArgumentException(payload.length + " bytes are too many");
        int magic = network.magic();
        return new Writer()
                .i32(Integer.reverseBytes(magic))
                .bytes(Arrays.copyOf(Codec.command(message).getBytes(StandardCharsets.US_ASCII), 12))
                .i32(payload.length)
                .i32(Hash.of(payload).w0())
                .bytes(payload)
                .toBytes();
    }

    /** Whether part of a message has arrived. */
    public boolean isInside() {
        return headerBytes > 0;
    }

    /**
     * Reads the next message.
     *
     * @return null if more bytes are needed
     * @throws MalformedMessageException if the message cannot be used; unless that is fatal, the next can be read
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
        if (refusal == null) {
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
        Reader in = new Reader(header, HEADER_BYTES);
        int magic = Integer.reverseBytes(in.i32());
        if (magic != network.magic())
            throw stream("it speaks to another network: its messages begin with " + Integer.toHexString(magic));
        byte[] name = in.bytes(12);
        int letters = 0;
        while (letters < 12 && name[letters] > ' ' && name[letters] < 127) letters++;
        command = new String(name, 0, letters, StandardCharsets.US_ASCII);
        long size = in.u32();
        if (size > MAX_BYTES) throw stream("a message of " + size + " bytes");
        length = (int) size;
        contentBytes = 0;
        int most = Codec.maxBytes(command);
        refusal = null;
        while (letters < 12) if (name[letters++] != 0) refusal = "its name is not padded with zeros";
        if (refusal == null && most < 0) refusal = "";
        if (refusal == null && length > most) refusal = length + " bytes are too many";
        content = refusal == null ? new byte[Math.min(length, FIRST_BYTES)] : new byte[0];
    }

    private Message end() {
        headerBytes = 0;
        byte[] read = content;
        content = new byte[0];
        if (refusal != null) {
            if (refusal.isEmpty()) return new Message.Raw(command, read);
            throw message(command + ": " + refusal);
        }
        int sum = (int) Hash.of(length == read.length ? read : Arrays.copyOf(read, length))
                .w0();
        if (sum != new Reader(Arrays.copyOfRange(header, 20, 24), 4).i32())
            throw message(command + ": a wrong checksum");
        try {
            return Codec.read(command, new Reader(read, length));
        } catch (MalformedMessageException malformed) {
            throw message(command + ": " + malformed.getMessage());
        }
    }
}
