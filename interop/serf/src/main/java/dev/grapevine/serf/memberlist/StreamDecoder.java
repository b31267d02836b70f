package dev.grapevine.serf.memberlist;

import dev.grapevine.serf.msgpack.Bytes;
import dev.grapevine.serf.msgpack.MalformedMessageException;
import dev.grapevine.serf.msgpack.MsgPackReader;
import dev.grapevine.serf.msgpack.Records;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Reads the one message of a stream as its bytes arrive. The stream announces no length; the structure shows where the
 * message ends. While needed bytes are missing, no work is repeated, so a peer that sends one byte at a time costs
 * little.
 */
public final class StreamDecoder {
    /** The result of reading the bytes so far. */
    public sealed interface Outcome {
        /** The message is not complete. */
        enum More implements Outcome {
            /** More bytes are needed. */
            NEEDED,
            /** All bytes are there. {@link #work} continues with them. */
            WORKING
        }

        record Complete(Message message) implements Outcome {}

        /** The stream is useless. If {@code reply} is not null, send it as an err message before closing. */
        record Useless(String reason, @Nullable String reply) implements Outcome {}
    }

    private static final int NODES_PER_STEP = 8;
    // Compression shortens the tables of a thousand similar members twenty times. A much higher ratio is an attack.
    private static final int MAX_RATIO = 200;
    // Twice what the most and largest events take. They may all be equal, and shrink a thousand times.
    private static final int UNPACKED_BYTES = 10 * 1024 * 1024;

    private final StreamCodec codec;
    private byte[] bytes = new byte[512];
    private int size;
    private int neededBytes = 1;
    private int from;
    private boolean labelRead;
    private PushPull.@Nullable Parser pushPull;
    private Lzw.@Nullable Unpacking unpacking;
    private byte @Nullable [] unpacked;

    /**
     * A decoder for one direction of one stream.
     *
     * @param dialled whether we dialled: then the peer sends no label header
     */
    public StreamDecoder(StreamCodec codec, boolean dialled) {
        this.codec = codec;
        this.labelRead = dialled;
    }

    public int heldBytes() {
        return size;
    }

    /**
     * Takes bytes and says whether the message is complete. After any outcome but {@link Outcome.More} the decoder is
     * spent.
     */
    public Outcome feed(ByteBuffer arrived) {
        Outcome outcome = take(arrived);
        while (outcome == Outcome.More.WORKING) outcome = work();
        return outcome;
    }

    /** As {@link #feed}, but leaves long work to {@link #work}. */
    public Outcome take(ByteBuffer arrived) {
        int count = arrived.remaining();
        if (count > StreamCodec.MAX_UNPACKED_BYTES - size) return new Outcome.Useless("too many bytes", null);
        if (count > bytes.length - size) bytes = Arrays.copyOf(bytes, Math.max(2 * bytes.length, size + count));
        arrived.get(arrived.position(), bytes, size, count);
        size += count;
        if (size < neededBytes) return Outcome.More.NEEDED;
        try {
            return read();
        } catch (MalformedMessageException e) {
            if (!e.isTruncated()) return new Outcome.Useless(String.valueOf(e.getMessage()), null);
            neededBytes = e.neededBytes();
            if (neededBytes > StreamCodec.MAX_UNPACKED_BYTES || neededBytes < 0)
                return new Outcome.Useless("a length of " + neededBytes, null);
            return Outcome.More.NEEDED;
        }
    }

    /** Does the next step of reading a compressed message. */
    public Outcome work() {
        try {
            if (unpacked == null) {
                if (Objects.requireNonNull(unpacking).goOn(StreamCodec.STEP_BYTES)) return Outcome.More.WORKING;
                unpacked = unpacking.unpacked();
                unpacking = null;
                pushPull = null;
                if (unpacked.length > 0 && unpacked[0] == Message.COMPRESS)
                    return new Outcome.Useless("compressed twice", null);
            }
            return message(ByteBuffer.wrap(unpacked));
        } catch (MalformedMessageException e) {
            return new Outcome.Useless(String.valueOf(e.getMessage()), null);
        }
    }

