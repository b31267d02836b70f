package dev.grapevine.serf.memberlist;

import dev.grapevine.serf.msgpack.MalformedMessageException;
import dev.grapevine.serf.msgpack.MsgPackReader;
import dev.grapevine.serf.msgpack.RecordCodec;
import dev.grapevine.serf.types.Bytes;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Decodes the single message of a stream as its bytes arrive. There is no length prefix; the structure shows where the
 * message ends. Parsing only resumes once enough bytes are buffered, so a peer that sends one byte at a time costs
 * little.
 */
public final class StreamDecoder {
    /** The result of decoding the bytes received so far. */
    public sealed interface Outcome {
        /** The message is incomplete. */
        enum More implements Outcome {
            /** More bytes are needed. */
            NEEDED,
            /** All bytes have arrived; call {@link #step} to continue. */
            WORKING
        }

        record Complete(Message message) implements Outcome {}

        /** The stream is invalid. If {@code reply} is not null, send it as an error message before closing. */
        record Invalid(String reason, @Nullable String reply) implements Outcome {}
    }

    private static final int NODES_PER_STEP = 8;
    // The state of a thousand similar members compresses about 20:1. A much higher ratio is a decompression bomb.
    private static final int MAX_RATIO = 200;
    // Allowed at any ratio: twice a full buffer of maximum-size events, which may be identical and compress 1000:1.
    private static final int BASE_DECOMPRESSED_BYTES = 10 * 1024 * 1024;

    private final StreamCodec codec;
    private byte[] bytes = new byte[512];
    private int size;
    private int neededBytes = 1;
    private int from;
    private boolean labelRead;
    private PushPull.@Nullable Parser pushPull;
    private Lzw.@Nullable Decompressor decompressor;
    private byte @Nullable [] decompressed;

    /**
     * Creates a decoder for one direction of a stream.
     *
     * @param outbound whether we opened the stream, in which case the peer sends no label header
     */
    public StreamDecoder(StreamCodec codec, boolean outbound) {
        this.codec = codec;
        this.labelRead = outbound;
    }

    public int bufferedBytes() {
        return size;
    }

    /**
     * Appends bytes and decodes as far as possible. The decoder cannot be reused after any outcome but {@link
     * Outcome.More}.
     */
    public Outcome feed(ByteBuffer data) {
        Outcome outcome = append(data);
        while (outcome == Outcome.More.WORKING) outcome = step();
        return outcome;
    }

    /** Like {@link #feed}, but leaves decompression to {@link #step}. */
    public Outcome append(ByteBuffer data) {
        int count = data.remaining();
        if (count > StreamCodec.MAX_DECOMPRESSED_BYTES - size) return new Outcome.Invalid("message too large", null);
        if (count > bytes.length - size) bytes = Arrays.copyOf(bytes, Math.max(2 * bytes.length, size + count));
        data.get(data.position(), bytes, size, count);
        size += count;
        if (size < neededBytes) return Outcome.More.NEEDED;
        try {
            return read();
        } catch (MalformedMessageException e) {
            if (!e.isTruncated()) return new Outcome.Invalid(String.valueOf(e.getMessage()), null);
            neededBytes = e.neededBytes();
            if (neededBytes > StreamCodec.MAX_DECOMPRESSED_BYTES || neededBytes < 0)
                return new Outcome.Invalid("invalid length " + neededBytes, null);
            return Outcome.More.NEEDED;
        }
    }

    /** Runs the next step of decoding a compressed message. */
    public Outcome step() {
        try {
            if (decompressed == null) {
                if (Objects.requireNonNull(decompressor).advance(StreamCodec.STEP_BYTES)) return Outcome.More.WORKING;
                decompressed = decompressor.result();
                decompressor = null;
                pushPull = null;
                if (decompressed.length > 0 && decompressed[0] == Message.COMPRESS)
                    return new Outcome.Invalid("compressed twice", null);
            }
            return message(ByteBuffer.wrap(decompressed));
        } catch (MalformedMessageException e) {
            return new Outcome.Invalid(String.valueOf(e.getMessage()), null);
        }
    }