    private Outcome read() {
        if (!labelRead) readLabel();
        need(from + 1);
        boolean keyed = !codec.sealer().keyring().isEmpty();
        int type = bytes[from] & 0xFF;
        if (type == Message.ENCRYPT) {
            if (!keyed) {
                String reply = "Remote state is encrypted and encryption is not configured";
                return new Outcome.Useless(reply, reply);
            }
            return readSealed();
        }
        if (keyed) {
            String reply = "Encryption is configured but remote state is not encrypted";
            return new Outcome.Useless(reply, reply);
        }
        try {
            return message(ByteBuffer.wrap(bytes, from, size - from));
        } catch (MalformedMessageException e) {
            throw e.isTruncated() ? MalformedMessageException.truncated(e.offset(), from + e.neededBytes()) : e;
        }
    }

    private void readLabel() {
        need(1);
        boolean labelled = (bytes[0] & 0xFF) == Message.HAS_LABEL;
        Bytes found = Bytes.EMPTY;
        if (labelled) {
            need(2);
            int length = bytes[1] & 0xFF;
            if (length == 0) throw new MalformedMessageException("a broken label", 1);
            need(2 + length);
            found = Bytes.of(bytes, 2, length);
        }
        if (!found.equals(codec.wire().label())) throw new MalformedMessageException("another label", 0);
        labelRead = true;
        from = labelled ? 2 + found.size() : 0;
    }

    private Outcome readSealed() {
        need(from + 5);
        long length = ByteBuffer.wrap(bytes).getInt(from + 1) & 0xFFFF_FFFFL;
        if (length > StreamCodec.MAX_SEALED_BYTES)
            throw new MalformedMessageException("an encrypted state of " + length + " bytes", from);
        need(from + 5 + (int) length);
        byte[] plain;
        try {
            byte[] aad = codec.aad(Arrays.copyOfRange(bytes, from, from + 5));
            plain = codec.sealer().open(bytes, from + 5, (int) length, aad);
        } catch (MalformedMessageException e) {
            return new Outcome.Useless("cannot decrypt: " + e.getMessage(), e.getMessage());
        }
        pushPull = null;
        try {
            return message(ByteBuffer.wrap(plain));
        } catch (MalformedMessageException e) { // the encrypted part is complete, so more bytes cannot help
            throw new MalformedMessageException(String.valueOf(e.getMessage()), e.offset());
        }
    }

    private Outcome message(ByteBuffer in) {
        if (!in.hasRemaining()) throw MalformedMessageException.truncated(0, 1);
        int type = in.get(in.position()) & 0xFF;
        ByteBuffer body = in.slice(in.position() + 1, in.remaining() - 1);
        try {
            if (type == Message.COMPRESS) {
                long most = UNPACKED_BYTES + (long) MAX_RATIO * body.remaining();
                unpacking = PacketCodec.unpacking(
                        new MsgPackReader(body), (int) Math.min(most, StreamCodec.MAX_UNPACKED_BYTES));
                return Outcome.More.WORKING;
            }
            if (type == Message.PUSH_PULL) {
                if (pushPull == null) pushPull = new PushPull.Parser();
                PushPull state = pushPull.read(body, unpacked == null ? Integer.MAX_VALUE : NODES_PER_STEP);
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
        long length = Records.read(StreamCodec.UserHeader.class, in).userMsgLen();
        if (length < 0 || length > PushPull.MAX_USER_STATE_BYTES)
            throw new MalformedMessageException("a user message of " + length + " bytes", in.offset());
        return new Message.User(in.raw((int) length));
    }

    private void need(int count) {
        if (size < count) throw MalformedMessageException.truncated(size, count);
    }
}