    private Outcome read() {
        if (!labelRead) readLabel();
        require(from + 1);
        boolean encryptionEnabled = !codec.encryptor().keyring().isEmpty();
        int type = bytes[from] & 0xFF;
        if (type == Message.ENCRYPT) {
            if (!encryptionEnabled) {
                String reply = "Remote state is encrypted and encryption is not configured";
                return new Outcome.Invalid(reply, reply);
            }
            return readEncrypted();
        }
        if (encryptionEnabled) {
            String reply = "Encryption is configured but remote state is not encrypted";
            return new Outcome.Invalid(reply, reply);
        }
        try {
            return message(ByteBuffer.wrap(bytes, from, size - from));
        } catch (MalformedMessageException e) {
            throw e.isTruncated() ? MalformedMessageException.truncated(e.offset(), from + e.neededBytes()) : e;
        }
    }

    private void readLabel() {
        require(1);
        boolean labelled = (bytes[0] & 0xFF) == Message.HAS_LABEL;
        Bytes found = Bytes.EMPTY;
        if (labelled) {
            require(2);
            int length = bytes[1] & 0xFF;
            if (length == 0) throw new MalformedMessageException("malformed label", 1);
            require(2 + length);
            found = Bytes.of(bytes, 2, length);
        }
        if (!found.equals(codec.wire().label())) throw new MalformedMessageException("label mismatch", 0);
        labelRead = true;
        from = labelled ? 2 + found.size() : 0;
    }

    private Outcome readEncrypted() {
        require(from + 5);
        long length = ByteBuffer.wrap(bytes).getInt(from + 1) & 0xFFFF_FFFFL;
        if (length > StreamCodec.MAX_ENCRYPTED_BYTES)
            throw new MalformedMessageException("invalid encrypted state length " + length, from);
        require(from + 5 + (int) length);
        byte[] plain;
        try {
            byte[] aad = codec.aad(Arrays.copyOfRange(bytes, from, from + 5));
            plain = codec.encryptor().decrypt(bytes, from + 5, (int) length, aad);
        } catch (MalformedMessageException e) {
            return new Outcome.Invalid("cannot decrypt: " + e.getMessage(), e.getMessage());
        }
        pushPull = null;
        try {
            return message(ByteBuffer.wrap(plain));
        } catch (MalformedMessageException e) { // The encrypted frame is complete, so truncation inside it is final.
            throw new MalformedMessageException(String.valueOf(e.getMessage()), e.offset());
        }
    }

    private Outcome message(ByteBuffer in) {
        if (!in.hasRemaining()) throw MalformedMessageException.truncated(0, 1);
        int type = in.get(in.position()) & 0xFF;
        ByteBuffer body = in.slice(in.position() + 1, in.remaining() - 1);
        try {
            if (type == Message.COMPRESS) {
                long limit = BASE_DECOMPRESSED_BYTES + (long) MAX_RATIO * body.remaining();
                decompressor = PacketCodec.decompressor(
                        new MsgPackReader(body), (int) Math.min(limit, StreamCodec.MAX_DECOMPRESSED_BYTES));
                return Outcome.More.WORKING;
            }
            if (type == Message.PUSH_PULL) {
                if (pushPull == null) pushPull = new PushPull.Parser();
                PushPull state = pushPull.read(body, decompressed == null ? Integer.MAX_VALUE : NODES_PER_STEP);
                return state == null ? Outcome.More.WORKING : new Outcome.Complete(state);
            }
            return new Outcome.Complete(
                    switch (type) {
                        case Message.PING, Message.ACK, Message.ERR -> Message.read(type, new MsgPackReader(body));
                        case Message.USER -> user(new MsgPackReader(body));
                        default -> throw new MalformedMessageException("message type " + type + " on a stream", 0);
                    });
        } catch (MalformedMessageException e) {
            throw e.isTruncated() ? MalformedMessageException.truncated(e.offset() + 1, e.neededBytes() + 1) : e;
        }
    }

    private static Message user(MsgPackReader in) {
        long length = RecordCodec.read(StreamCodec.UserHeader.class, in).userMsgLen();
        if (length < 0 || length > PushPull.MAX_USER_STATE_BYTES)
            throw new MalformedMessageException("invalid user message length " + length, in.offset());
        return new Message.User(in.raw((int) length));
    }

    private void require(int count) {
        if (size < count) throw MalformedMessageException.truncated(size, count);
    }
}
